// Decides the next step of a change of members, from the group's log and the shard map (docs/internals/shards.md, "Members of a group").
import type { MapChange } from '@quorate/protocol'
import type { Configuration } from '@quorate/raft'
import { ascending, sameMembers } from './members.ts'

/** The knowledge of the group's leader. */
export interface MembershipChangeView {
  readonly self: number
  readonly change: MapChange
  /** The newest configuration in the log, and whether another may follow it: it and an entry of this term are committed. */
  readonly configuration: Configuration
  readonly mayChange: boolean
  /** Returns true if the learner answers, and holds what was committed a short while ago (rule 9). */
  readonly isCaughtUp: (learner: number) => boolean
  /** Returns true if the voter could lead now: it is caught up and healthy, and its disk has space. */
  readonly mayLead: (voter: number) => boolean
}

export type MembershipStep =
  | { readonly type: 'wait'; readonly why: 'configuration' | 'learners' }
  | { readonly type: 'configure'; readonly voters: readonly number[]; readonly learners: readonly number[] }
  /** The leader is not among the new members. It hands over to a voter that stays, so that nobody waits for an election when it leaves. */
  | { readonly type: 'transfer'; readonly to: number }
  /** The log has decided, and the meta group has to be told. */
  | { readonly type: 'settle'; readonly voters: readonly number[] }

/**
 * Adds the learners first, then changes the voters in one joint change when all learners are caught up, then tells the meta group. A
 * cancelled change is undone only while the joint change is not in the log; after that it is completed.
 */
export function nextMembershipStep(view: MembershipChangeView): MembershipStep {
  const { self, change, configuration, mayChange, isCaughtUp, mayLead } = view
  const { voters, outgoing, learners } = configuration
  if (!mayChange || outgoing.length > 0) return { type: 'wait', why: 'configuration' }
  if (sameMembers(voters, change.target) || change.cancelled)
    return learners.length > 0
      ? { type: 'configure', voters, learners: [] }
      : { type: 'settle', voters: ascending(voters) }
  const joiners = change.target.filter((incarnation) => !voters.includes(incarnation))
  if (!sameMembers(learners, joiners)) return { type: 'configure', voters, learners: ascending(joiners) }
  // All of them are asked, not only up to the first that lags, since each call advances the rounds of its learner.
  if (joiners.filter(isCaughtUp).length < joiners.length) return { type: 'wait', why: 'learners' }
  if (voters.includes(self) && !change.target.includes(self)) {
    const successor = change.target.find(
      (incarnation) => voters.includes(incarnation) && mayLead(incarnation),
    )
    if (successor !== undefined) return { type: 'transfer', to: successor }
  }
  return { type: 'configure', voters: change.target, learners: [] }
}
