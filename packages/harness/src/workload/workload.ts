// A workload: what clients do with a store, and how their answers are judged. The same workload runs on real processes and in the
// simulator, so it takes time and chance from its context (docs/contributing/harness.md, "A workload for both worlds").
import type { Violation } from '../check/violation.ts'
import type { SeededRandom } from '../simulation/seeded-random.ts'
import type { Feature, GroupLeader } from '../store/store.ts'
import type { FaultRecord, Finding, LeadersSample } from '../trial/result.ts'
import type { Clients, ClientsOptions } from './clients.ts'
import type { Operation } from './history.ts'
import type { Step, WorkerClock, WorkloadClient } from './worker.ts'

export interface Workload {
  readonly name: string
  readonly about: string
  /** Default: get, set and del are enough. */
  readonly needs?: readonly Feature[]
  /** It requests so much that operations run into their deadline, also without a fault. Only real processes can be overloaded. */
  readonly overloads?: true
  /** Its operations give up sooner than an election ends, so their outcome may be unknown though a majority is always there. */
  readonly hasShortTimeouts?: true
  readonly simulated?: SimulatedLoad
  start(context: WorkloadContext): Promise<Load>
}

/** How the simulator uses a workload. */
export interface SimulatedLoad {
  /** The fraction of the seeds that draw it. Default 0.1. */
  readonly share?: number
  /** Default 2. */
  readonly clients?: number
  /** Its judge takes `context.evictions` into account. Otherwise it never runs on a cluster that evicts. */
  readonly judgesEvictions?: boolean
}

/** What a workload works with. */
export interface WorkloadContext {
  /** How many clients the run requests. */
  readonly clients: number
  readonly clock: WorkerClock
  readonly random: SeededRandom
  /** Pauses between steps last this many times as long as the workload says: 1 on real processes. */
  readonly slowdown: number
  /** Whether keys have to expire on time by `clock`. Not in the simulator, whose faults change the rate of many clocks at once. */
  readonly keepsTime: boolean
  /** What the store has evicted so far, of all workloads. Missing if the store has no limit. */
  readonly evictions?: readonly Operation[] | undefined
  /** Connects clients, and lets each of them repeat `step` until they are stopped. */
  repeat(name: string, step: Step, options?: ClientsOptions): Promise<Clients>
  /** Connects a client whose operations nobody records. The caller closes it. */
  connect(): Promise<WorkloadClient>
  /** Resolves with who leads what. Missing in the simulator, and if the store does not tell. */
  readonly leaders?: (() => Promise<readonly GroupLeader[]>) | undefined
}

/** A workload that has been started. */
export interface Load {
  /** Ends the operations in flight, and closes the clients. */
  stop(): Promise<void>
  /** Reads what is left in the store, after all faults are healed, and judges everything that was seen. */
  judge(): Promise<readonly Violation[]>
  /** Returns the coverage requirements that the run missed, which make it inconclusive. Called after `judge`. Default: none. */
  lacks?(during: RunEvents): readonly Finding[]
  /** Returns counts that say how much the run has shown, for its summary. Called after `judge`. */
  tally?(): Tally
}

export type Tally = Readonly<Record<string, number>>

/** Returns the counts of all loads. Each name has to say which workload it belongs to. */
export const tallyOf = (loads: Iterable<Load>): Tally =>
  Object.fromEntries([...loads].flatMap((load) => Object.entries(load.tally?.() ?? {})))

/** What went on while the workload ran on real processes; empty in the simulator. Times are ms since the workloads began. */
export interface RunEvents {
  readonly faults: readonly FaultRecord[]
  readonly leaders: readonly LeadersSample[]
}

/** Returns the finding for `lacks`, unless the run has shown what it had to. */
export const requireCoverage = (isShown: boolean, by: string, message: string): Finding[] =>
  isShown ? [] : [{ by, message, operations: [] }]

/** Returns the history, followed by the evictions of its keys. */
export function withEvictions(
  history: readonly Operation[],
  { evictions = [] }: Pick<WorkloadContext, 'evictions'>,
): Operation[] {
  const keys = new Set(history.map(({ key }) => key))
  return [...history, ...evictions.filter(({ key }) => keys.has(key))]
}
