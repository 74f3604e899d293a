// Decides the next step of a membership change, based on the group's log and the shard map (docs/internals/shards.md, "Members of a
// group").
import { hasCurrentMajority, type MapChange, type ReplicaState } from '@quorate/protocol'
import type { Configuration } from '@quorate/raft'
import { ascending, sameMembers } from './members.ts'

/** The state of a membership change as the group's leader sees it. */
export interface MembershipChangeView {
  readonly self: number
  readonly change: MapChange
  /**
   * The latest configuration in the log. `mayChange` is true after both this configuration and an entry of the current term have been
   * committed.
   */
  readonly configuration: Configuration
  readonly mayChange: boolean
  /** Returns the state of a member of the target. It is `current` if it answers, and holds what was committed a short while ago. */
  readonly stateOf: (member: number) => ReplicaState
  /** Returns true if a voter may take over from a leader that is being removed (`successor.ts`). */
  readonly hasSuccessor: () => boolean
}

export type MembershipStep =
  | { readonly type: 'wait'; readonly why: 'configuration' | 'learners' | 'majority' }
  | { readonly type: 'configure'; readonly voters: readonly number[]; readonly learners: readonly number[] }
  /**
   * The leader is not among the new members. It transfers leadership to a remaining voter, so that its removal does not cause an election
   * timeout.
   */
  | { readonly type: 'transfer' }
  /** The final configuration is committed, and has to be reported to the meta group. */
  | { readonly type: 'settle'; readonly voters: readonly number[] }

/**
 * Adds the learners, waits until they and a majority of the target have caught up (rule 9), changes the voters in one joint configuration,
 * and then reports to the meta group. A cancelled change is rolled back only if the joint configuration is not in the log yet; otherwise it
 * is completed.
 */
export function nextMembershipStep(view: MembershipChangeView): MembershipStep {
  const { self, change, configuration, mayChange, stateOf, hasSuccessor } = view
  const { voters, outgoing, learners } = configuration
  if (!mayChange || outgoing.length > 0) return { type: 'wait', why: 'configuration' }
  if (sameMembers(voters, change.target) || change.cancelled)
    return learners.length > 0
      ? { type: 'configure', voters, learners: [] }
      : { type: 'settle', voters: ascending(voters) }
  const joiners = change.target.filter((incarnation) => !voters.includes(incarnation))
  if (!sameMembers(learners, joiners)) return { type: 'configure', voters, learners: ascending(joiners) }
  if (joiners.some((joiner) => stateOf(joiner) !== 'current')) return { type: 'wait', why: 'learners' }
  // Once the joint configuration is in the log, nothing commits without a majority of the target, and the change cannot be cancelled.
  if (!hasCurrentMajority(change.target.map(stateOf))) return { type: 'wait', why: 'majority' }
  if (voters.includes(self) && !change.target.includes(self) && hasSuccessor()) return { type: 'transfer' }
  return { type: 'configure', voters: change.target, learners: [] }
}
