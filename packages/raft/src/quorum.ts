// Implements quorums: majorities, and for joint configurations (dissertation 4.3) a majority of each half.
import type { Configuration, ReplicaId } from './configuration.ts'

/** Returns the smallest quorum size for `count` voters such that any two quorums overlap. */
export function majority(count: number): number {
  return Math.floor(count / 2) + 1
}

/** Returns the largest value that a quorum of `configuration` has reached; -Infinity without voters. */
export function quorumValue(configuration: Configuration, valueOf: (voter: ReplicaId) => number): number {
  const incoming = majorityValue(configuration.voters, valueOf)
  if (configuration.outgoing.length === 0) return incoming
  return Math.min(incoming, majorityValue(configuration.outgoing, valueOf))
}

/**
 * Like `quorumValue`, for log indexes and read rounds. The sort also handles times, so V8 returns its result as a double. Rounding makes it
 * a small integer again. A double in a replica's state would deoptimize the whole core, just when its node begins to lead.
 */
export function quorumIndex(configuration: Configuration, indexOf: (voter: ReplicaId) => number): number {
  return Math.floor(quorumValue(configuration, indexOf))
}

/** Returns whether the voters for which `holds` is true are a quorum. */
export function isQuorum(configuration: Configuration, holds: (voter: ReplicaId) => boolean): boolean {
  return quorumValue(configuration, (voter) => (holds(voter) ? 1 : 0)) === 1
}

export type VoteOutcome = 'won' | 'lost' | 'pending'

/** Tallies the votes per voter, so that duplicate replies have no effect. Votes from non-voters are ignored. */
export function voteOutcome(
  configuration: Configuration,
  votes: ReadonlyMap<ReplicaId, boolean>,
): VoteOutcome {
  if (isQuorum(configuration, (voter) => votes.get(voter) === true)) return 'won'
  // The election is lost as soon as the voters that have not refused can no longer form a quorum.
  return isQuorum(configuration, (voter) => votes.get(voter) !== false) ? 'pending' : 'lost'
}

function majorityValue(voters: readonly ReplicaId[], valueOf: (voter: ReplicaId) => number): number {
  // An insertion sort in descending order, which is fast for a few voters. This code runs on every acknowledgement.
  const values: number[] = []
  for (const voter of voters) {
    const value = valueOf(voter)
    let position = values.length
    // The loop must not read index -1, which V8 looks up slowly as a named property.
    for (; position > 0; position--) {
      const above = values[position - 1] ?? Infinity
      if (above >= value) break
      values[position] = above
    }
    values[position] = value
  }
  return values[majority(voters.length) - 1] ?? -Infinity
}
