// Two clients of one cluster, and loaders that take some time.
import { type Client, type Loader, connect } from '../../src/index.ts'
import type { FakeCluster } from './fake-cluster.ts'
import { createScripted } from './scripted.ts'

export async function openTwo() {
  const scripted = await createScripted()
  const { cluster } = scripted
  const run = <T>(promise: Promise<T>) => cluster.time.until(promise)
  return { ...scripted, run, other: await another(cluster) }
}

/** Runs a whole test while the cluster's time advances. */
export async function inVirtualTime(
  body: (clients: Awaited<ReturnType<typeof openTwo>>) => Promise<void>,
): Promise<void> {
  const clients = await openTwo()
  await clients.run(body(clients))
}

function another(cluster: FakeCluster): Promise<Client> {
  return cluster.time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
}

export interface Slow<V> {
  readonly loader: Loader<V>
  calls: number
  signal: AbortSignal | null
}

/** Returns a loader that takes `ms` of the cluster's time. */
export function slow<V>({ time }: FakeCluster, value: V, ms = 100): Slow<V> {
  const state: Slow<V> = {
    calls: 0,
    signal: null,
    loader: ({ signal }) => {
      state.calls += 1
      state.signal = signal
      return new Promise((resolve) => void time.timers.after(ms, () => resolve(value)))
    },
  }
  return state
}

export const sleep = ({ time }: FakeCluster, ms: number): Promise<void> =>
  new Promise((resolve) => void time.timers.after(ms, resolve))

/** Lets each round trip between the clients and the nodes take `ms`. */
export function setRoundTrip({ hub }: FakeCluster, ms: number): void {
  hub.setFault(() => [ms / 2])
}

/** Resolves with the call's value or the code or message of its error, and with how long it took. */
export async function timed(
  cluster: FakeCluster,
  call: () => Promise<unknown>,
): Promise<{ end: unknown; ms: number }> {
  const startMs = cluster.time.nowMs
  const end = await call().catch((error: { code?: string; message: string }) => error.code ?? error.message)
  return { end, ms: cluster.time.nowMs - startMs }
}
