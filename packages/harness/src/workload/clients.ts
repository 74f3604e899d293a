// Clients of a workload, each of which repeats one step until the workload ends.
import type { Random } from '@quorate/runtime'
import { realClock } from './real-clock.ts'
import type { Operation } from './history.ts'
import type { PlannedOperation } from './plan.ts'
import { runOperation, type WorkloadClient } from './worker.ts'

const THINK_MS = 10

/** What is left out is null: `{ f: 'get', key: 'a' }`. */
export type ShortPlan = Pick<PlannedOperation, 'f' | 'key'> & Partial<PlannedOperation>

/** One client, as its step sees it. */
export interface Worker {
  /** Unique in the run. */
  readonly name: string
  readonly client: WorkloadClient
  readonly random: Random
  /** Runs an operation and records it. Never rejects: its `type` tells how it ended. */
  readonly run: (operation: ShortPlan) => Promise<Operation>
}

export type Step = (worker: Worker) => Promise<unknown>

export interface ClientsOptions {
  /** Default: as many as the run asks for. */
  readonly count?: number
  /** Mean pause between two steps, ms. Default 10. */
  readonly thinkMs?: number
  /** Stands between the steps and each client that is connected. Default: nothing does. */
  readonly wrap?: (client: WorkloadClient) => WorkloadClient
}

export interface Clients {
  /** What `run` has recorded, in the order in which it ended. */
  readonly history: readonly Operation[]
  /** Lets each client end its step, and closes it. Rejects if a step did. */
  stop(): Promise<void>
}

export interface ClientParts {
  readonly clients: number
  readonly random: Random
  readonly connect: () => Promise<WorkloadClient>
  readonly record: (operation: Operation) => void
  /** Is told at once what a step rejected with. Its client has ended then. */
  readonly failed: (error: unknown) => void
}

export async function startClients(
  parts: ClientParts,
  name: string,
  step: Step,
  { count = parts.clients, thinkMs = THINK_MS, wrap = (client) => client }: ClientsOptions = {},
): Promise<Clients> {
  const { random, failed } = parts
  const history: Operation[] = []
  const record = (operation: Operation): void => {
    history.push(operation)
    parts.record(operation)
  }
  const connected = await Promise.all(Array.from({ length: count }, async () => wrap(await parts.connect())))
  let stopped = false
  const isStopped = (): boolean => stopped
  const repeat = async (worker: Worker): Promise<void> => {
    while (!isStopped()) {
      await step(worker)
      await realClock.sleep(-Math.log(1 - random.next()) * thinkMs)
    }
  }
  const working = connected.map((client, at) => {
    const process = `${name}-${at + 1}`
    const run: Worker['run'] = (operation) =>
      runOperation(
        { process, client, clock: realClock, record },
        { argument: null, expectedVersion: null, ...operation },
      )
    return repeat({ name: process, client, random, run })
  })
  for (const ended of working) void ended.catch(failed)
  return {
    history,
    stop: async () => {
      stopped = true
      await Promise.all(working)
      await Promise.all(connected.map((client) => client.close()))
    },
  }
}
