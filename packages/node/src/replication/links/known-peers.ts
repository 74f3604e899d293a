// Remembers the directories that called this node, so that an old copy of one is recognised (docs/internals/storage.md).
import type { DirId, MapNode, PeerHello } from '@quorate/protocol'
import type { InboundPeer, InboundLink } from './inbound-link.ts'
import { PeerRunIds, type PeerRunIdsDeps } from './peer-run-ids.ts'

/** Directories outside the shard map of which something is remembered, because they called. */
export const NON_MEMBERS_MAX = 1_024

export interface KnownPeersDeps extends PeerRunIdsDeps {
  readonly map: { node(dirId: DirId): MapNode | null }
}

export interface KnownPeer {
  boot: number
  /** How far its log was synced, as its heartbeats said. Never goes back, not even after a new boot. */
  syncedLog: number
  /** The life in which that boot was met. */
  runId: number
  /** The newest link of this boot, null once it has ended; and its number. */
  link: InboundLink | null
  linkNumber: number
  /** The caller, from the time that a link of this boot had all connections until one ends without a newer one in its place. */
  caller: InboundPeer | null
}

/**
 * Members of the shard map are always remembered. Of other directories at most `NON_MEMBERS_MAX` are; the one that called longest ago is
 * forgotten first.
 */
export class KnownPeers {
  /** The one that called longest ago comes first. */
  readonly #known = new Map<DirId, KnownPeer>()
  readonly #map: KnownPeersDeps['map']
  readonly #runIdFile: PeerRunIds

  constructor(deps: KnownPeersDeps) {
    this.#map = deps.map
    this.#runIdFile = new PeerRunIds(deps)
    for (const [dirId, boot, runId] of this.#runIdFile.read())
      this.#known.set(dirId, { boot, runId, syncedLog: 0, link: null, linkNumber: 0, caller: null })
  }

  /** Writes what is known of members to disk, for the next start of this node. */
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

  /** Notes a hello. Returns what is known of its sender, and the directory that had to be forgotten for it. */
  recordHello(hello: PeerHello): { readonly known: KnownPeer; readonly forgotten: KnownPeer | null } {
    const { dirId, boot, runId } = hello
    const known = this.#known.get(dirId) ?? {
      boot,
      syncedLog: 0,
      runId,
      link: null,
      linkNumber: 0,
      caller: null,
    }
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
