// Searches for peers that do not respond at their known addresses, and logs each missing peer once.
import type { DirId, MapNode, PeerRefusal } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { NodeOptions } from '../../node.ts'
import type { PeerHandshake } from './handshake.ts'
import type { Peer } from './peer.ts'
import { PeerSearch } from './peer-search.ts'

/** Other addresses are tried once the link has been down for this many ticks (0.5 s). */
const MISSING_TICKS = 10
/** A missing peer is logged for the operator after this many ticks (5 s). */
const NOT_FOUND_TICKS = 100

export interface MissingPeersDeps extends Pick<NodeContext, 'peerNetwork' | 'event'> {
  /** Additional addresses at which to search for peers, on top of the addresses in the shard map. */
  readonly options: Required<Pick<NodeOptions, 'bootstrap' | 'join'>>
  readonly addresses: { readonly peers: { readonly listens: string } }
  readonly handshake: Pick<PeerHandshake, 'hello'>
  readonly listener: { refused(code: PeerRefusal, message: string): void }
  ownNode(): MapNode
}

interface Missing {
  readonly search: PeerSearch
  ticks: number
  /** The ticks since the link was closed, or 0 while it is only silent. */
  downTicks: number
  isLogged: boolean
}

export class MissingPeers {
  readonly #deps: MissingPeersDeps
  readonly #peers: ReadonlyMap<DirId, Peer>
  readonly #missing = new Map<DirId, Missing>()

  constructor(deps: MissingPeersDeps, peers: ReadonlyMap<DirId, Peer>) {
    this.#deps = deps
    this.#peers = peers
  }

  /**
   * Called on every tick of the node. Timeouts are measured in ticks rather than time, so that a stall of this process does not make its
   * peers appear missing.
   */
  tick(): void {
    for (const [dirId, peer] of this.#peers)
      if (peer.link.isResponsive) this.forget(dirId)
      else this.#tickMissing(dirId, peer)
  }

  /** Stops searching for a node that was reached or is no longer a peer. */
  forget(dirId: DirId): void {
    this.#missing.get(dirId)?.search.close()
    this.#missing.delete(dirId)
  }

  close(): void {
    for (const { search } of this.#missing.values()) search.close()
  }

  #tickMissing(dirId: DirId, peer: Peer): void {
    const missing = this.#missing.get(dirId) ?? {
      search: this.#search(dirId, peer),
      ticks: 0,
      downTicks: 0,
      isLogged: false,
    }
    this.#missing.set(dirId, missing)
    missing.ticks += 1
    // Another address may be a second name of the peer. There, the search's hello would end a silent link, and cause elections.
    missing.downTicks = peer.link.ready ? 0 : missing.downTicks + 1
    if (missing.downTicks > MISSING_TICKS) missing.search.tick()
    if (missing.ticks >= NOT_FOUND_TICKS && !missing.isLogged) this.#logMissing()
  }

  #search(dirId: DirId, peer: Peer): PeerSearch {
    const { peerNetwork, handshake, listener } = this.#deps
    return new PeerSearch({
      network: peerNetwork,
      hello: () => handshake.hello(dirId),
      next: () => this.#nextCandidateAddress(peer),
      welcomed: (address, welcome) => peer.answeredAt(address, welcome),
      failed: (address, reason) => peer.addressBook.failed(address, reason),
      refused: (code, message) => listener.refused(code, message),
    })
  }

  /** Returns the least recently tried of all known addresses, excluding addresses that another node is using. */
  #nextCandidateAddress({ node, addressBook }: Peer): string | null {
    const { options, addresses } = this.#deps
    const own = [this.#deps.ownNode().peerAddress, addresses.peers.listens]
    const others = [...this.#peers.values()]
    const linked = others.filter(({ link }) => link.isResponsive).map(({ link }) => link.address)
    const taken = new Set([...own, ...addressBook.candidates, ...linked])
    const sameName = options.bootstrap.filter(({ name }) => name === node.name)
    const named = [...sameName, ...options.bootstrap].map(({ address }) => address)
    const all = [...named, ...options.join, ...others.map((other) => other.node.peerAddress)]
    const free = all.filter((one) => !taken.has(one))
    const tried = [...addressBook.tried.keys()]
    return free.toSorted((one, other) => tried.indexOf(one) - tried.indexOf(other))[0] ?? null
  }

  /** Logs all currently missing peers in a single event, because an address change can affect every peer at once. */
  #logMissing(): void {
    const nodes: string[] = []
    const tried = new Map<string, string>()
    for (const [dirId, missing] of this.#missing) {
      const peer = this.#peers.get(dirId)
      if (peer === undefined) continue
      missing.isLogged = true
      nodes.push(peer.node.name)
      for (const [address, reason] of peer.addressBook.tried) tried.set(address, reason)
    }
    const attempts = [...tried].map(([address, reason]) => `${address}: ${reason}`)
    this.#deps.event({ code: 'peers_not_found', nodes, tried: attempts, hint: HINT })
  }
}

const HINT =
  'start these nodes; if their addresses have changed, restart them or this node with the new addresses in bootstrap or join'
