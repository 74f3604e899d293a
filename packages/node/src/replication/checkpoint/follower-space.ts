// Keeps a follower whose disk is fuller than the others from writing until it halts (rule 52). A leader refuses writes only if no quorum
// has space, so nothing else would stop the entries.
//
// The follower begins only at half of its reserve. Disks that fill together reach their reserves at about the same time, and each of them
// must then get the deletions that free it, or the first to fill would stay full for good. The follower decides, because its heartbeats
// tell the leader only whether the reserve is reached.
//
// The follower declines only if the group can commit without it. That needs a majority of replicas on other nodes that have space, and that
// the follower hears from.
import { type DirId, type GroupId, limits, type MapGroup, META_GROUP } from '@quorate/protocol'
import type { AppendRequest, Raft } from '@quorate/raft'
import type { Storage } from '@quorate/storage'
import type { NodeContext } from '../../base/context.ts'
import type { PeerHealth } from '../heartbeat/peer-health.ts'

/** After a start, entries can arrive before the peers' first answers. For this long, such a peer counts as having space. */
const FIRST_CONTACT_MS = 2 * limits.electionTimeoutMsMax
/**
 * An entry that stays uncommitted for this long needs this follower. Its leader would give up after half as long again. While the group
 * needs a declining follower, each write takes this long. A follower that is far behind is offered an entry only by the next
 * leader, so the group then stalls for about four seconds.
 */
const STALL_MS = 2 * limits.electionTimeoutMsMax

/** An entry that the leader of `term` has shown to this follower at the time `at`, and has not reported as committed since. */
interface UncommittedEntry {
  readonly term: number
  readonly index: number
  readonly at: number
}

/** A replica's state from the time at which its node ran short of space. */
interface Shortage {
  isDeclining: boolean
  /** The count only pauses while the group needs the replica, or a flapping peer would put off the replacement for ever. */
  decliningTicks: number
  /** The replica's last index when a snapshot did not fit, or null. Until its log grows, the replica still needs that snapshot. */
  readonly refusedAtIndex: number | null
}

export interface FollowerSpaceDeps extends Pick<NodeContext, 'self' | 'now' | 'event'> {
  readonly storage: Pick<Storage, 'lowOnSpace' | 'criticallyLowOnSpace'>
  readonly map: { group(id: GroupId): MapGroup | null }
  readonly peerHealth: Pick<PeerHealth, 'eligibilityOf' | 'lastContactAt'>
  readonly replicas: {
    all(): Iterable<{ readonly replica: { readonly group: GroupId; readonly raft: Raft } }>
  }
}

export class FollowerSpace {
  readonly #deps: FollowerSpaceDeps
  /** When the first entries met a nearly full disk. */
  #firstAskedAt: number | null = null
  /** True from the first declined entries until the reserve is free again. */
  #hasReported = false
  readonly #uncommitted = new Map<GroupId, UncommittedEntry>()
  /** Empty on a node with space. Each tick drops the replicas that the node no longer hosts. */
  #shortages = new Map<GroupId, Shortage>()

  constructor(deps: FollowerSpaceDeps) {
    this.#deps = deps
  }

  /** Returns true if the group's replica must drop this append, or without one, refuse a snapshot. The meta group writes too little to matter. */
  declinesEntries(group: GroupId, append?: AppendRequest): boolean {
    const { storage, event } = this.#deps
    if (this.#hasReported && !storage.lowOnSpace) this.#hasReported = false
    if (!storage.criticallyLowOnSpace || group === META_GROUP) return false
    if (append !== undefined) this.#observe(group, append)
    if (this.#isNeeded(group)) return false
    if (!this.#hasReported) event({ code: 'entries_declined' })
    this.#hasReported = true
    return true
  }

  /** Called when the disk has no space for a snapshot. That keeps a replica from taking entries even with half of the reserve free. */
  snapshotRefused(group: GroupId, lastIndex: number): void {
    this.#shortages.set(group, { ...this.#shortageOf(group), refusedAtIndex: lastIndex })
  }

  /** Notes which replicas would decline an entry now, so that the state of an idle shard is known before its next write. */
  tick(): void {
    const { storage, replicas } = this.#deps
    const isCritical = storage.criticallyLowOnSpace
    if (!isCritical && this.#shortages.size === 0) return
    const shortages = new Map<GroupId, Shortage>()
    for (const { replica } of replicas.all()) {
      const { group, raft } = replica
      if (group === META_GROUP || raft.role === 'leader') continue
      const shortage = this.#shortageOf(group)
      shortage.isDeclining =
        shortage.refusedAtIndex === raft.lastIndex || (isCritical && !this.#isNeeded(group))
      if (shortage.isDeclining) shortage.decliningTicks += 1
      if (shortage.isDeclining || storage.lowOnSpace) shortages.set(group, shortage)
    }
    this.#shortages = shortages
  }

  isDeclining(group: GroupId): boolean {
    return this.#shortages.get(group)?.isDeclining === true
  }

  /** The groups whose replicas decline entries, and for how long each has done so. */
  get decliningMs(): (readonly [GroupId, number])[] {
    return [...this.#shortages]
      .filter(([, { isDeclining }]) => isDeclining)
      .map(([group, { decliningTicks }]) => [group, decliningTicks * limits.heartbeatMs])
  }

  #shortageOf(group: GroupId): Shortage {
    return this.#shortages.get(group) ?? { isDeclining: false, decliningTicks: 0, refusedAtIndex: null }
  }

  #isNeeded(group: GroupId): boolean {
    return !this.#othersHaveSpace(group) || this.#isStalled(group)
  }

  /** The map decides, because the configuration of a replica that takes no entries becomes outdated. */
  #othersHaveSpace(id: GroupId): boolean {
    const { map, self } = this.#deps
    const { replicas = [] } = map.group(id) ?? {}
    const withSpace = replicas.filter(({ node }) => node !== self && this.#hasSpace(node)).length
    return 2 * withSpace > replicas.length
  }

  /** A replica on a node with space may still not count: it may be a learner, quarantined, or cut off from the leader. */
  #isStalled(group: GroupId): boolean {
    const entry = this.#uncommitted.get(group)
    return entry !== undefined && this.#deps.now() - entry.at >= STALL_MS
  }

  #observe(group: GroupId, { term, previousIndex, entries, commitIndex }: AppendRequest): void {
    const known = this.#uncommitted.get(group)
    if (known !== undefined && (term < known.term || (term === known.term && commitIndex < known.index)))
      return
    const index = previousIndex + entries.length
    if (index > commitIndex) this.#uncommitted.set(group, { term, index, at: this.#deps.now() })
    else this.#uncommitted.delete(group)
  }

  #hasSpace(node: DirId): boolean {
    const { peerHealth, now } = this.#deps
    this.#firstAskedAt ??= now()
    if (peerHealth.lastContactAt(node) === null) return now() - this.#firstAskedAt < FIRST_CONTACT_MS
    return peerHealth.eligibilityOf(node) === 'fit'
  }
}
