// Another member of the cluster: its addresses, and the link to it.
import type { MapNode, HeartbeatAnswer, PeerHello, PeerRefusal, ReadRoundAnswer } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import { RecentEventCounter } from '../../base/recent-events.ts'
import type { PeerHandshake } from './handshake.ts'
import type { Welcome } from './outbound-channel.ts'
import type { PeerAcceptor } from './peer-acceptor.ts'
import { PeerLink } from './peer-link.ts'
import { PeerAddresses } from './peer-addresses.ts'
import { uncertifiedName } from './certificate-names.ts'

export interface PeerDeps extends Pick<
  NodeContext,
  'peerNetwork' | 'now' | 'timers' | 'random' | 'turn' | 'event'
> {
  readonly settings: Pick<NodeContext['settings'], 'fragmentBytes'>
  readonly handshake: Pick<PeerHandshake, 'hello'>
  readonly listener: { refused(code: PeerRefusal, message: string): void }
}

export interface PeerListener {
  welcomed(welcome: Welcome): void
  readRoundAnswered(answer: ReadRoundAnswer): void
  probeAnswered(sentAt: number): void
}

/** Maximum number of distinct refusals to log until the peer is reached. */
const REFUSALS_MAX = 16

export class Peer {
  readonly addressBook: PeerAddresses
  readonly link: PeerLink
  /** The ends of the link's silences and losses, except those that a restart of the peer explains. */
  readonly interruptions: RecentEventCounter = new RecentEventCounter()
  /**
   * True if the link is ready, and the process at its end supports the cluster's level. Only then does the peer get heartbeats, because an
   * older release would skip the entries that a heartbeat commits. A welcome has no level, so the peer's own hello must show it.
   */
  takesHeartbeats = false
  /** True once the peer has sent a heartbeat since the link opened. Only then may it delay its answers to this node's heartbeats. */
  hasSentHeartbeat = false
  /** True if the peer reports that it is idle. */
  isIdle = false
  /** An answer waiting to be piggybacked on the next heartbeat to the peer. */
  deferredAnswer: HeartbeatAnswer | null = null
  /** The newest round for which the peer was sent a `readRound`, and the newest that it has answered, which is never higher. */
  askedRound = 0
  answeredRound = 0
  readonly #deps: PeerDeps
  readonly #acceptor: PeerAcceptor
  #node: MapNode
  readonly #refusals = new Set<string>()

  constructor(node: MapNode, deps: PeerDeps, acceptor: PeerAcceptor, listener: PeerListener) {
    const { peerNetwork, timers, random, turn, handshake } = deps
    this.#node = node
    this.#deps = deps
    this.#acceptor = acceptor
    this.addressBook = new PeerAddresses(node.peerAddress)
    this.link = new PeerLink({
      network: peerNetwork,
      timers,
      random,
      turn,
      fragmentBytes: deps.settings.fragmentBytes,
      hello: () => handshake.hello(node.dirId),
      address: () => this.addressBook.next(),
      verifyPeer: (welcome, certificateNames) =>
        this.#certificateMismatch(certificateNames) ?? this.#identityMismatch(welcome),
      welcomed: (welcome) => {
        this.#welcomed()
        listener.welcomed(welcome)
      },
      readRoundAnswered: (answer) => listener.readRoundAnswered(answer),
      probeAnswered: (sentAt) => listener.probeAnswered(sentAt),
      refused: (code, message, address) => this.#refused(code, message, address),
      dialFailed: (address, reason) => this.addressBook.failed(address, reason),
      recovered: () => this.interruptions.record(deps.now()),
      lost: (reason) => {
        this.takesHeartbeats = false
        deps.event({ code: 'peer_lost', peer: node.dirId, reason })
      },
    })
  }

  /** The peer's record in the shard map. */
  get node(): MapNode {
    return this.#node
  }

  /** True if the peer takes heartbeats and its link is not silent, so that its answers are worth waiting for. */
  get answersHeartbeats(): boolean {
    return this.takesHeartbeats && this.link.isResponsive
  }

  /** Called when the map changes. A working link is kept even if the map has a different address. */
  update(node: MapNode): void {
    this.#node = node
    if (this.addressBook.add('map', node.peerAddress) && !this.link.ready) this.link.redial()
  }

  /**
   * Called when the peer connects to this node and announces its address. Dials back immediately if there is no link yet, or if the link
   * predates the peer's restart.
   */
  helloReceived({ boot, peerAddress }: PeerHello): void {
    this.addressBook.add('peer', peerAddress)
    if ((this.link.boot ?? boot) < boot) this.link.redial()
    else this.link.dialIfNeeded()
    this.checkLevel()
  }

  /** Called when the link, the peer's hello or the cluster's level has changed. */
  checkLevel(): void {
    const { boot } = this.link
    this.takesHeartbeats = boot !== null && this.#acceptor.supportsLevel(this.#node.dirId, boot)
  }

  /** Called when another member reports that it reaches the peer at this address. A working link is kept. */
  addressHintReceived(address: string): void {
    if (this.addressBook.add('addressHint', address) && !this.link.ready) this.link.redial()
  }

  /** Called when the search for the peer gets a response from a new address. */
  answeredAt(address: string, welcome: Welcome): void {
    const mismatch = this.#identityMismatch(welcome)
    if (mismatch !== null) return this.addressBook.failed(address, mismatch)
    if (this.link.isResponsive) return
    const { dirId: peer, name, peerAddress: known } = this.#node
    this.#deps.event({ code: 'peer_found', peer, name, address, known })
    this.addressBook.reached(address)
    this.link.redial()
  }

  /**
   * Returns null if the responding node is this peer. Otherwise returns the reason: it has a different directory id, or an older boot
   * number than was already seen.
   */
  #identityMismatch({ dirId, boot }: Welcome): string | null {
    if (dirId !== this.#node.dirId) return `a different node answered (directory id ${dirId})`
    return boot < this.#acceptor.bootOf(dirId)
      ? `an outdated instance of the peer answered (boot ${boot})`
      : null
  }

  #certificateMismatch(certificateNames: readonly string[] | undefined): string | null {
    const { dirId, name } = this.#node
    const certificateMismatch = uncertifiedName(certificateNames, { name: null, dirId, mapped: name })
    return certificateMismatch === null
      ? null
      : `the peer's certificate is not valid for ${certificateMismatch}`
  }

  #welcomed(): void {
    this.hasSentHeartbeat = false
    this.isIdle = false
    this.#refusals.clear()
    this.addressBook.reached(this.link.address)
    this.checkLevel()
  }

  /** Logs each distinct refusal only once, because the peer is redialled repeatedly. */
  #refused(code: PeerRefusal, message: string, address: string): void {
    const { dirId: peer } = this.#node
    const refusal = `${address} ${code} ${message}`
    if (!this.#refusals.has(refusal) && this.#refusals.size < REFUSALS_MAX) {
      this.#refusals.add(refusal)
      this.#deps.event({ code: 'peer_refused', peer, address, reason: code, message })
    }
    this.#deps.listener.refused(code, message)
  }
}
