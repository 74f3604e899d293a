// The interface through which a workload's steps use their client.
import type { ClientHost } from '../lab/client-host.ts'
import type { SeededRandom } from '../seeded-random.ts'
import type { Operation } from '../history/history.ts'
import type { PlannedOperation } from '../history/plan.ts'
import type { Tenant } from './tenant.ts'
import type { Outcome, WorkloadClient } from '../store/client.ts'

/** A clock with a sleep function, either simulated or real. */
export interface WorkerClock {
  nowMs(): number
  /** The client's own monotonic clock. Present if faults can make it differ from `nowMs`. */
  readonly ownMs?: () => number
  sleep(delayMs: number): Promise<void>
}

/** Returns the time by which a client measures its own deadlines. */
export const ownMs = (clock: WorkerClock): number => clock.ownMs?.() ?? clock.nowMs()

/** An operation in short form, such as `{ f: 'get', key: 'a' }`. `argument` and `expectedVersion` default to null. */
export type OperationSpec = Pick<PlannedOperation, 'f' | 'key'> & Partial<PlannedOperation>

export interface Worker {
  /** Unique in the run. */
  readonly name: string
  /** For a Quorate client, `cacheOf` gives access to the full API. */
  readonly client: WorkloadClient
  /** True if the client has a near cache. Its reads are then lease reads by default. */
  readonly isNear: boolean
  /** The fraction of its programs that the worker sends as large ones. */
  readonly largeProgramShare: number
  /** Has the database of the worker's programs. */
  readonly tenant: Tenant
  /** The host through which client faults are injected. Null unless the client has a near cache or the workload set `hasHosts`. */
  readonly host: ClientHost | null
  /** A sleep on this clock never ends if the client crashes meanwhile. */
  readonly clock: WorkerClock
  readonly random: SeededRandom
  /** Runs an operation and records it. Never rejects; the result's `type` gives the outcome. `execute` replaces the client's own call. */
  readonly run: (operation: OperationSpec, execute?: () => Promise<Outcome>) => Promise<Operation>
  /** Records an operation that did not go through `run`. */
  readonly record: (operation: Operation) => void
  /** Crashes the client after the delay and starts a replacement. Has no effect outside the simulator. */
  readonly crashAfter: (delayMs: number) => void
}

/** The action that a client repeats in a loop. If the client crashes, the step in progress never resumes. */
export type Step = (worker: Worker) => Promise<unknown>
