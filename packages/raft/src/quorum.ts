// Implements quorums: majorities, and for joint configurations (dissertation 4.3) a majority of each half.
import type { Configuration, ReplicaId } from './configuration.ts'

/** Returns the smallest number of `count` voters of which any two sets overlap. */
export function majority(count: number): number {
  return Math.floor(count / 2) + 1
}

/** Returns the largest value that a quorum of `configuration` has reached; -Infinity without voters. */
export function quorumValue(configuration: Configuration, valueOf: (voter: ReplicaId) => number): number {
  const incoming = majorityValue(configuration.voters, valueOf)
  if (configuration.outgoing.length === 0) return incoming
  return Math.min(incoming, majorityValue(configuration.outgoing, valueOf))
}

/** Returns whether the voters for which `holds` is true are a quorum. */
export function isQuorum(configuration: Configuration, holds: (voter: ReplicaId) => boolean): boolean {
  return quorumValue(configuration, (voter) => (holds(voter) ? 1 : 0)) === 1
}

export type VoteOutcome = 'won' | 'lost' | 'pending'

/** Counts votes by voter, so that a duplicated reply counts once. Votes of other replicas count nothing. */
export function voteOutcome(
  configuration: Configuration,
  votes: ReadonlyMap<ReplicaId, boolean>,
): VoteOutcome {
  if (isQuorum(configuration, (voter) => votes.get(voter) === true)) return 'won'
  // An election is lost as soon as the voters that may still grant are no quorum.
  return isQuorum(configuration, (voter) => votes.get(voter) !== false) ? 'pending' : 'lost'
}

function majorityValue(voters: readonly ReplicaId[], valueOf: (voter: ReplicaId) => number): number {
  // Sorted by insertion, in falling order: there are few voters, and this runs at every acknowledgement.
  const values: number[] = []
  for (const voter of voters) {
    const value = valueOf(voter)
    let position = values.length
    for (
      let above = values[position - 1];
      above !== undefined && above < value;
      above = values[position - 1]
    ) {
      values[position] = above
      position--
    }
    values[position] = value
  }
  return values[majority(voters.length) - 1] ?? -Infinity
}
