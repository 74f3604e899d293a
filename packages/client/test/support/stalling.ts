// A runtime for a client whose process can be stopped, while the cluster runs on.
import type { Network, Timer } from '@quorate/runtime'
import type { ConnectOptions } from '../../src/index.ts'
import { createFakeCluster, type FakeCluster } from './fake-cluster.ts'

interface Stalling {
  readonly cluster: FakeCluster
  readonly runtime: NonNullable<ConnectOptions['runtime']>
  /** Stops the client's process for `ms`. Afterwards the timers that became due run first, and then what has arrived is read. */
  readonly stall: (ms: number) => Promise<void>
  /** Imitates a computation of `ms` while the cluster's time runs. The client's clock advances at once, and further calls add up. */
  readonly stallFor: (ms: number) => void
}

/** Creates a cluster and a runtime whose arrivals wait for the end of a stall, as in sockets. */
export async function createStalling(latencyMs = 1): Promise<Stalling> {
  const cluster = await createFakeCluster({ shards: 1, latencyMs })
  const { clock, timers, network, random } = cluster.runtime
  let isStalled = false
  let busyUntil = 0
  let due: (() => void)[] = []
  let arrived: (() => void)[] = []
  const later =
    (held: () => (() => void)[]) =>
    (run: () => void): void =>
      isStalled ? void held().push(run) : run()
  const onTime = later(() => due)
  const onArrival = later(() => arrived)
  const dial: Network['dial'] = (address, handlers) =>
    network.dial(address, {
      opened: () => onArrival(() => handlers.opened?.()),
      frame: (bytes) => {
        const copy = bytes.slice()
        onArrival(() => handlers.frame(copy))
      },
      closed: (reason) => onArrival(() => handlers.closed(reason)),
    })
  const runtime = {
    clock: { ...clock, monotonicMs: () => clock.monotonicMs() + Math.max(0, busyUntil - cluster.time.nowMs) },
    random,
    network: { ...network, dial },
    timers: {
      after: (ms: number, run: () => void) => {
        let isCancelled = false
        const timer = timers.after(ms + Math.max(0, busyUntil - cluster.time.nowMs), () =>
          onTime(() => isCancelled || run()),
        )
        return {
          cancel: () => {
            isCancelled = true
            timer.cancel()
          },
        }
      },
      endOfTurn: (run: () => void) => timers.endOfTurn(() => onTime(run)),
    },
  }
  const resume = (): void => {
    isStalled = false
    const [timersDue, readable] = [due, arrived]
    due = []
    arrived = []
    for (const run of timersDue) run()
    for (const run of readable) run()
  }
  const stall = async (ms: number): Promise<void> => {
    isStalled = true
    await cluster.time.run(ms)
    resume()
  }
  let end: Timer | null = null
  const stallFor = (ms: number): void => {
    isStalled = true
    busyUntil = Math.max(busyUntil, cluster.time.nowMs) + ms
    end?.cancel()
    end = timers.after(busyUntil - cluster.time.nowMs, resume)
  }
  return { cluster, runtime, stall, stallFor }
}
