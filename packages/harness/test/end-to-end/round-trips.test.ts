// The round trips and syncs for which each call of the client waits, so that none grows unnoticed. A linearizable read takes two round
// trips, one to the leader and one from the leader to a follower. A write also takes one sync.
import type { Cache, GetOrSetOptions, LoadContext } from '@quorate/client'
import { beforeAll, expect, it } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { NearWorld } from '../support/near-world.ts'
import { WaitCounter } from '../support/wait-counter.ts'

type Step = (key: string) => Promise<unknown>
/** `before` are the steps that precede the call and are not counted. */
type Row = readonly [name: string, waits: string, call: Step, ...before: Step[]]

let counter: WaitCounter
let cache: Cache
let near: Cache
let newcomer: Cache

beforeAll(async () => {
  const world = await NearWorld.start({ seed: propertySeed(1) })
  const reader = await world.reader()
  cache = (await world.program()).cache
  near = reader.cache
  // Opens the sessions, and creates the tag scope's `head`.
  for (const client of [cache, near]) await world.wait(client.set('warm', 1, { tags: ['warm'] }))
  await world.remember(reader, 'warm')
  counter = new WaitCounter(world)
})

const ttl = 600_000
const tagsOf = (key: string): string[] => [`user:${key}`]
const tenKeys = (key: string): string[] => Array.from({ length: 10 }, (_, at) => `${key}-${at}`)
const one = (): number => 1

const set: Step = (key) => cache.set(key, 1, { ttl })
const setTagged: Step = (key) => cache.set(key, 1, { ttl, tags: tagsOf(key) })
const invalidate: Step = (key) => cache.invalidate(tagsOf(key))
const load =
  (options: GetOrSetOptions = {}): Step =>
  (key) =>
    cache.getOrSet(key, one, { ttl, ...options })
const loadTagged: Step = (key) => load({ tags: tagsOf(key) })(key)
const loadNeighbour: Step = (key) => load({ tags: tagsOf(key) })(`${key}-neighbour`)
const loadAddingTag: Step = (key) =>
  cache.getOrSet(
    key,
    ({ tag }: LoadContext) => {
      tag(tagsOf(key))
      return 1
    },
    { ttl },
  )
const loadNear: Step = (key) => near.getOrSet(key, one, { ttl })
const loadNearTagged: Step = (key) => near.getOrSet(key, one, { ttl, tags: tagsOf(key) })
const getNear: Step = (key) => near.get(key)
const loadRevalidating = load({ ttl: 1, staleWhileRevalidate: ttl })

async function scan(prefix: string): Promise<void> {
  for await (const { value } of cache.scan(`${prefix}-`)) expect(value).toBe(1)
}

const setMany: Step = (key) => cache.setMany(tenKeys(key).map((name) => [name, 1] as const))

const nativeCalls: readonly Row[] = [
  ['get', '2 + 0', (key) => cache.get(key), set],
  ['get by lease', '1 + 0', (key) => cache.get(key, { consistency: 'lease' }), set],
  ['get of a stale value', '1 + 0', (key) => cache.get(key, { consistency: 'stale' }), set],
  ['get of a tagged entry', '4 + 0', (key) => cache.get(key), setTagged],
  ['get that names the tag', '2 + 0', (key) => cache.get(key, { tags: tagsOf(key) }), setTagged],
  ['get from a near cache', '0 + 0', getNear, set, getNear],
  ['getEntry', '2 + 0', (key) => cache.getEntry(key), set],
  ['has', '2 + 0', (key) => cache.has(key), set],
  ['getMany', '2 + 0', (key) => cache.getMany(tenKeys(key)), setMany],
  ['scan', '2 + 0', scan, setMany],
  ['set', '2 + 1', set],
  ['set with a condition', '2 + 1', (key) => cache.set(key, 1, { ifAbsent: true })],
  ['set with a new tag', '6 + 2', setTagged],
  ['set with a known tag', '4 + 1', setTagged, setTagged],
  ['the first set of a new client', '4 + 2', (key) => newcomer.set(key, 1), (key) => newcomer.get(key)],
  ['setMany', '2 + 1', setMany],
  ['del', '2 + 1', (key) => cache.del(key), set],
  ['delMany', '2 + 1', (key) => cache.delMany(tenKeys(key)), setMany],
  ['clear', '4 + 1', (key) => cache.keyspace(`${key}-`).clear(), setMany],
  ['touch', '2 + 1', (key) => cache.touch(key, ttl), set],
  ['persist', '2 + 1', (key) => cache.persist(key), set],
  ['incr', '2 + 1', (key) => cache.incr(key, 1, { ttl })],
  ['limit', '2 + 1', (key) => cache.limit(key, { max: 5, window: '1m' })],
  ['update', '4 + 1', (key) => cache.update(key, () => 2), set],
  [
    'transact',
    '2 + 1',
    (key) =>
      cache.transact([
        { op: 'set', key, value: 1 },
        { op: 'del', key: `{${key}}other` },
      ]),
  ],
  [
    'transaction',
    '4 + 1',
    (key) =>
      cache.transaction(async (tx) => {
        await Promise.all([tx.get(key), tx.get(`{${key}}other`)])
        tx.set(key, 2)
        tx.set(`{${key}}other`, 2)
      }),
    set,
  ],
  ['transaction that only reads', '2 + 0', (key) => cache.transaction((tx) => tx.get(key)), set],
  ['lock', '2 + 1', (key) => cache.lock(key)],
  ['lock and release', '4 + 2', (key) => cache.lock(key, one)],
  ['moment', '2 + 0', () => cache.moment()],
  ['invalidate', '2 + 1', invalidate],
  [
    'invalidateAll',
    '14 + 3',
    (key) => cache.keyspace(key, { tagScope: key }).invalidateAll(),
    (key) => cache.keyspace(key, { tagScope: key }).set('a', 1, { tags: ['a'] }),
  ],
  ['getOrSet hits', '2 + 0', load(), load()],
  ['getOrSet hits with a tag', '2 + 0', loadTagged, loadTagged],
  ['getOrSet hits with a tag that the loader added', '4 + 0', loadAddingTag, loadAddingTag],
  ['getOrSet hits a value that it revalidates', '2 + 0', loadRevalidating, loadRevalidating],
  ['getOrSet hits in a near cache', '0 + 0', loadNear, load(), loadNear],
  ['getOrSet hits in a near cache with a tag', '0 + 0', loadNearTagged, loadTagged, loadNearTagged],
  ['getOrSet misses', '6 + 2', load()],
  ['getOrSet misses with staleWhileRevalidate', '6 + 2', loadRevalidating],
  ['getOrSet misses and finds nothing', '4 + 1', (key) => cache.getOrSet(key, () => undefined)],
  ['getOrSet misses with a known tag', '6 + 2', loadTagged, loadNeighbour],
  ['getOrSet misses with a new tag', '6 + 2', loadTagged],
  ['getOrSet misses with a new tag that the loader adds', '10 + 4', loadAddingTag],
  ['getOrSet misses after invalidate', '8 + 3', loadTagged, loadTagged, invalidate],
]

it.each(nativeCalls)('%s: %s round trips and syncs', async (name, waits, call, ...before) => {
  const counted = await counter.count(async (key) => {
    if (name.includes('new client')) newcomer = (await counter.near.program()).cache
    for (const step of before) await counter.near.wait(step(key))
    return () => call(key)
  })
  expect(counted).toBe(waits)
})
