// The rule by which a leader chooses the voter that takes over from it (docs/correctness.md, rule 51).
import type { LeaderEligibility, ReplicaState } from '@quorate/protocol'

/**
 * The reasons for a leadership transfer, from the least to the most urgent. A more urgent transfer accepts every voter that a less urgent
 * transfer accepts.
 *
 * - `balanceUnderLoad`: like `balance`, on a warm node whose clients would notice a slower leader.
 * - `balance`: the leader works, but the plan or the load favours another node.
 * - `expiry`: a certificate of the leader's node has expired, so only open connections reach it.
 * - `removal`: a change of members removes the leader.
 * - `operator`: an operator requests the transfer, and a refusal names its reason.
 * - `failure`: the leader cannot write, commit, apply or serve.
 * - `forced`: the node stops, or its program calls `transferLeadership`.
 */
const causes = ['balanceUnderLoad', 'balance', 'expiry', 'removal', 'operator', 'failure', 'forced'] as const
export type TransferCause = (typeof causes)[number]

/** Another voter of the group, as the leader sees it. */
export interface SuccessorCandidate {
  readonly matchIndex: number
  readonly state: ReplicaState
  /** The last report of the voter's node, or null if the voter is silent. */
  readonly eligibility: LeaderEligibility | null
  /** True if the leader has already asked the voter, and still leads. */
  readonly wasAsked: boolean
  readonly hasExpiredCertificate: boolean
  /** True if a certificate of the leader's own node has expired. */
  readonly hasExpiredLeader: boolean
  /** True if a change of members is about to remove the voter. */
  readonly isLeaving: boolean
  readonly isDrained: boolean
  readonly reportsSteadily: boolean
  readonly isCold: boolean
  readonly isPreferred: boolean
  /** True if writes would pause while the voter fetches committed entries. Under load, this is normal for a distant voter. */
  readonly lacksCommits: boolean
}

interface Filter {
  readonly reason: string
  readonly matches: (voter: SuccessorCandidate) => boolean
  /** The most urgent cause for which a matching voter is excluded. For later causes, or with null, the voter only ranks below the others. */
  readonly upTo: TransferCause | null
}

/**
 * The filters, gravest first. Their order is also the order of preference: the first filter that matches only one of two voters decides
 * for the other voter.
 *
 * Invariant: a condition that makes a leader hand over also excludes a voter for that cause. Otherwise leadership would circle among nodes
 * that are all full, all expired or all drained.
 */
const filters: readonly Filter[] = [
  { upTo: 'failure', matches: (voter) => voter.state === 'silent', reason: 'it is unreachable' },
  { upTo: 'failure', matches: (voter) => voter.eligibility === 'unfit', reason: 'its disk is unhealthy' },
  // A voter refuses without a word if its replica has stopped, or has much to apply.
  { upTo: null, matches: (voter) => voter.wasAsked, reason: 'it did not take over when asked' },
  {
    upTo: 'failure',
    matches: (voter) => voter.eligibility === 'stopping',
    reason: 'it is stopping, or waits for the level to rise',
  },
  { upTo: 'failure', matches: (voter) => voter.eligibility === 'full', reason: 'it is low on disk space' },
  { upTo: 'removal', matches: (voter) => voter.state !== 'current', reason: 'it is behind' },
  // An operator may move leadership between two expired nodes, because no client loses its access.
  {
    upTo: 'operator',
    matches: (voter) => voter.hasExpiredCertificate && !voter.hasExpiredLeader,
    reason: 'its certificate has expired',
  },
  {
    upTo: 'removal',
    matches: (voter) => voter.hasExpiredCertificate,
    reason: 'its certificate has expired',
  },
  { upTo: 'removal', matches: (voter) => voter.isLeaving, reason: 'its replica is being removed' },
  { upTo: 'balance', matches: (voter) => voter.isDrained, reason: 'it is drained' },
  { upTo: 'balance', matches: (voter) => !voter.reportsSteadily, reason: 'its load reports have a gap' },
  { upTo: 'balanceUnderLoad', matches: (voter) => voter.isCold, reason: 'it has just started' },
  { upTo: null, matches: (voter) => !voter.isPreferred, reason: 'the plan prefers other nodes' },
  { upTo: 'balance', matches: (voter) => voter.lacksCommits, reason: 'it lacks committed entries' },
]

/** Returns the gravest reason why the voter must not take over, or null if it may. */
export function objectionToSuccessor(voter: SuccessorCandidate, cause: TransferCause): string | null {
  const urgency = causes.indexOf(cause)
  const excludes = ({ upTo, matches }: Filter): boolean =>
    upTo !== null && matches(voter) && urgency <= causes.indexOf(upTo)
  return filters.find(excludes)?.reason ?? null
}

/** Returns the voters that may take over, best first. Among equals, the longest log comes first. */
export function rankSuccessors<Voter extends SuccessorCandidate>(
  voters: readonly Voter[],
  cause: TransferCause,
): Voter[] {
  return voters.filter((voter) => objectionToSuccessor(voter, cause) === null).toSorted(betterFirst)
}

function betterFirst(one: SuccessorCandidate, other: SuccessorCandidate): number {
  const deciding = filters.find(({ matches }) => matches(one) !== matches(other))
  if (deciding === undefined) return other.matchIndex - one.matchIndex
  return deciding.matches(one) ? 1 : -1
}
