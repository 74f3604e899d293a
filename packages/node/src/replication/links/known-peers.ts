// Remembers the data directories of peers that have connected, to detect a peer that starts from an old copy of its directory
// (docs/internals/storage.md).
import type { DirId, MapNode, PeerHello } from '@quorate/protocol'
import type { InboundPeer, InboundLink } from './inbound-link.ts'
import { PeerRunIds, type PeerRunIdsDeps } from './peer-run-ids.ts'

/** Maximum number of remembered peers that are not in the shard map. */
export const NON_MEMBERS_MAX = 1_024

export interface KnownPeersDeps extends PeerRunIdsDeps {
  readonly map: { node(dirId: DirId): MapNode | null }
}

export interface KnownPeer {
  boot: number
  /** The peer's synced log position, as reported in its heartbeats. Never decreases, even across restarts of the peer. */
  syncedLog: number
  /** The run id that the peer presented for `boot`. */
  runId: number
  /** The feature level that the peer supports in `boot`, or 0 if this process has accepted no hello of it. */
  level: number
  /** The newest link from this boot of the peer (null once closed), and that link's number. */
  link: InboundLink | null
  linkNumber: number
  /** The connected peer. Set when a link from this boot is fully established, and cleared when a link closes without a replacement. */
  caller: InboundPeer | null
}

const unlinkedPeer = (boot: number, runId: number): KnownPeer => ({
  boot,
  runId,
  level: 0,
  syncedLog: 0,
  link: null,
  linkNumber: 0,
  caller: null,
})

/**
 * Members of the shard map are always remembered. At most `NON_MEMBERS_MAX` other peers are kept, and the least recently connected is
 * evicted first.
 */
export class KnownPeers {
  /** Ordered from least to most recently connected. */
  readonly #known = new Map<DirId, KnownPeer>()
  readonly #map: KnownPeersDeps['map']
  readonly #runIdFile: PeerRunIds

  constructor(deps: KnownPeersDeps) {
    this.#map = deps.map
    this.#runIdFile = new PeerRunIds(deps)
    for (const [dirId, boot, runId] of this.#runIdFile.read())
      this.#known.set(dirId, unlinkedPeer(boot, runId))
  }

  /** Saves each member's boot number and run id to disk, for this node's next start. */
  persist(): void {
    const members = [...this.#known].filter(([dirId]) => this.#isMember(dirId))
    const runIds = members.map(([dirId, { boot, runId }]) => [dirId, boot, runId] as const)
    this.#runIdFile.persist(runIds.toSorted(([one], [other]) => (one < other ? -1 : 1)))
  }

  get(dirId: DirId): KnownPeer | undefined {
    return this.#known.get(dirId)
  }

  all(): Iterable<KnownPeer> {
    return this.#known.values()
  }

  /** Records a hello. Returns the sender's record, and any record that was evicted to make space for it. */
  recordHello(hello: PeerHello): { readonly known: KnownPeer; readonly forgotten: KnownPeer | null } {
    const { dirId, boot, runId } = hello
    const known = this.#known.get(dirId) ?? unlinkedPeer(boot, runId)
    this.#known.delete(dirId)
    const forgotten = this.#evictIfFull()
    this.#known.set(dirId, known)
    return { known, forgotten }
  }

  #isMember(dirId: DirId): boolean {
    return this.#map.node(dirId) !== null
  }

  #evictIfFull(): KnownPeer | null {
    if (this.#known.size < NON_MEMBERS_MAX) return null
    const nonMembers = [...this.#known.keys()].filter((dirId) => !this.#isMember(dirId))
    if (nonMembers.length < NON_MEMBERS_MAX) return null
    const chosen = nonMembers.find((dirId) => this.#known.get(dirId)?.link === null) ?? nonMembers[0]
    if (chosen === undefined) return null
    const forgotten = this.#known.get(chosen) ?? null
    this.#known.delete(chosen)
    return forgotten
  }
}
