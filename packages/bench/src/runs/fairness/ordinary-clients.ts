// The ten ordinary clients of the fairness benchmark (`run shares`). They read and write at a steady rate.
import { setTimeout as sleep } from 'node:timers/promises'
import { percentile } from '@quorate/harness'
import { timed } from '../near/clients.ts'
import type { KeyValueClient } from './connections.ts'

export const ORDINARY_CLIENTS = 10
const VALUE = 'x'.repeat(100)

export interface LatencyStats {
  readonly p50Ms: number
  readonly p99Ms: number
  /** Successful operations per second, measured up to the last answer. */
  readonly rate: number
  readonly failures: number
}

export interface SteadyLoad {
  readonly keys: readonly string[]
  /** The total number of operations per second across all clients. */
  readonly rate: number
  readonly seconds: number
}

/**
 * Alternates reads and writes in an open loop: each operation starts on schedule even if earlier operations are pending, so that a stall
 * shows in the latency of every operation that it delays.
 */
export async function runSteadyLoad(
  clients: readonly KeyValueClient[],
  load: SteadyLoad,
): Promise<LatencyStats> {
  const { keys, rate, seconds } = load
  const startMs = performance.now()
  const operations: Promise<number>[] = []
  for (let round = 0; operations.length < rate * seconds; round += 1)
    for (const [at, client] of clients.entries()) {
      const key = keys[operations.length % keys.length] ?? ''
      const operation = () => ((round + at) % 2 === 0 ? client.get(key) : client.set(key, VALUE))
      operations.push(timed(operation).catch(() => Infinity))
      const earlyMs = startMs + (1_000 * operations.length) / rate - performance.now()
      if (earlyMs > 0) await sleep(earlyMs)
    }
  const durations = await Promise.all(operations)
  return {
    p50Ms: percentile(durations, 0.5),
    p99Ms: percentile(durations, 0.99),
    rate: (1_000 * durations.filter(Number.isFinite).length) / (performance.now() - startMs),
    failures: durations.filter((ms) => ms === Infinity).length,
  }
}
