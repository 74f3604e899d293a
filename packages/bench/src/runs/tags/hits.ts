// Measures hits with 0, 1 and 5 tags, with and without a near cache. No two entries share a tag, so no reads share a lookup.
//
// 64 concurrent `lease` readers read 128-byte values from three nodes. The figures are medians of three rounds.
import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Cache } from '@quorate/client'
import { median } from '../../measurement.ts'
import { advisory, atLeast, reportOnly, type Stat } from '../stat.ts'

const TAG_COUNTS = [0, 1, 5]
const READERS = 64
const KEYS_PER_READER = 16
const VALUE = 'x'.repeat(128)

interface HitsOptions {
  readonly cache: Cache
  readonly near: Cache
  readonly rounds: number
  readonly seconds: number
}

/** The keys of each concurrent reader. */
type KeyLists = readonly (readonly string[])[]

export async function measureHits({ cache, near, rounds, seconds }: HitsOptions): Promise<Stat[]> {
  const keySets = await Promise.all(TAG_COUNTS.map((tagCount) => writeEntries(cache, tagCount)))
  const measure = async (reader: Cache): Promise<number[]> => {
    const series = keySets.map((keys) => ({ keys, rates: [] as number[] }))
    for (let round = 0; round <= rounds; round += 1)
      for (const { keys, rates } of series) rates.push(await hitsPerSecond(reader, keys, seconds))
    // The first round warms up the near cache and the compiler.
    return series.map(({ rates }) => median(rates.slice(1)))
  }
  const remote = await measure(cache)
  const [plain = 0, one = 0, five = 0] = await measure(near)
  return [
    ...remote.map((rate, at) => reportOnly(`no near cache, tags: ${TAG_COUNTS[at]}`, rate, '/s')),
    reportOnly('near cache, tags: 0', plain, '/s'),
    advisory(atLeast('near cache, tags: 1', one, Math.min(300_000, plain / 4), '/s')),
    reportOnly('near cache, tags: 5', five, '/s'),
  ]
}

function writeEntries(cache: Cache, tagCount: number): Promise<KeyLists> {
  const write = async (reader: number): Promise<string[]> => {
    const keys = Array.from({ length: KEYS_PER_READER }, (_, at) => `hit:${tagCount}:${reader}:${at}`)
    for (const key of keys) {
      const tags = Array.from({ length: tagCount }, (_, at) => `${key}:${at}`)
      await cache.set(key, VALUE, { ttl: '1h', tags: tagCount === 0 ? undefined : tags })
    }
    return keys
  }
  return Promise.all(Array.from({ length: READERS }, (_, reader) => write(reader)))
}

async function hitsPerSecond(cache: Cache, keyLists: KeyLists, seconds: number): Promise<number> {
  const startMs = performance.now()
  let hits = 0
  const read = async (keys: readonly string[]): Promise<void> => {
    do {
      for (const key of keys) assert.equal(await cache.get(key), VALUE)
      hits += keys.length
      // The near cache renews its lease only if the event loop runs.
      await nextTurn()
    } while (performance.now() - startMs < seconds * 1_000)
  }
  await Promise.all(keyLists.map(read))
  return (1_000 * hits) / (performance.now() - startMs)
}
