// The output files of a run: `history.jsonl` and `verdict.json`. The report page, the matrix and other programs read the latter.
import type { FaultRecord, LeadersSample } from '../../shared/history/run-events.ts'
import type { Finding } from '../../shared/check/violation.ts'

export type Verdict = 'ok' | 'illegal' | 'unknown' | 'failed'

export const isProved = ({ proof, problem = null }: FaultRecord): boolean =>
  proof !== null && problem === null

/** Returns the recovery times of the faults for which one was measured. */
export const recoveriesOf = (faults: readonly FaultRecord[]): number[] =>
  faults.flatMap(({ recoveryMs }) => recoveryMs ?? [])

/** Near cache statistics of a run with `--near`. */
export interface NearResult {
  /** The number of successful lease reads. `fromMemory` counts the subset that a near cache served. */
  readonly lease: number
  readonly fromMemory: number
  /** A lower bound on the number of responses that had to wait for near caches to confirm an invalidation. */
  readonly gateWaits: number
  /** The number of client faults that took effect, by kind. */
  readonly faults: Readonly<Record<string, number>>
}

export interface TrialResult {
  /**
   * - `illegal`: clients observed an impossible result.
   * - `unknown`: a checker could not decide.
   * - `failed`: the run proves nothing, because a fault had no effect or the store was unavailable.
   */
  readonly verdict: Verdict
  readonly store: string
  readonly workloads: readonly string[]
  /** The workloads whose histories were checked and found linearizable. Empty if any checker reported a violation. */
  readonly linearizable?: readonly string[]
  readonly nemeses: readonly string[]
  readonly nodes: number
  readonly clients: number
  readonly seed: number
  /** The command that repeats this run. Absent if no command started it. */
  readonly repeat?: string
  readonly startedAt: string
  /** The time from the first operation until the workloads ended, in ms. */
  readonly lengthMs: number
  readonly isolation: { readonly network: string; readonly disks: string }
  readonly counts: { readonly ok: number; readonly fail: number; readonly info: number }
  /** Operations per second before, during and after the faults. */
  readonly rates: { readonly before: number; readonly during: number; readonly after: number }
  readonly faults: readonly FaultRecord[]
  readonly leaders: readonly LeadersSample[]
  readonly near?: NearResult
  /** Additional counters reported by the workloads. */
  readonly tally?: Readonly<Record<string, number>>
  readonly findings: readonly Finding[]
}
