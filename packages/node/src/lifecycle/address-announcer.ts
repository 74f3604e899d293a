// Announces address changes. A node whose addresses differ from those in the map sends a join request to update its entry.
import type { MapNode } from '@quorate/protocol'
import type { NodeContext } from '../base/context.ts'
import type { PeerTransport } from '../replication/links/peer-transport.ts'
import type { MapHolder } from '../control/members/map-holder.ts'
import type { MetaGroup } from '../control/members/meta-group.ts'
import { JOIN_RETRY_MS } from './bootstrap.ts'

export interface AddressAnnouncerDeps extends Pick<NodeContext, 'self' | 'now'> {
  readonly map: Pick<MapHolder, 'node'>
  readonly pairs: Pick<PeerTransport, 'broadcast'>
  readonly meta: Pick<MetaGroup, 'join'>
  ownNode(): MapNode
}

export class AddressAnnouncer {
  readonly #deps: AddressAnnouncerDeps
  #nextAt = 0

  constructor(deps: AddressAnnouncerDeps) {
    this.#deps = deps
  }

  tick(): void {
    const { self, now, map, pairs, meta } = this.#deps
    const registered = map.node(self)
    if (registered === null) return
    const own = this.#deps.ownNode()
    if (registered.peerAddress === own.peerAddress && registered.clientAddress === own.clientAddress) return
    if (now() < this.#nextAt) return
    this.#nextAt = now() + JOIN_RETRY_MS
    const frame = { type: 'join' as const, ...own }
    pairs.broadcast(frame)
    meta.join(self, frame)
  }
}
