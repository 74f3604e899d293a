// The clients of Quorate or Redis, in a child process. Their load goes on between commands.
import assert from 'node:assert/strict'
import { type CacheClient, quorateClient, redisClient, writeAll, writerOf } from '../../load/cache-client.ts'
import { eachOnce } from '../../load/keys.ts'
import { PacedLoad } from '../../load/paced-load.ts'
import type { Operation } from '../../load/tally.ts'
import type { OperationCounts } from '../machines/steady-clients.ts'
import { CLIENTS, IN_FLIGHT_MAX, PRELOADED_TTL_SECONDS, requestsOf, type Workload } from './workloads.ts'

type Destination =
  | { readonly module: string; readonly endpoints: readonly string[] }
  | { readonly redis: string }

/** `reset` begins to count anew. `stop` waits for the calls in flight. */
export type Step = 'count' | 'reset' | 'stop'

export type ClientsCommand =
  | {
      readonly do: 'start'
      readonly destination: Destination
      readonly workload: Workload
      readonly seed: number
    }
  | { readonly do: Step }

/** The calls that have ended since `start` or `reset`. `failed` does not include `dropped`. */
export interface Report extends OperationCounts {
  readonly dropped: number
  /** The latencies count from the time when a call was due, and include failed calls. */
  readonly p50Ms: number
  readonly p99Ms: number
  readonly maxMs: number
}

export class ProductionClients {
  #clients: readonly CacheClient[] | undefined
  #load: PacedLoad | undefined

  async execute(command: ClientsCommand): Promise<Report> {
    if (command.do === 'start') {
      this.#clients ??= await Promise.all(
        Array.from({ length: CLIENTS }, () => connectTo(command.destination)),
      )
      this.#load = await startLoad(this.#clients, command.workload, command.seed)
    }
    assert(this.#load !== undefined, 'no load has started')
    if (command.do === 'reset') this.#load.takeTally()
    if (command.do === 'stop') await this.#load.stop()
    const { tally } = this.#load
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
}

const connectTo = (destination: Destination): Promise<CacheClient> =>
  'redis' in destination
    ? redisClient(destination.redis)
    : quorateClient(destination.module, destination.endpoints)

async function startLoad(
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
