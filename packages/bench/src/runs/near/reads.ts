// Measures sequential reads of cached keys in one process, and compares them with an async wrapper around lru-cache and with ioredis.
import { Redis } from 'ioredis'
import { LRUCache } from 'lru-cache'
import { percentile, startRedisServer } from '@quorate/harness'
import { leaseClient } from './clients.ts'
import { atLeast, type Stat, reportOnly, advisory } from '../stat.ts'
import { countOf, type RunOptions, type NearBenchClusters } from './clusters.ts'

const KEYS = Array.from({ length: 1000 }, (_, index) => `key:${index}`)
const TEXT = 'x'.repeat(100)
const OBJECT = { id: 7, name: 'Ada Lovelace', isAdmin: false, roles: ['reader', 'author'] }
/** Latency is measured in separate passes from throughput, because reading the clock twice costs a large fraction of a cached read. */
const TIMED_PASSES = 5
const READS_PER_SECOND_MIN = 1_000_000
const LRU_RATIO_MIN = 0.3

type Read = (key: string) => Promise<unknown>

interface Round {
  readonly reads: number
  readonly perSecond: number
  readonly medianUs: number
}

const contender = (name: string, read: Read) => ({ name, read, rounds: [] as Round[] })

export async function measureReads(
  clusters: NearBenchClusters,
  { rounds, seconds }: RunOptions,
): Promise<Stat[]> {
  const cluster = await clusters.cluster(true)
  const cache = await leaseClient(cluster.endpoints, true)
  const [strings, objects, frozen] = [
    cache.keyspace('text:'),
    cache.keyspace('object:'),
    cache.keyspace('frozen:', { frozen: true }),
  ]
  for (const space of [strings, objects, frozen])
    await space.setMany(KEYS.map((key) => [key, space === strings ? TEXT : OBJECT] as const))
  const server = await startRedisServer()
  const redis = new Redis(server.port, '127.0.0.1')
  await redis.mset(Object.fromEntries(KEYS.map((key) => [key, TEXT])))
  const lru = new LRUCache<string, string>({ max: KEYS.length })
  for (const key of KEYS) lru.set(key, TEXT)

  const local = contender('async function over lru-cache', async (key) => lru.get(key))
  const others = [local, contender('ioredis', (key) => redis.get(key))]
  const ours = [
    contender('string of 100 bytes', (key) => strings.get(key)),
    contender('small object', (key) => objects.get(key)),
    contender('frozen object', (key) => frozen.get(key)),
  ]
  for (const { read } of [...ours, ...others])
    for (const key of KEYS) if ((await read(key)) == null) throw new Error(`${key} is missing`)
  // Warm up the JIT compiler with a round whose results are discarded.
  for (const { read } of [...ours, ...others]) await measureRound(read, seconds / 2)
  const readsAtNodes = () => countOf(cluster, ({ clients }) => clients.reads)
  const before = await readsAtNodes()
  for (let round = 0; round < rounds; round += 1)
    for (const one of [...ours, ...others]) one.rounds.push(await measureRound(one.read, seconds))
  const atNodes = (await readsAtNodes()) - before
  redis.disconnect()
  await Promise.all([cache.close(), server.stop()])

  const reads = ours.flatMap((one) => one.rounds).reduce((sum, round) => sum + round.reads, 0)
  return [
    ...ours.flatMap(({ name, rounds: all }) => [
      advisory(atLeast(`${name}: reads`, median(all, 'perSecond'), READS_PER_SECOND_MIN, '/s')),
      advisory(
        atLeast(
          `${name}: rate relative to lru-cache`,
          median(all, 'perSecond') / median(local.rounds, 'perSecond'),
          LRU_RATIO_MIN,
          '',
        ),
      ),
      reportOnly(`${name}: p50`, median(all, 'medianUs'), 'µs'),
    ]),
    ...others.flatMap(({ name, rounds: all }) => [
      reportOnly(`${name}: reads`, median(all, 'perSecond'), '/s'),
      reportOnly(`${name}: p50`, median(all, 'medianUs'), 'µs'),
    ]),
    atLeast('reads that came from memory', 100 * (1 - atNodes / reads), 99, '%'),
  ]
}

const median = (rounds: readonly Round[], name: keyof Round): number =>
  percentile(
    rounds.map((round) => round[name]),
    0.5,
  )

async function measureRound(read: Read, seconds: number): Promise<Round> {
  const startMs = performance.now()
  let reads = 0
  do {
    for (const key of KEYS) await read(key)
    reads += KEYS.length
  } while (performance.now() - startMs < seconds * 1000)
  const perSecond = reads / ((performance.now() - startMs) / 1000)
  const durations: number[] = []
  for (let pass = 0; pass < TIMED_PASSES; pass += 1)
    for (const key of KEYS) {
      const atMs = performance.now()
      await read(key)
      durations.push(performance.now() - atMs)
    }
  return { reads: reads + durations.length, perSecond, medianUs: 1000 * percentile(durations, 0.5) }
}
