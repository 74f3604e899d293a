// Tells peers where this node reaches members that are not at their address in the map (docs/internals/shards.md, "Finding a peer").
//
// The map cannot do that while the members of the meta group do not find each other, because only their leader changes the map.
import { type DirId, levels } from '@quorate/protocol'
import type { Peer } from './peer.ts'

export interface AddressGossipDeps {
  /** Returns null unless the links in both directions are up, and the peer knows this level. */
  linkedBoot(peer: DirId, level: number): number | null
}

export class AddressGossip {
  readonly #deps: AddressGossipDeps
  readonly #peers: ReadonlyMap<DirId, Peer>

  constructor(deps: AddressGossipDeps, peers: ReadonlyMap<DirId, Peer>) {
    this.#deps = deps
    this.#peers = peers
  }

  /** Called when a link to or from the peer has opened. Tells the peer of the others, and the others of the peer. */
  peerConnected(dirId: DirId): void {
    const peer = this.#peers.get(dirId)
    if (peer === undefined) return
    for (const other of this.#peers.values()) this.#sendHint(peer, other)
    this.broadcastAddressOf(dirId)
  }

  /** Tells the other peers of this one. Also called when the map gives it another address, which may be the wrong one. */
  broadcastAddressOf(dirId: DirId): void {
    const peer = this.#peers.get(dirId)
    if (peer !== undefined) for (const other of this.#peers.values()) this.#sendHint(other, peer)
  }

  #sendHint(receiver: Peer, subject: Peer): void {
    const { node, link } = subject
    if (receiver === subject || !link.ready || link.address === node.peerAddress) return
    if (this.#deps.linkedBoot(receiver.node.dirId, levels.addressHints) !== null)
      receiver.link.send({ type: 'addressHint', dirId: node.dirId, peerAddress: link.address })
  }
}
