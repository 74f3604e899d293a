// A workload: what clients do with a store, and how their answers are judged.
import type { Random } from '@quorate/runtime'
import type { Violation } from '../check/violation.ts'
import type { Machine } from '../lab/machine.ts'
import type { Feature, Store } from '../store/store.ts'
import type { FaultRecord, Finding, LeadingRecord } from '../trial/result.ts'
import type { Operation } from './history.ts'
import type { WorkloadClient } from './worker.ts'
import type { Clients, ClientsOptions, Step } from './clients.ts'

/** What a workload works with. */
export interface WorkloadContext {
  readonly store: Store
  readonly machines: readonly Machine[]
  readonly clients: number
  readonly random: Random
  /** Connects one more client. That of Quorate also has `cache`, its own interface. */
  connect(): Promise<WorkloadClient>
  /** Takes note of an operation that has ended, for the history, the rates and the page. */
  record(operation: Operation): void
  /** Connects clients, and lets each of them repeat `step` until they are stopped. `name` begins their names. */
  repeat(name: string, step: Step, options?: ClientsOptions): Promise<Clients>
}

/** What went on while the workload ran. Times are ms since the workloads began. */
export interface Surroundings {
  readonly faults: readonly FaultRecord[]
  readonly leaders: readonly LeadingRecord[]
}

export interface Load {
  /** Ends the operations under way, and closes the clients. */
  stop(): Promise<void>
  /** Reads what is left in the store, after all faults are healed, and judges everything that was seen. */
  judge(): Promise<readonly Violation[]>
  /** Returns what the run had to show besides, and did not: then it proves nothing. Called after `judge`. Default: nothing. */
  lacks?(during: Surroundings): readonly Finding[]
}

export interface Workload {
  readonly name: string
  readonly about: string
  /** Default: get, set and del are enough. */
  readonly needs?: readonly Feature[]
  /** It asks for so much that operations run into their deadline, also without a fault. */
  readonly overloads?: true
  start(context: WorkloadContext): Promise<Load>
}
