// Tracks the groups that this node leads: the leadership and commit index to announce to each peer, and how long ago a quorum last
// confirmed each leadership.
import type { DirId, GroupId } from '@quorate/protocol'
import type { Configuration } from '@quorate/raft'
import type { VoterConfig } from './minimal-quorum.ts'
import { FirstCommits } from './first-commits.ts'
import type { LedGroupUpdate, HeartbeatSender } from './heartbeat-sender.ts'
import type { QuiescibleReplica } from './quiescible-replica.ts'

/** The value of `confirmedAge` when the leader does not know the age. */
export const AGE_UNKNOWN: number = Number.MAX_SAFE_INTEGER

export interface LedGroupsDeps {
  readonly heartbeats: HeartbeatSender
  readonly replicaOf: (group: GroupId) => QuiescibleReplica | undefined
  readonly map: { nodeOf(group: GroupId, replica: number): DirId | null }
  readonly self: DirId
}

/**
 * A voter configuration shared by all groups with the same voter nodes, so that the age of their last quorum confirmation is computed only
 * once.
 */
interface SharedVoterConfig extends VoterConfig {
  readonly key: string
  groups: number
}

/** Tracks which groups have changed, so that a heartbeat needs to refresh only those groups. */
export class LedGroups {
  readonly #deps: LedGroupsDeps
  readonly #dirty = new Set<GroupId>()
  readonly #voterConfigs = new Map<string, SharedVoterConfig>()
  readonly #voterConfigOf = new Map<GroupId, SharedVoterConfig>()
  #voterConfigList: readonly VoterConfig[] | null = null
  readonly #firstCommits = new FirstCommits()

  constructor(deps: LedGroupsDeps) {
    this.#deps = deps
  }

  /** Called when something happened in the group, or the map changed. */
  markDirty(group: GroupId): void {
    this.#dirty.add(group)
  }

  /** Updates the heartbeat sender with the groups that have changed. Called before each heartbeat. */
  refresh(): void {
    for (const group of this.#dirty) this.#refresh(group)
    this.#dirty.clear()
  }

  /** The voter configurations of the groups that this node led at the last heartbeat. Returns the same array until they change. */
  get voterConfigs(): readonly VoterConfig[] {
    this.#voterConfigList ??= [...this.#voterConfigs.values()]
    return this.#voterConfigList
  }

  /** True if all members of the group have recently confirmed this leader (see `HeartbeatSender`). */
  isQuiesced(group: GroupId): boolean {
    const replica = this.#deps.replicaOf(group)
    // A group that changed since the last heartbeat may not have been announced yet, so treat it as unconfirmed.
    if (replica === undefined || this.#dirty.has(group)) return false
    return this.#deps.heartbeats.isQuiesced(group, membersOf(replica.raft.configuration).length - 1)
  }

  /** True if the replica has led since this process started, and has applied all that was committed then. */
  hasCaughtUp(incarnation: number, appliedIndex: number): boolean {
    return this.#firstCommits.reached(incarnation, appliedIndex)
  }

  /**
   * Returns the age in ms of the oldest quorum confirmation among the groups that this node leads. Followers add this to the age of a stale
   * read.
   */
  confirmedAge(now: number): number {
    let oldest = now
    for (const { voters, outgoing } of this.#voterConfigs.values())
      oldest = Math.min(oldest, this.#quorum(voters, now), this.#quorum(outgoing, now))
    for (const group of this.#deps.heartbeats.unconfirmed())
      oldest = Math.min(oldest, this.confirmedSentAt(group, now))
    return oldest === -Infinity ? AGE_UNKNOWN : now - oldest
  }

  /** Returns the send time of the newest heartbeat that a quorum of the group has confirmed; -Infinity if there is none. */
  confirmedSentAt(group: GroupId, now: number): number {
    const replica = this.#deps.replicaOf(group)
    // A leader that does not serve reads yet marks its commit index as `capped`. Its followers then treat the age as unknown, regardless of
    // this result.
    if (replica === undefined || !replica.raft.servesReads) return now
    const { voters, outgoing } = replica.raft.configuration
    const sentAt = (voter: number): number =>
      voter === replica.incarnation ? now : this.#deps.heartbeats.confirmedSentAt(group, voter)
    return Math.min(majorityOf(voters.map(sentAt)), majorityOf(outgoing.map(sentAt)))
  }

  #quorum(nodes: readonly (DirId | null)[], now: number): number {
    const { self } = this.#deps
    return majorityOf(
      nodes.map((node) =>
        node === self ? now : node === null ? -Infinity : this.#deps.heartbeats.answeredSentAt(node),
      ),
    )
  }

  /**
   * Passes the group's leader and each receiver's commit index to the heartbeat sender. The commit index is capped at the receiver's match
   * index, so a receiver that gets an index beyond its log must have lost entries.
   */
  #refresh(group: GroupId): void {
    const { heartbeats, replicaOf, map } = this.#deps
    const replica = replicaOf(group)
    if (replica === undefined || replica.raft.role !== 'leader' || replica.condition !== 'live') {
      heartbeats.lead(group, [])
      this.#releaseVoterConfig(group)
      return
    }
    const { raft, incarnation } = replica
    const { configuration, commitIndex, currentTerm: term, servesReads } = raft
    if (servesReads) this.#firstCommits.record(incarnation, commitIndex)
    const led: LedGroupUpdate[] = []
    for (const receiver of membersOf(configuration)) {
      const peer = receiver === incarnation ? null : map.nodeOf(group, receiver)
      if (peer === null || peer === this.#deps.self) continue
      const match = raft.matchIndexOf(receiver) ?? 0
      led.push({
        peer,
        group,
        term,
        leader: incarnation,
        receiver,
        commitIndex: Math.min(commitIndex, match),
        capped: match < commitIndex || !servesReads,
      })
    }
    heartbeats.lead(group, led)
    this.#setVoterConfig(group, configuration)
  }

  #setVoterConfig(group: GroupId, { voters, outgoing }: Configuration): void {
    const node = (replica: number): DirId | null => this.#deps.map.nodeOf(group, replica)
    const isOf = (nodes: readonly (DirId | null)[], replicas: readonly number[]): boolean =>
      nodes.length === replicas.length && replicas.every((one, at) => nodes[at] === node(one))
    const known = this.#voterConfigOf.get(group)
    if (known !== undefined && isOf(known.voters, voters) && isOf(known.outgoing, outgoing)) return
    this.#releaseVoterConfig(group)
    const key = `${voters.map(node).join(' ')}/${outgoing.map(node).join(' ')}`
    let voterConfig = this.#voterConfigs.get(key)
    if (voterConfig === undefined) {
      voterConfig = { key, voters: voters.map(node), outgoing: outgoing.map(node), groups: 0 }
      this.#voterConfigs.set(key, voterConfig)
      this.#voterConfigList = null
    }
    voterConfig.groups += 1
    this.#voterConfigOf.set(group, voterConfig)
  }

  #releaseVoterConfig(group: GroupId): void {
    const voterConfig = this.#voterConfigOf.get(group)
    if (voterConfig === undefined) return
    this.#voterConfigOf.delete(group)
    voterConfig.groups -= 1
    if (voterConfig.groups > 0) return
    this.#voterConfigs.delete(voterConfig.key)
    this.#voterConfigList = null
  }
}

function membersOf({ voters, outgoing, learners }: Configuration): readonly number[] {
  if (outgoing.length === 0 && learners.length === 0) return voters
  return [...new Set([...voters, ...outgoing, ...learners])]
}

/** Returns the largest value that a majority has reached; Infinity for an empty list. */
function majorityOf(values: readonly number[]): number {
  if (values.length === 0) return Infinity
  return values.toSorted((left, right) => right - left)[values.length >> 1] ?? -Infinity
}
