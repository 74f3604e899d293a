// The promise of tags under random interleavings, delayed requests and lost state (docs/correctness.md, rule 34).
import { createSeededRandom } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { type Cache, connect } from '../../src/index.ts'
import { createFakeCluster, must } from '../support/fake-cluster.ts'
import { ending, refused } from '../support/scripted.ts'

const TAGS = ['user:1', 'user:2', 'news']

/** Each tag stands for a database row whose value is a counter. Returns the reads that saw less than an invalidated count. */
async function simulate(seed: number): Promise<{ old: string[]; hits: number }> {
  const cluster = await createFakeCluster()
  const { time, runtime, addresses } = cluster
  const random = createSeededRandom(seed)
  const pick = <T>(items: readonly T[]): T => must(items[Math.floor(random.next() * items.length)])
  const pause = (maxMs: number) =>
    new Promise<void>((resolve) => void time.timers.after(random.next() * maxMs, resolve))
  const rows = TAGS.map((tag) => ({ tag, count: 0, invalidated: 0, hardInvalidated: 0 }))
  type Row = (typeof rows)[number]
  const result = { old: [] as string[], hits: 0 }

  const query = async ({ count }: Row) => pause(10).then(() => count)
  const lenient = (cache: Cache, row: Row) =>
    cache.getOrSet(`row ${row.tag}`, () => query(row), {
      tags: [row.tag],
      ttl: '1h',
      staleWhileRevalidate: '1h',
    })
  const inheriting = (cache: Cache, row: Row) =>
    cache.getOrSet(`list ${row.tag}`, async () => {
      const count = (await cache.get<number>(`row ${row.tag}`)) ?? (await lenient(cache, row))
      await lenient(cache, pick(rows))
      return count
    })
  const reads: Record<string, (cache: Cache, row: Row) => Promise<number | undefined>> = {
    lenient,
    known: (cache, row) => cache.getOrSet(`row ${row.tag}`, () => query(row), { tags: [row.tag] }),
    nested: (cache, row) =>
      cache.getOrSet(`page ${row.tag}`, async ({ tag }) => lenient(cache, row).finally(() => tag(row.tag))),
    inheriting,
    site: (cache, row) => cache.getOrSet(`site ${row.tag}`, () => inheriting(cache, row)),
    get: (cache, row) => cache.get(`${pick(['row', 'page', 'list', 'site'])} ${row.tag}`),
    set: async (cache, row) => {
      const since = await cache.moment()
      await cache.set(`row ${row.tag}`, await query(row), { tags: [row.tag], since })
      return cache.get(`row ${row.tag}`)
    },
  }
  const read = async (cache: Cache, row: Row) => {
    const [name, run] = pick(Object.entries(reads))
    const min = name === 'lenient' ? row.hardInvalidated : row.invalidated
    const count = await run(cache, row)
    if (count !== undefined && count < min) result.old.push(`${name} of ${row.tag}: ${count} < ${min}`)
    if (count !== undefined && name === 'get') result.hits += 1
  }
  const change = async (cache: Cache, row: Row) => {
    const count = (row.count += 1)
    const stale = random.next() < 0.4
    await cache.invalidate(row.tag, { stale })
    row.invalidated = Math.max(row.invalidated, count)
    if (!stale) row.hardInvalidated = Math.max(row.hardInvalidated, count)
  }
  const evict = async () => {
    for (const { entries } of cluster.groups.values()) entries.delete(pick(['', ...entries.keys()]))
  }

  cluster.script = () => (random.next() < 0.1 ? refused('OVERLOADED') : 'serve')
  const clients = await time.until(Promise.all([1, 2, 3].map(() => connect(addresses, { runtime }))))
  const workers = [...clients, ...clients].map(async (cache) => {
    for (let step = 0; step < 40; step += 1) {
      await ending(pick([read, read, read, read, read, change, evict])(cache, pick(rows)))
      await pause(5)
    }
  })
  await time.until(Promise.all(workers))
  return result
}

test('no read returns a value that was loaded before a finished invalidation', async () => {
  let hits = 0
  for (let seed = 1; seed <= 8; seed += 1) {
    const result = await simulate(seed)
    expect(result.old, `seed ${seed}`).toEqual([])
    hits += result.hits
  }
  expect(hits).toBeGreaterThan(20)
}, 60_000)
