// The context of workloads on real processes. Their clients all run in the process of the harness.
import type { ConnectOptions } from '@quorate/client'
import { createRealRuntime, type Random } from '@quorate/runtime'
import { createWebSocketNetwork } from '@quorate/transport'
import { ClientHost, type HostRuntime } from '../lab/client-host.ts'
import type { Machine } from '../lab/machine.ts'
import { SEED_MAX, SeededRandom } from '../seeded-random.ts'
import type { Store } from '../store/store.ts'
import { ClientGroup, type ClientWorld } from './clients.ts'
import type { Operation } from '../history/history.ts'
import { clockOn, type NearCacheHosts, optionsOn } from './near-clients.ts'
import { realClock } from './real-clock.ts'
import { defaultTenant } from './tenant.ts'
import type { WorkerClock } from './worker.ts'
import type { WorkloadClient } from '../store/client.ts'
import type { RunContext } from './workload.ts'

export interface ContextDeps {
  readonly store: Pick<Store, 'leaders' | 'plainPorts'>
  readonly machines: readonly Machine[]
  readonly clients: number
  readonly random: Random
  /** Default: real time. */
  readonly clock?: WorkerClock
  /** Creates the runtime that a `ClientHost` wraps. Default: the real runtime. */
  readonly runtime?: () => HostRuntime
  /** `options` is passed only for clients that run on a `ClientHost`. */
  readonly connect: (options?: ConnectOptions) => Promise<WorkloadClient>
  /** Missing in a run without near caches. */
  readonly near?: NearCacheHosts | undefined
  /** Records a completed operation, for the history, the rates and the report page. */
  readonly record: (operation: Operation) => void
}

export interface OpenContext {
  readonly context: RunContext
  /** Rethrows the first error thrown by a workload step, since such an error stops the step's client. */
  readonly check: () => void
}

export function openContext({
  store,
  machines,
  clients,
  random,
  clock = realClock,
  runtime = () => createRealRuntime({ network: createWebSocketNetwork({}) }),
  connect,
  record,
  near,
}: ContextDeps): OpenContext {
  const seed = Math.floor(random.next() * SEED_MAX)
  const errors: unknown[] = []
  const world: ClientWorld = {
    near,
    spawn: (name, { isNear, hasHost = false, isLazy }) => {
      const own = new SeededRandom(seed, name)
      const host = isNear || hasHost ? new ClientHost(name, runtime()) : null
      const itsClock = host === null ? clock : clockOn(host, clock)
      return {
        name,
        isNear,
        host,
        clock: itsClock,
        random: own,
        connect: () => connect(host === null ? undefined : optionsOn(host, isNear, isLazy)),
        think: (meanMs) => itsClock.sleep(own.exponential(meanMs)),
      }
    },
    record: (operation) => {
      // Skip scan results: one page is recorded as many reads, which would distort rates and latencies.
      if (operation.inPage !== true) record(operation)
    },
    failed: (error) => void errors.push(error),
  }
  const context: RunContext = {
    clients,
    clock,
    random: new SeededRandom(seed, 'workloads'),
    slowdown: 1,
    keepsTime: true,
    tenant: defaultTenant,
    repeat: (name, step, options) =>
      new ClientGroup(world, name, step, { count: clients, ...options }).start(),
    connect,
    plainPorts: store.plainPorts?.(machines),
    leaders: store.leaders?.bind(store, machines),
  }
  const check = (): void => {
    if (errors.length > 0) throw errors[0]
  }
  return { context, check }
}
