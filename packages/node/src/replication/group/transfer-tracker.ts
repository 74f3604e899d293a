// Recognizes a transfer of leadership at each replica of the group, so that the node stays ready meanwhile.
//
// A transfer begins a new term while the replicas still know their leader. A failure looks different: a replica first loses its leader
// within the term, by a pre-vote or because the leader has no quorum.
import { type GroupId, limits } from '@quorate/protocol'
import type { Replica } from './replica.ts'

/**
 * A transfer that has produced no serving leader after this time has failed. The Raft core aborts it after one election timeout, and refuses
 * proposals until then.
 */
export const TRANSFER_MS_MAX: number = 2 * limits.electionTimeoutMsMax

type TrackedReplica = Pick<Replica, 'group'> & {
  readonly raft: Pick<Replica['raft'], 'leader' | 'currentTerm'>
}

interface GroupState {
  readonly term: number
  readonly hasLeader: boolean
  /** When the latest transfer began, or -Infinity. */
  readonly transferAt: number
}

export class TransferTracker {
  readonly #now: () => number
  readonly #groups = new Map<GroupId, GroupState>()

  constructor(now: () => number) {
    this.#now = now
  }

  /** Called whenever the role, term or leader of a local replica may have changed. */
  changed({ group, raft: { leader, currentTerm: term } }: TrackedReplica): void {
    const before = this.#groups.get(group)
    const hasBegun = before !== undefined && before.hasLeader && term > before.term
    const transferAt = hasBegun ? this.#now() : (before?.transferAt ?? -Infinity)
    this.#groups.set(group, { term, hasLeader: leader !== null, transferAt })
  }

  /** Returns true for `TRANSFER_MS_MAX` after a transfer has begun, even if it has ended sooner. */
  isRecent(group: GroupId): boolean {
    return this.#now() - (this.#groups.get(group)?.transferAt ?? -Infinity) < TRANSFER_MS_MAX
  }
}
