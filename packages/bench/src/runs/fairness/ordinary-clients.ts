// The ten ordinary clients of the fairness benchmark (`run shares`). They read and write at a steady rate.
import assert from 'node:assert/strict'
import { percentile } from '@quorate/harness'
import { timeAtRate } from '../../load/open-loop.ts'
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

/** Each client alternates reads and writes. A failed operation counts as infinitely slow. */
export async function runSteadyLoad(
  clients: readonly KeyValueClient[],
  { keys, rate, seconds }: SteadyLoad,
): Promise<LatencyStats> {
  const startMs = performance.now()
  const { latenciesMs, errors } = await timeAtRate(rate, seconds, (index) => {
    const [round, at] = [Math.floor(index / clients.length), index % clients.length]
    const client = clients[at] ?? assert.fail('there is no client')
    const key = keys[index % keys.length] ?? ''
    return (round + at) % 2 === 0 ? client.get(key) : client.set(key, VALUE)
  })
  const durations = [...latenciesMs, ...errors.map(() => Infinity)]
  return {
    p50Ms: percentile(durations, 0.5),
    p99Ms: percentile(durations, 0.99),
    rate: (1_000 * latenciesMs.length) / (performance.now() - startMs),
    failures: errors.length,
  }
}
