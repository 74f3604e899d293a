// Says whether a run's history is linearizable, and claims no more than the run has checked.
import type { Operation } from '../../shared/history/history.ts'
import type { TrialResult } from './result.ts'

/** Returns a line such as "the history is linearizable", or null if the run did not decide the question. */
export function describeLinearizability(
  { workloads, findings, linearizable = [] }: TrialResult,
  history: readonly Operation[],
): string | null {
  // Other findings, such as a wrong version or a late expiry, can occur in a linearizable history.
  if (findings.some((finding) => finding.refutesLinearizability === true))
    return 'the history is not linearizable'
  if (linearizable.length === 0 || history.length === 0) return null
  const scope = linearizable.length < workloads.length ? ` of ${linearizable.join(', ')}` : ''
  const exception = history.some(({ how }) => how === 'stale')
    ? ', apart from reads that allowed a stale value'
    : ''
  return `the history${scope} is linearizable${exception}`
}
