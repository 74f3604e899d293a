// What a run leaves in its directory: `verdict.json`, which the page, the matrix and other programs read, and `history.jsonl`.
import type { GroupLeader } from '../store/store.ts'
import type { Operation } from '../workload/history.ts'

export type Verdict = 'ok' | 'illegal' | 'unknown' | 'failed'

/** All times are ms since the workloads began. */
export interface FaultRecord {
  readonly nemesis: string
  readonly what: string
  readonly machines: readonly string[]
  /** When it began to strike. */
  readonly fromMs: number
  /** When it was healed. */
  readonly toMs: number
  /** The effect that only this fault can have had; null: it did not bite. */
  readonly proof: string | null
  /** Why it could not be proved, or healed. The run has failed then. */
  readonly problem?: string | null
  /** From then until every key was served, or the time after which nobody waited any more; null if another fault went on. */
  readonly recoveryMs: number | null
}

export const isProved = ({ proof, problem = null }: FaultRecord): boolean =>
  proof !== null && problem === null

/** Returns the times until every key was served again, of the faults that have one. */
export const recoveriesOf = (faults: readonly FaultRecord[]): number[] =>
  faults.flatMap(({ recoveryMs }) => recoveryMs ?? [])

export interface LeadersSample {
  /** When it was known; it may have been so for a moment already. */
  readonly atMs: number
  readonly leading: readonly GroupLeader[]
}

export interface Finding {
  /** The checker or gate that found it. */
  readonly by: string
  readonly message: string
  /** The operations that show it, as lines for people. */
  readonly operations: readonly string[]
  /** The same operations for programs, with the times of the history; missing = none. */
  readonly evidence?: readonly Evidence[]
}

export type Evidence = Operation & {
  /** Without the answer of this operation the others could be explained. */
  readonly isSuspect?: true
}

/** What near caches did in a run with `--near`. */
export interface NearResult {
  /** Reads by lease that were answered, and how many of them from memory. */
  readonly lease: number
  readonly fromMemory: number
  /** Answers that waited at a gate, at least. */
  readonly gateWaits: number
  /** Faults of clients that took effect, by kind. */
  readonly faults: Readonly<Record<string, number>>
}

export interface TrialResult {
  /**
   * `illegal`: clients saw what cannot be. `unknown`: a checker could not decide. `failed`: the run itself proves nothing, as a fault did
   * not bite, or the store did not serve.
   */
  readonly verdict: Verdict
  readonly store: string
  readonly workloads: readonly string[]
  readonly nemeses: readonly string[]
  readonly nodes: number
  readonly clients: number
  readonly seed: number
  /** The command that makes such a run again; missing = it was not started by one. */
  readonly repeat?: string
  readonly startedAt: string
  /** From the first operation until the workloads ended, ms. */
  readonly lengthMs: number
  readonly isolation: { readonly network: string; readonly disks: string }
  readonly counts: { readonly ok: number; readonly fail: number; readonly info: number }
  /** Operations per second before the first fault, during all, and after the last. */
  readonly rates: { readonly before: number; readonly during: number; readonly after: number }
  readonly faults: readonly FaultRecord[]
  readonly leaders: readonly LeadersSample[]
  readonly near?: NearResult
  /** What workloads have counted besides operations. */
  readonly tally?: Readonly<Record<string, number>>
  readonly findings: readonly Finding[]
}
