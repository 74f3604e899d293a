// The context of workloads on real processes. Their clients all run in the process of the harness.
import type { Random } from '@quorate/runtime'
import type { Machine } from '../lab/machine.ts'
import { CHANCE_MAX, SeededRandom } from '../simulation/seeded-random.ts'
import type { Store } from '../store/store.ts'
import { ClientGroup, type ClientWorld } from './clients.ts'
import type { Operation } from './history.ts'
import { realClock } from './real-clock.ts'
import type { WorkerClock, WorkloadClient } from './worker.ts'
import type { WorkloadContext } from './workload.ts'

export interface ContextParts {
  readonly store: Pick<Store, 'leaders'>
  readonly machines: readonly Machine[]
  readonly clients: number
  readonly random: Random
  /** Default: real time. */
  readonly clock?: WorkerClock
  readonly connect: () => Promise<WorkloadClient>
  /** Takes note of an operation that has ended, for the history, the rates and the page. */
  readonly record: (operation: Operation) => void
}

export interface OpenContext {
  readonly context: WorkloadContext
  /** Throws what a step of a workload has thrown: then its client does nothing any more. */
  readonly check: () => void
}

export function openContext({
  store,
  machines,
  clients,
  random,
  clock = realClock,
  connect,
  record,
}: ContextParts): OpenContext {
  const seed = Math.floor(random.next() * CHANCE_MAX)
  const errors: unknown[] = []
  const world: ClientWorld = {
    spawn: (name) => {
      const own = new SeededRandom(seed, name)
      const think = (meanMs: number): Promise<void> => clock.sleep(own.exponential(meanMs))
      return { name, host: null, clock, random: own, connect, think }
    },
    record: (operation) => {
      // One page of a scan stands for many reads, which would distort rates and latencies.
      if (operation.inPage !== true) record(operation)
    },
    failed: (error) => void errors.push(error),
  }
  const context: WorkloadContext = {
    clients,
    clock,
    random: new SeededRandom(seed, 'workloads'),
    slowdown: 1,
    keepsTime: true,
    repeat: (name, step, options) =>
      new ClientGroup(world, name, step, { count: clients, ...options }).start(),
    connect,
    leaders: store.leaders?.bind(store, machines),
  }
  const check = (): void => {
    if (errors.length > 0) throw errors[0]
  }
  return { context, check }
}
