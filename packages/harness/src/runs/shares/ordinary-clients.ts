// The ten clients of the run `shares` that read and write at a steady rate.
import { setTimeout as sleep } from 'node:timers/promises'
import { percentile } from '../../trial/percentile.ts'
import { timed } from '../near/clients.ts'
import type { KeyValueClient } from './connections.ts'

export const ORDINARY_CLIENTS = 10
const VALUE = 'x'.repeat(100)

export interface LatencyStats {
  readonly p50Ms: number
  readonly p99Ms: number
  /** Operations a second that succeeded, up to the last answer. */
  readonly rate: number
  readonly failures: number
}

export interface SteadyLoad {
  readonly keys: readonly string[]
  /** Operations a second of all clients together. */
  readonly rate: number
  readonly seconds: number
}

/** Reads and writes in turns. An operation begins at its time even if earlier ones have not ended, so that a stall counts for all that it hits. */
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
