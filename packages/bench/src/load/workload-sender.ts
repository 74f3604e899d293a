// Sends a workload to Quorate or Redis, inside the load generator.
import assert from 'node:assert/strict'
import { type CacheClient, writeAll, writerOf } from './cache-client.ts'
import { eachOnce } from './keys.ts'
import type { Report, Step } from './loader.ts'
import { PacedLoad } from './paced-load.ts'
import type { Operation } from './tally.ts'
import { IN_FLIGHT_MAX, PRELOADED_TTL_SECONDS, requestsOf, type Workload } from './workloads.ts'

/** Resolves when the popular keys are written and the load has begun. */
export async function sendWorkload(
  clients: readonly CacheClient[],
  workload: Workload,
  seed: number,
): Promise<PacedLoad> {
  const { valueBytes, ttlSeconds } = workload
  const { preloaded, next, nextGapMs } = requestsOf(workload, seed)
  let calls = 0
  const nextClient = (): CacheClient => clients[calls++ % clients.length] ?? assert.fail('there is no client')
  await writeAll(
    writerOf(nextClient(), valueBytes, () => 1_000 * PRELOADED_TTL_SECONDS),
    eachOnce(preloaded),
    valueBytes,
  )
  const write = writerOf(
    { write: (key, value, ttlMs) => nextClient().write(key, value, ttlMs) },
    valueBytes,
    () => 1_000 * ttlSeconds,
  )
  const operation: Operation = () => {
    const { isWrite, key } = next()
    return isWrite
      ? write(key).then(() => 'write')
      : nextClient()
          .read(key)
          .then((isHit) => (isHit ? 'hit' : 'miss'))
  }
  return new PacedLoad(operation, { nextGapMs, inFlightMax: IN_FLIGHT_MAX, latencyFrom: 'due' })
}

export async function takeStep(load: PacedLoad, step: Step): Promise<Report> {
  if (step === 'reset') load.takeTally()
  if (step === 'stop') await load.stop()
  const { tally } = load
  return {
    atMs: performance.now(),
    completed: tally.succeeded,
    failed: tally.counts.failed - tally.dropped,
    dropped: tally.dropped,
    p50Ms: tally.latencyMs(50),
    p99Ms: tally.latencyMs(99),
    maxMs: tally.latencyMs(100),
  }
}
