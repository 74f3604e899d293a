// Tracks the clients that have a near cache, across all workloads of a run.
//
// These clients make three in four of their reads by lease, and also read a few keys in bursts. They read a key again right after another
// client has seen it change, and in the moment in which they continue after a pause.
//
// A read from memory must be linearizable like any lease read, and must see a transaction whole. It is exempt only from the order of a
// shard's version counter, which users are not promised. An eviction counts from the first answer that shows it.
import type { ConnectOptions } from '@quorate/client'
import type { ClientHost } from '../lab/client-host.ts'
import type { Bursts } from './bursts.ts'
import type { Operation } from '../history/history.ts'
import type { WorkerClock } from './worker.ts'

/** Near cache sizes. `ample` fits every key of a workload. `scarce` makes the client evict entries that the leader still tracks. */
const CACHE_BYTES = { ample: 16_777_216, scarce: 4_096 }
const SMALL_CACHE_PROBABILITY = 0.2

export class NearCacheHosts {
  /** The hosts of the running clients. Faults choose their targets from this set. */
  readonly hosts: Set<ClientHost> = new Set()
  /** Mean pause between two reads of a key in a burst, in ms. It must be short enough for several reads between two writes. */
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

  /** Called for every completed operation. */
  ended(operation: Operation): void {
    for (const bursts of this.#bursts.values()) bursts.ended(operation)
  }
}

/** Returns the options of a client on a host, with or without a near cache. */
export function optionsOn({ runtime }: ClientHost, isNear: boolean, lazy = false): ConnectOptions {
  if (!isNear) return { runtime, lazy }
  const nearCacheBytes = CACHE_BYTES[runtime.random.next() < SMALL_CACHE_PROBABILITY ? 'scarce' : 'ample']
  return { runtime, lazy, nearCacheBytes, consistency: 'lease' }
}

/**
 * Returns the workload's clock for a client on a host. History timestamps use the true time. Sleeps use the host's timers, and do not end
 * while the client is paused.
 */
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
