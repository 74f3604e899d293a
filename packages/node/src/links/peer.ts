// Another member of the cluster: its addresses, and the link to it.
import type { MapNode, PairAnswer, PeerHello, PeerRefusal } from '@quorate/protocol'
import type { NodeContext } from '../context.ts'
import type { PeerHandshake } from './handshake.ts'
import type { Welcome } from './outbound-channel.ts'
import type { PeerAcceptor } from './peer-acceptor.ts'
import { PeerLink } from './peer-link.ts'
import { PeerPlaces } from './peer-places.ts'
import { unprovedName } from './proof.ts'

export interface PeerDeps extends Pick<NodeContext, 'peerNetwork' | 'timers' | 'random' | 'turn' | 'event'> {
  readonly handshake: Pick<PeerHandshake, 'hello'>
  readonly listener: { refused(code: PeerRefusal, message: string): void }
}

/** Different refusals that are reported before the peer is reached. */
const REFUSALS_MAX = 16

export class Peer {
  readonly places: PeerPlaces
  readonly link: PeerLink
  /** True once a heartbeat has come since the link is there: only then answers to this node's heartbeats may wait. */
  hasBeaten = false
  /** True if the peer, too, has nothing to do. */
  isIdle = false
  /** An answer that waits for the next heartbeat to the peer. */
  owed: PairAnswer | null = null
  readonly #deps: PeerDeps
  readonly #acceptor: PeerAcceptor
  #node: MapNode
  readonly #refusals = new Set<string>()

  constructor(node: MapNode, deps: PeerDeps, acceptor: PeerAcceptor, welcomed: (welcome: Welcome) => void) {
    const { peerNetwork, timers, random, turn, handshake } = deps
    this.#node = node
    this.#deps = deps
    this.#acceptor = acceptor
    this.places = new PeerPlaces(node.peerAddress)
    this.link = new PeerLink({
      network: peerNetwork,
      timers,
      random,
      turn,
      hello: () => handshake.hello(node.dirId),
      address: () => this.places.next(),
      mistaken: (welcome, proved) => this.#unproved(proved) ?? this.#mistaken(welcome),
      welcomed: (welcome) => {
        this.#welcomed()
        welcomed(welcome)
      },
      refused: (code, message) => this.#refused(code, message),
      unreached: (reason) => this.places.failed(this.link.address, reason),
      lost: (reason) => deps.event({ code: 'peer_lost', peer: node.dirId, reason }),
    })
  }

  /** The peer as the shard map has it. */
  get node(): MapNode {
    return this.#node
  }

  /** Called when the map changed. A link on which the peer answers stays, whatever address the map has. */
  follow(node: MapNode): void {
    this.#node = node
    if (this.places.add('map', node.peerAddress) && !this.link.ready) this.link.redial()
  }

  /**
   * Called when the peer has connected to this node and named its address. Dials it at once if there is no link yet, or one to an earlier
   * life of the peer.
   */
  called({ boot, peerAddress }: PeerHello): void {
    const isNews = this.places.add('peer', peerAddress)
    const { ready, isDialling, boot: linked } = this.link
    if (ready ? (linked ?? 0) < boot : isNews || !isDialling) this.link.redial()
  }

  /** Called when another member says that it reaches the peer at this address. A link on which the peer answers stays. */
  addressHintReceived(address: string): void {
    if (this.places.add('sighting', address) && !this.link.ready) this.link.redial()
  }

  /** Called when a node answered for the peer at an unknown address. */
  answeredAt(address: string, welcome: Welcome): void {
    const mistake = this.#mistaken(welcome)
    if (mistake !== null) return this.places.failed(address, mistake)
    if (this.link.ready) return
    const { dirId: peer, name, peerAddress: known } = this.#node
    this.#deps.event({ code: 'peer_found', peer, name, address, known })
    this.places.reached(address)
    this.link.redial()
  }

  /**
   * Returns why the node that answered is not the peer: it has another directory, or an older copy than the one that was met. Null if it is
   * the peer.
   */
  #mistaken({ dirId, boot }: Welcome): string | null {
    if (dirId !== this.#node.dirId) return `a different node answered (directory id ${dirId})`
    return boot < this.#acceptor.bootOf(dirId)
      ? `an outdated instance of the peer answered (boot ${boot})`
      : null
  }

  #unproved(proved: readonly string[] | undefined): string | null {
    const { dirId, name } = this.#node
    const unproved = unprovedName(proved, { name: null, dirId, mapped: name })
    return unproved === null ? null : `the peer's certificate is not valid for ${unproved}`
  }

  #welcomed(): void {
    this.hasBeaten = false
    this.isIdle = false
    this.#refusals.clear()
    this.places.reached(this.link.address)
  }

  /** Reports each refusal once, as the peer is dialled again and again. */
  #refused(code: PeerRefusal, message: string): void {
    const { dirId: peer } = this.#node
    const { address } = this.link
    const refusal = `${address} ${code} ${message}`
    if (!this.#refusals.has(refusal) && this.#refusals.size < REFUSALS_MAX) {
      this.#refusals.add(refusal)
      this.#deps.event({ code: 'peer_refused', peer, address, reason: code, message })
    }
    this.#deps.listener.refused(code, message)
  }
}
