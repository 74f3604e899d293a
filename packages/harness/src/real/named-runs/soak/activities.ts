// The calls that a soak test repeats. Each round uses new keys, tags, locks and channels, so a table that never forgets a name grows.
import { type Cache, connect } from '@quorate/client'
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { RespClient, splitArgs } from '../../../shared/store/resp-client.ts'
import type { JobLoad } from '../queues/job-load.ts'

export interface Activity {
  readonly name: string
  readonly intervalMs: number
  run(round: number): Promise<unknown>
}

export interface Targets {
  readonly cache: Cache
  readonly jobs: JobLoad
  readonly endpoints: readonly string[]
  readonly redisPorts: readonly number[]
}

/** A busy machine shall show as latency, and not as failed calls. */
export const clientOptions = { timeout: 30_000, nearCacheBytes: 1_048_576, bytes: 'buffer' } as const

const BATCH_KEYS = 30
const VALUE_BYTES = 1_024
/** The first kind of entry expires, and the others are evicted, with or without a deadline. */
const LIFETIMES = [{ ttl: '20s' }, { ttl: '24h' }, {}] as const

export function activitiesOf({ cache, jobs, endpoints, redisPorts }: Targets): Activity[] {
  let written = 0
  const write = async (round: number): Promise<void> => {
    const lifetime = LIFETIMES[round % LIFETIMES.length]
    await Promise.all(keysOf(round).map((key) => cache.set(key, randomBytes(VALUE_BYTES), lifetime)))
    written = round
  }
  const read = (round: number): Promise<unknown> => {
    const consistency = round % 2 === 0 ? 'lease' : 'linearizable'
    return Promise.all(keysOf(written - (round % 1_000)).map((key) => cache.get(key, { consistency })))
  }
  return [
    { name: `${BATCH_KEYS} writes`, intervalMs: 100, run: write },
    { name: `${BATCH_KEYS} reads`, intervalMs: 100, run: read },
    { name: 'tags', intervalMs: 250, run: (round) => loadAndInvalidate(cache, round) },
    { name: 'locks', intervalMs: 500, run: (round) => contend(cache, round) },
    { name: 'queue', intervalMs: 500, run: () => addJobs(jobs) },
    { name: 'short clients', intervalMs: 500, run: (round) => connectBriefly(endpoints, round) },
    { name: 'short Redis clients', intervalMs: 200, run: (round) => connectRedisBriefly(redisPorts, round) },
  ]
}

const keysOf = (round: number): string[] =>
  Array.from({ length: BATCH_KEYS }, (_, index) => `entry:${round}:${index}`)

async function loadAndInvalidate(cache: Cache, round: number): Promise<void> {
  const [key, tag] = [`page:${round}`, `row:${round}`]
  assert.equal(await cache.getOrSet(key, () => round, { ttl: '1h', tags: [tag] }), round)
  if (round % 2 === 0) return
  await cache.invalidate(tag)
  assert.equal(await cache.get(key), undefined)
}

async function contend(cache: Cache, round: number): Promise<void> {
  const take = (): Promise<unknown> => cache.lock(`lock:${round}`, ({ token }) => Promise.resolve(token))
  const [first, second] = await Promise.all([take(), take()])
  assert.notEqual(first, second)
}

async function addJobs(jobs: JobLoad): Promise<void> {
  const count = 3
  let attempts = 0
  await jobs.add(count, () => assert(++attempts <= count, 'a job was refused'))
  // The record of finished jobs would look like a leak of the client.
  for (const job of jobs.processed) if (jobs.confirmed.delete(job)) jobs.processed.delete(job)
}

async function connectBriefly(endpoints: readonly string[], round: number): Promise<void> {
  await using cache = await connect([...endpoints], clientOptions)
  const key = `visit:${round}`
  await cache.watch({ key }).ready
  await cache.set(key, round, { ttl: '1m' })
  await cache.get(key, { consistency: 'lease' })
}

/** Closes the connection while the port holds some state for it. */
async function connectRedisBriefly(ports: readonly number[], round: number): Promise<void> {
  const key = `session:${round}`
  const endings = [`SUBSCRIBE ${key}`, `BLPOP list:${round} 0`, `WATCH ${key}`, 'MULTI']
  const commands = ['HELLO 3', `SET ${key} 1 EX 60`, 'CLIENT TRACKING on', `GET ${key}`]
  const client = await RespClient.open(ports[round % ports.length] ?? 0)
  try {
    client.send(...[...commands, endings[round % endings.length] ?? ''].map(splitArgs))
    for (const command of commands) assert.doesNotMatch(await client.next(false, command), /^-/)
  } finally {
    client.close()
  }
}
