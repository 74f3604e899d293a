// Rule 47 for loaders that call `getOrSet` themselves, with real nodes on virtual time.
import type { Cache, GetOrSetOptions } from '@quorate/client'
import * as fc from 'fast-check'
import { beforeAll, expect, test } from 'vitest'
import { NearWorld } from '../support/near-world.ts'

const TIMEOUT_MS = 1_000

/** A call whose loader runs a query, and makes the inner calls before or after it. */
interface Call {
  readonly options: GetOrSetOptions
  /** The state of the key before the call. With `staleIfError`, an expired value is still stored. */
  readonly entry: 'missing' | 'fresh' | 'expired'
  readonly isQueryFirst: boolean
  readonly isParallel: boolean
  readonly inner: readonly Call[]
}

const callsOf = (depth: number, minLength = 0): fc.Arbitrary<Call> =>
  fc.record({
    options: fc.record({
      tags: fc.constantFrom(undefined, ['user:1'], ['team:1', 'news']),
      staleIfError: fc.constantFrom(undefined, 60_000),
    }),
    entry:
      minLength > 0 ? fc.constantFrom('missing', 'expired') : fc.constantFrom('missing', 'fresh', 'expired'),
    isQueryFirst: fc.boolean(),
    isParallel: fc.boolean(),
    inner: depth === 0 ? fc.constant([]) : fc.array(callsOf(depth - 1), { minLength, maxLength: 3 }),
  })

const pages = fc.integer({ min: 1, max: 3 }).chain((depth) => callsOf(depth, 1))

/** Returns how many queries of the call run one after the other. */
function queriesInSeries({ entry, isParallel, inner }: Call): number {
  if (entry === 'fresh') return 0
  return 1 + inner.map(queriesInSeries).reduce((all, one) => (isParallel ? Math.max(all, one) : all + one), 0)
}

/** Lists the call and all calls that its loader leads to. */
const reached = (key: string, call: Call): { key: string; call: Call }[] => [
  { key, call },
  ...(call.entry === 'fresh' ? [] : call.inner.flatMap((inner, at) => reached(`${key}/${at}`, inner))),
]

let near: NearWorld
let roundTripMs = 0
let cases = 0

beforeAll(async () => {
  near = await NearWorld.start()
  near.world.hub.setFault((from, to) => [from.startsWith('n') && to.startsWith('n') ? 0 : roundTripMs / 2])
})

const sleep = (ms: number): Promise<void> =>
  new Promise((resolve) => void near.world.process.timers.after(ms, resolve))

/** Runs `body` with a new client and a new key, on a healthy cluster. */
async function withClient(
  isNear: boolean,
  body: (cache: Cache, key: string) => Promise<void>,
): Promise<void> {
  cases += 1
  const { cache } = await (isNear ? near.reader() : near.program())
  try {
    await near.wait(body(cache, `page-${cases}`))
  } finally {
    roundTripMs = 0
    await near.wait(cache.close())
  }
}

async function prepare(cache: Cache, root: string, page: Call): Promise<void> {
  for (const { key, call } of reached(root, page))
    if (call.entry !== 'missing')
      await cache.getOrSet(key, () => key, { ...call.options, ttl: call.entry === 'fresh' ? 60_000 : 1 })
  await sleep(10)
}

/** Makes the calls, and returns the keys whose loaders ended. The value of each key is its name. */
async function read(cache: Cache, root: string, page: Call, queryMs: number): Promise<string[]> {
  const loaded: string[] = []
  const get = async (
    key: string,
    { options, entry, isQueryFirst, isParallel, inner }: Call,
  ): Promise<void> => {
    const loader = async (): Promise<string> => {
      if (entry !== 'fresh') {
        if (isQueryFirst) await sleep(queryMs)
        if (isParallel) await Promise.all(inner.map((call, at) => get(`${key}/${at}`, call)))
        else for (const [at, call] of inner.entries()) await get(`${key}/${at}`, call)
        if (!isQueryFirst) await sleep(queryMs)
      }
      loaded.push(key)
      return key
    }
    expect(await cache.getOrSet(key, loader, { ...options, ttl: 60_000, timeout: TIMEOUT_MS })).toBe(key)
  }
  await get(root, page)
  return loaded
}

test('a call whose loaders together need half of its timeout is served at any round-trip time', async () => {
  const roundTrips = fc.noBias(fc.oneof(fc.nat(60), fc.nat(350), fc.nat(1_200)))
  await fc.assert(
    fc.property(pages, roundTrips, fc.boolean(), (page, ms, isNear) =>
      withClient(isNear, async (cache, root) => {
        await prepare(cache, root, page)
        roundTripMs = ms
        const startMs = near.world.time.nowMs
        await read(cache, root, page, Math.floor(TIMEOUT_MS / 2 / queriesInSeries(page)))
        expect(near.world.time.nowMs - startMs).toBeLessThan(TIMEOUT_MS + 10)
      }),
    ),
    { numRuns: 40, endOnFailure: true },
  )
})

test('on a healthy cluster, the inner calls of a long loader hit and store', async () => {
  await fc.assert(
    fc.property(pages, fc.boolean(), (page, isNear) =>
      withClient(isNear, async (cache, root) => {
        await prepare(cache, root, page)
        const loaded = await read(cache, root, page, (0.75 * TIMEOUT_MS) / queriesInSeries(page))
        const missed = reached(root, page).filter(({ call }) => call.entry !== 'fresh')
        expect(loaded.toSorted()).toEqual(missed.map(({ key }) => key).toSorted())
        for (const { key, call } of missed)
          expect(await cache.getOrSet(key, () => 'not stored', { ...call.options, ttl: 60_000 })).toBe(key)
      }),
    ),
    { numRuns: 10, endOnFailure: true },
  )
})

test.each([
  { ms: 60, end: 'row', loads: 1 },
  { ms: 600, end: 'not-done', loads: 0 },
])(
  'with round trips of $ms ms, an inner whenAway fail ends with $end after the outer call gave up on the cluster',
  (row) =>
    withClient(false, async (cache, key) => {
      let loads = 0
      const query = (): string => ((loads += 1), 'row')
      const loader = (): Promise<string> =>
        cache.getOrSet(`${key}/row`, query, { whenAway: 'fail', timeout: 500 })
      roundTripMs = row.ms
      const end = await cache
        .getOrSet(key, loader, { awayAfter: 20 })
        .catch(({ outcome }: { outcome: string }) => outcome)
      expect({ ms: row.ms, end, loads }).toEqual(row)
      expect(await cache.has(`${key}/row`)).toBe(loads === 1)
    }),
)
