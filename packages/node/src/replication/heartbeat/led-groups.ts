// Keeps, for the groups led here, what each peer has to hear: that they are led, and how far it may commit. Knows how old the leadership
// is.
import type { DirId, GroupId } from '@quorate/protocol'
import type { Configuration } from '@quorate/raft'
import type { VoterConfig } from './minimal-quorum.ts'
import { FirstCommits } from './first-commits.ts'
import type { LedGroupUpdate, HeartbeatSender } from './heartbeat-sender.ts'
import type { QuiescibleReplica } from './quiescible-replica.ts'

/** Stands for `confirmedAge` when a leader does not know it. */
export const AGE_UNKNOWN: number = Number.MAX_SAFE_INTEGER

export interface LedGroupsDeps {
  readonly heartbeats: HeartbeatSender
  readonly replicaOf: (group: GroupId) => QuiescibleReplica | undefined
  readonly map: { nodeOf(group: GroupId, replica: number): DirId | null }
  readonly self: DirId
}

/** Many groups share one seat, so that their age is computed once. */
interface SharedVoterConfig extends VoterConfig {
  readonly key: string
  groups: number
}

/** Notes each group in which something happened, so that a heartbeat looks at no others. */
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

  /** Brings the led sets up to date. Called before each heartbeat. */
  refresh(): void {
    for (const group of this.#dirty) this.#refresh(group)
    this.#dirty.clear()
  }

  /** The seats of the groups led here at the last heartbeat: the same list until they change. */
  get voterConfigs(): readonly VoterConfig[] {
    this.#voterConfigList ??= [...this.#voterConfigs.values()]
    return this.#voterConfigList
  }

  /** True if all members of the group have confirmed it lately (`HeartbeatSender`). */
  isQuiesced(group: GroupId): boolean {
    const replica = this.#deps.replicaOf(group)
    // A group that changed since the last heartbeat may not be in the led sets yet, so nobody has confirmed it.
    if (replica === undefined || this.#dirty.has(group)) return false
    return this.#deps.heartbeats.isQuiesced(group, membersOf(replica.raft.configuration).length - 1)
  }

  /** True if the replica has led since this process started, and has applied all that was committed then. */
  hasCaughtUp(incarnation: number, appliedIndex: number): boolean {
    return this.#firstCommits.reached(incarnation, appliedIndex)
  }

  /**
   * Returns the ms since a quorum confirmed the group led here whose confirmation is oldest. Followers add this to the age of a stale read.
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
    // A leader that serves no reads yet tells its followers `capped`, so that they take the age as unknown, whatever is returned here.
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
   * Tells the heartbeats who leads the group and how far each receiver may commit: at most what the receiver is known to hold. A receiver
   * that is told more than it holds has therefore lost entries.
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
