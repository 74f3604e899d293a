// The clients of a run that have a near cache, of all its workloads.
import type { ConnectOptions } from '@quorate/client'
import type { ClientHost } from '../lab/client-host.ts'
import type { Bursts } from './bursts.ts'
import type { Operation } from './history.ts'
import type { WorkerClock } from './worker.ts'

/** Room for every key of a workload, or for so few that the client drops copies which the leader still knows of. */
const CACHE_BYTES = { ample: 16_777_216, scarce: 4_096 }
const SMALL_CACHE_PROBABILITY = 0.2

export class NearCacheHosts {
  /** The hosts of the clients that are at work. Faults choose among them. */
  readonly hosts: Set<ClientHost> = new Set()
  /** Mean pause between two reads of a key in a burst, ms. A key has to be read several times between two writes. */
  readonly gapMs: number
  readonly #bursts = new Map<ClientHost, Bursts>()

  constructor(gapMs: number) {
    this.gapMs = gapMs
  }

  add(host: ClientHost, bursts: Bursts | null): void {
    this.hosts.add(host)
    if (bursts === null) return
    this.#bursts.set(host, bursts)
    host.resumed = () => bursts.readWatched()
  }

  remove(host: ClientHost): void {
    this.hosts.delete(host)
    this.#bursts.delete(host)
  }

  /** Hears of every operation that has ended. */
  ended(operation: Operation): void {
    for (const bursts of this.#bursts.values()) bursts.ended(operation)
  }
}

/** Returns the options of a client on a host, with or without a near cache. */
export function optionsOn({ runtime }: ClientHost, isNear: boolean): ConnectOptions {
  if (!isNear) return { runtime }
  const nearCacheBytes = CACHE_BYTES[runtime.random.next() < SMALL_CACHE_PROBABILITY ? 'scarce' : 'ample']
  return { runtime, nearCacheBytes, consistency: 'lease' }
}

/** Returns the workload's clock on a host. The history uses true time, while sleeps use the host's timers and stall with its process. */
export function clockOn(host: ClientHost, trueClock: WorkerClock): WorkerClock {
  const { clock, timers } = host.runtime
  return {
    nowMs: () => trueClock.nowMs(),
    ownMs: () => clock.monotonicMs(),
    // A real timer takes at least 1 ms.
    sleep: (delayMs) =>
      delayMs < 1
        ? trueClock.sleep(delayMs).then(() => host.running())
        : new Promise((resolve) => void timers.after(delayMs, resolve)),
  }
}
