// The promise of `retryInvalidations` under outages at random moments (docs/correctness.md, rule 34).
import { createSeededRandom } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { type Cache, connect } from '../../src/index.ts'
import { createFakeCluster, must, type ScriptedResponse } from '../support/fake-cluster.ts'
import { ending, refused } from '../support/scripted.ts'

const TAGS = ['user:1', 'user:2', 'news']
const WRITE_FAULTS: readonly ScriptedResponse[] = [refused('DISK_FULL'), refused('NO_LEADER'), 'apply']

/** The count of a row that a read must show: `any` for a fresh read, and `hard` for a read that accepts a stale value. */
interface Floor {
  any: number
  hard: number
}

/** Each tag stands for a database row whose value is a counter. Returns the reads that saw less than their client had invalidated. */
async function simulate(seed: number): Promise<{ old: string[]; hits: number; failures: number }> {
  const cluster = await createFakeCluster()
  const { time, runtime, addresses } = cluster
  const random = createSeededRandom(seed)
  const pick = <T>(items: readonly T[]): T => must(items[Math.floor(random.next() * items.length)])
  const pause = (maxMs: number) =>
    new Promise<void>((resolve) => void time.timers.after(random.next() * maxMs, resolve))
  const rows = TAGS.map((tag) => ({ tag, count: 0, floors: new Map<Cache, Floor>() }))
  type Row = (typeof rows)[number]
  const result = { old: [] as string[], hits: 0, failures: 0 }

  const query = async ({ count }: Row) => pause(30).then(() => count)
  const lenient = (cache: Cache, row: Row) =>
    cache.getOrSet(`row ${row.tag}`, () => query(row), {
      tags: [row.tag],
      ttl: '1h',
      staleWhileRevalidate: '1h',
    })
  const keyOf = ({ tag }: Row) => `${pick(['row', 'page'])} ${tag}`
  const reads: Record<string, (cache: Cache, row: Row) => Promise<number | undefined>> = {
    lenient,
    known: (cache, row) => cache.getOrSet(`row ${row.tag}`, () => query(row), { tags: [row.tag] }),
    nested: (cache, row) =>
      cache.getOrSet(`page ${row.tag}`, async ({ tag }) => lenient(cache, row).finally(() => tag(row.tag))),
    get: (cache, row) => cache.get(keyOf(row), { consistency: pick(['linearizable', 'lease', 'stale']) }),
    named: (cache, row) => cache.keyspace<number>('row ', { tagScope: '' }).get(row.tag, { tags: [row.tag] }),
    many: async (cache, row) => [...(await cache.getMany<number>([keyOf(row)])).values()][0],
    scan: async (cache, row) => (await cache.scan<number>(keyOf(row)).next()).value?.value,
    set: async (cache, row) => {
      const since = await cache.moment()
      await cache.set(`row ${row.tag}`, await query(row), { tags: [row.tag], since })
      return cache.get(`row ${row.tag}`)
    },
  }
  const read = async (cache: Cache, row: Row, floor: Floor | undefined, name: string) => {
    const min = (name === 'lenient' ? floor?.hard : floor?.any) ?? 0
    const count = await must(reads[name])(cache, row)
    if (count !== undefined && count < min) result.old.push(`${name} of ${row.tag}: ${count} < ${min}`)
    if (count !== undefined && name === 'get') result.hits += 1
  }
  const change = async (cache: Cache, row: Row) => {
    const count = (row.count += 1)
    const stale = random.next() < 0.4
    await cache.invalidate(row.tag, { stale }).catch(() => (result.failures += 1))
    const { any, hard } = row.floors.get(cache) ?? { any: 0, hard: 0 }
    row.floors.set(cache, { any: Math.max(any, count), hard: stale ? hard : Math.max(hard, count) })
  }

  const open = () => connect(addresses, { runtime, timeout: 150, retryInvalidations: true })
  const [reader, ...writers] = await time.until(Promise.all([open(), open(), open()]))
  let isWorking = true
  const outages = async () => {
    for (;;) {
      cluster.script = () => 'serve'
      if (!isWorking) return
      await pause(500)
      const [fault, hitsReads] = [pick(WRITE_FAULTS), random.next() < 0.2]
      cluster.script = ({ type }) => (type === 'write' ? fault : hitsReads ? 'silent' : 'serve')
      await pause(400)
    }
  }
  const workers = [reader, ...writers, ...writers].map(async (cache) => {
    for (let step = 0; step < 60; step += 1) {
      const row = pick(rows)
      if (cache !== reader && random.next() < 0.2) await change(cache, row)
      else await ending(read(cache, row, row.floors.get(cache), pick(Object.keys(reads))))
      await pause(40)
    }
  })
  await time.until(Promise.all([outages(), Promise.all(workers).then(() => (isWorking = false))]))

  await time.until(Promise.all(writers.map((cache) => cache.close({ timeout: '1m' }))))
  for (const row of rows) {
    const floor = { any: row.count, hard: Math.max(0, ...[...row.floors.values()].map(({ hard }) => hard)) }
    for (const name of Object.keys(reads)) await time.until(read(reader, row, floor, name))
  }
  return result
}

test.each([1, 2, 3])(
  'with seed %i, a client reads nothing older than its failed invalidations, and after the outages no client does',
  async (seed) => {
    const { old, hits, failures } = await simulate(seed)
    expect(old).toEqual([])
    expect(hits).toBeGreaterThan(0)
    expect(failures).toBeGreaterThan(0)
  },
  60_000,
)
