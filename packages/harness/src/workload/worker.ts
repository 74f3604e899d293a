// One client of a workload, as its steps see it.
import type { ClientHost } from '../lab/client-host.ts'
import type { SeededRandom } from '../simulation/seeded-random.ts'
import type { Operation } from './history.ts'
import type { PlannedOperation } from './plan.ts'

/** How an operation ended, as its client reported it. */
export type Outcome = Pick<
  Operation,
  'type' | 'applied' | 'seen' | 'position' | 'expiresAt' | 'age' | 'isFromMemory' | 'shard' | 'error'
>

/** Returns the outcome of an operation that got no answer. */
export function unanswered(type: 'fail' | 'info', error: string): Outcome {
  return { type, applied: false, seen: null, position: null, shard: null, error }
}

/** The system under test as the workload sees it. Never rejects: a failure is an outcome. */
export interface WorkloadClient {
  execute(operation: PlannedOperation): Promise<Outcome>
  close(): Promise<void>
}

/** Time and waiting, virtual or real. */
export interface WorkerClock {
  nowMs(): number
  /** The monotonic clock of the client, where faults can make it differ from `nowMs`. */
  readonly ownMs?: () => number
  sleep(delayMs: number): Promise<void>
}

/** Returns the time by which a client measures its own deadlines. */
export const ownMs = (clock: WorkerClock): number => clock.ownMs?.() ?? clock.nowMs()

/** What is left out is null: `{ f: 'get', key: 'a' }`. */
export type OperationSpec = Pick<PlannedOperation, 'f' | 'key'> & Partial<PlannedOperation>

export interface Worker {
  /** Unique in the run. */
  readonly name: string
  /** A client of Quorate also has its own interface: see `cacheOf`. */
  readonly client: WorkloadClient
  /** The client has a near cache, and reads by lease unless a call says otherwise. */
  readonly isNear: boolean
  /** Null unless the client has a near cache, or the workload has requested hosts. */
  readonly host: ClientHost | null
  /** A sleep on this clock never ends if the client crashes meanwhile. */
  readonly clock: WorkerClock
  readonly random: SeededRandom
  /** Runs an operation and records it. Never rejects: its `type` tells how it ended. */
  readonly run: (operation: OperationSpec) => Promise<Operation>
  /** Records an operation that did not go through `run`. */
  readonly record: (operation: Operation) => void
  /** Lets the client crash after this time, and another one take its place. Only the simulator can: elsewhere nothing happens. */
  readonly crashAfter: (delayMs: number) => void
}

/** What a client does again and again. If the client crashes, its step never goes on. */
export type Step = (worker: Worker) => Promise<unknown>
