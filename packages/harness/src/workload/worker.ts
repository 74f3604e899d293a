// One client of a workload, as its steps see it.
import type { SeededRandom } from '../simulation/seeded-random.ts'
import type { Operation, Seen } from './history.ts'
import { type Chance, type PlannedOperation, Planner, type WorkloadShape } from './plan.ts'

/** How an operation ended, as its client reported it. */
export type Outcome = Pick<
  Operation,
  'type' | 'applied' | 'seen' | 'position' | 'expiresAt' | 'age' | 'shard' | 'error'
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
  sleep(delayMs: number): Promise<void>
}

/** What is left out is null: `{ f: 'get', key: 'a' }`. */
export type ShortPlan = Pick<PlannedOperation, 'f' | 'key'> & Partial<PlannedOperation>

export interface Worker {
  /** Unique in the run. */
  readonly name: string
  /** A client of Quorate also has its own interface: see `cacheOf`. */
  readonly client: WorkloadClient
  /** A sleep on this clock never ends if the client crashes meanwhile. */
  readonly clock: WorkerClock
  readonly random: SeededRandom
  /** Runs an operation and records it. Never rejects: its `type` tells how it ended. */
  readonly run: (operation: ShortPlan) => Promise<Operation>
  /** Records an operation that did not go through `run`. */
  readonly record: (operation: Operation) => void
  /** Lets the client crash after this time, and another one take its place. Only the simulator can: elsewhere nothing happens. */
  readonly crashAfter: (delayMs: number) => void
}

/** What a client does again and again. If the client crashes, its step never goes on. */
export type Step = (worker: Worker) => Promise<unknown>

export interface WorkerOptions {
  readonly process: string
  readonly client: WorkloadClient
  readonly clock: WorkerClock
  readonly chance: Chance
  readonly shape: WorkloadShape
  readonly stopped: () => boolean
  readonly record: (operation: Operation) => void
  /** Called when an operation begins; the function that it returns is called when the operation ends. Measures stalls. */
  readonly begin?: (key: string) => (succeeded: boolean) => void
}

/** Runs until `stopped`; resolves when its last operation has ended. */
export async function runWorker(options: WorkerOptions): Promise<void> {
  const planner = new Planner(options.process, options.shape, options.chance)
  while (!options.stopped()) {
    const operation = await runOperation(options, planner.next())
    if (operation.seen !== null) planner.saw(operation.key, operation.seen)
    await options.clock.sleep(-Math.log(1 - options.chance.next()) * options.shape.thinkMsMean)
  }
}

/** Runs one operation and records it. */
export async function runOperation(
  options: Omit<WorkerOptions, 'shape' | 'chance' | 'stopped'>,
  planned: PlannedOperation,
): Promise<Operation> {
  const { process, client, clock, record, begin } = options
  const callMs = clock.nowMs()
  const end = begin?.(planned.key)
  const outcome = await client.execute(planned)
  end?.(outcome.type === 'ok')
  const returnMs = outcome.type === 'info' ? null : clock.nowMs()
  const operation = { process, ...planned, ...outcome, callMs, returnMs }
  record(operation)
  return operation
}

/**
 * Reads every key after all other operations, linearizably and as part of the history. Tries each key until it answers,
 * `attempts` times at most.
 */
export async function readAllKeys(
  options: Omit<WorkerOptions, 'shape' | 'chance' | 'stopped'>,
  keys: readonly string[],
  attempts: number,
): Promise<Map<string, Seen>> {
  const seen = new Map<string, Seen>()
  for (const key of keys)
    for (let attempt = 0; attempt < attempts && !seen.has(key); attempt++) {
      const read = await runOperation(options, { f: 'get', key, argument: null, expectedVersion: null })
      if (read.type === 'ok' && read.seen !== null) seen.set(key, read.seen)
    }
  return seen
}
