// Gossips the addresses of members that this node reaches somewhere other than their address in the map (docs/internals/shards.md, "Finding
// a peer").
//
// The map cannot distribute new addresses while the meta group's members cannot reach each other, because only their leader can change the
// map.
//
// With these address hints, two nodes find each other if a third has links to and from both.
import type { DirId } from '@quorate/protocol'
import type { Peer } from './peer.ts'

export interface AddressGossipDeps {
  /** Returns the peer's boot number if the links in both directions are up, otherwise null. */
  linkedBoot(peer: DirId): number | null
}

export class AddressGossip {
  readonly #deps: AddressGossipDeps
  readonly #peers: ReadonlyMap<DirId, Peer>

  constructor(deps: AddressGossipDeps, peers: ReadonlyMap<DirId, Peer>) {
    this.#deps = deps
    this.#peers = peers
  }

  /** Called when a link to or from the peer opens. Sends the peer address hints about the other peers, and vice versa. */
  peerConnected(dirId: DirId): void {
    const peer = this.#peers.get(dirId)
    if (peer === undefined) return
    for (const other of this.#peers.values()) this.#sendHint(peer, other)
    this.broadcastAddressOf(dirId)
  }

  /** Sends this peer's address to the other peers. Also called when the map assigns the peer a new address, which may be wrong. */
  broadcastAddressOf(dirId: DirId): void {
    const peer = this.#peers.get(dirId)
    if (peer !== undefined) for (const other of this.#peers.values()) this.#sendHint(other, peer)
  }

  #sendHint(receiver: Peer, subject: Peer): void {
    const { node, link } = subject
    if (receiver === subject || !link.ready || link.address === node.peerAddress) return
    if (this.#deps.linkedBoot(receiver.node.dirId) !== null)
      receiver.link.send({ type: 'addressHint', dirId: node.dirId, peerAddress: link.address })
  }
}
