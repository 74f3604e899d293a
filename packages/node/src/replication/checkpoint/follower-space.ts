// Keeps a follower whose disk is fuller than the others from writing until it halts (rule 52). A leader refuses writes only if no quorum
// has space, so nothing else would stop the entries.
//
// The follower begins only at half of its reserve. Disks that fill together reach their reserves at about the same time, and each of them
// must then get the deletions that free it.
import { type DirId, type GroupId, limits, type MapGroup, META_GROUP } from '@quorate/protocol'
import type { Storage } from '@quorate/storage'
import type { NodeContext } from '../../base/context.ts'
import type { PeerHealth } from '../heartbeat/peer-health.ts'

/** After a start, entries can arrive before the peers' first answers. For this long, such a peer counts as having space. */
const FIRST_CONTACT_MS = 2 * limits.electionTimeoutMsMax

export interface FollowerSpaceDeps extends Pick<NodeContext, 'self' | 'now' | 'event'> {
  readonly storage: Pick<Storage, 'lowOnSpace' | 'criticallyLowOnSpace'>
  readonly map: { group(id: GroupId): MapGroup | null }
  readonly peerHealth: Pick<PeerHealth, 'eligibilityOf' | 'lastContactAt'>
}

export class FollowerSpace {
  readonly #deps: FollowerSpaceDeps
  /** When the first entries met a nearly full disk. */
  #firstAskedAt: number | null = null
  /** True from the first declined entries until the reserve is free again. */
  #hasReported = false

  constructor(deps: FollowerSpaceDeps) {
    this.#deps = deps
  }

  /** Returns true if the group's replica must drop appends and refuse snapshots. The meta group writes too little to matter. */
  declinesEntries(group: GroupId): boolean {
    const { storage, event } = this.#deps
    if (this.#hasReported && !storage.lowOnSpace) this.#hasReported = false
    if (!storage.criticallyLowOnSpace || group === META_GROUP || !this.#othersSuffice(group)) return false
    if (!this.#hasReported) event({ code: 'entries_declined' })
    this.#hasReported = true
    return true
  }

  /**
   * Returns true if the other replicas with space are a quorum. The map decides, because the configuration of a replica that takes no
   * entries becomes outdated. During a change of members, the map does not say who votes, so all others must have space.
   */
  #othersSuffice(id: GroupId): boolean {
    const { map, self } = this.#deps
    const { replicas = [], change = null } = map.group(id) ?? {}
    const others = replicas.filter(({ node }) => node !== self)
    const withSpace = others.filter(({ node }) => this.#hasSpace(node)).length
    return 2 * withSpace > replicas.length && (change === null || withSpace === others.length)
  }

  #hasSpace(node: DirId): boolean {
    const { peerHealth, now } = this.#deps
    this.#firstAskedAt ??= now()
    if (peerHealth.lastContactAt(node) === null) return now() - this.#firstAskedAt < FIRST_CONTACT_MS
    return peerHealth.eligibilityOf(node) === 'fit'
  }
}
