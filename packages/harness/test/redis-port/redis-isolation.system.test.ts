// A transaction of a Redis client shows one moment, and does not take place if what it watches has changed, however late its reads are.
import { setTimeout as pause } from 'node:timers/promises'
import type { Cache } from '@quorate/client'
import { createSeededRandom } from '@quorate/runtime'
import { afterAll, beforeEach, describe, expect, it } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { startWithClients } from '../support/redis-test-server.ts'

/** For a long proof: REDIS_STREAMS=10000 PROPERTY_SEED=7. */
const SEED = propertySeed(20_261_222)
const TRANSACTIONS = Number(process.env['REDIS_STREAMS'] ?? 100)
const KEYS = ['{t}a', '{t}b', '{t}c', '{t}d']
/** The key moves fewer times than this during one transaction. Three moves deceive a transaction that reads each key twice. */
const MOVES = 10
const LATE_MS_MAX = 4

const random = createSeededRandom(SEED)
const oneOf = <One>(all: readonly One[]): One | undefined => all[Math.floor(random.next() * all.length)]

const noWriter = async (): Promise<void> => undefined
/** The port waits for this in front of each read. */
let beforeRead: (key: unknown) => Promise<void> = noWriter
/** No read is late, so that reads which begin together share a request. */
let isPunctual = false

/** Lets one of four reads be late, in front of its request or behind its answer, as where it is repeated after a change of leader. */
const late = (cache: Cache): Cache => {
  const getEntry = async (...given: Parameters<Cache['getEntry']>): Promise<unknown> => {
    if (isPunctual) return cache.getEntry(...given)
    const [before, behind] = [random.next() < 0.125, random.next() < 0.125]
    if (before) await pause(random.next() * LATE_MS_MAX)
    await beforeRead(given[0])
    const entry = await cache.getEntry(...given)
    if (behind) await pause(random.next() * LATE_MS_MAX)
    return entry
  }
  return new Proxy(cache, {
    get: (_, name) => {
      if (name === 'getEntry') return getEntry
      const part: unknown = Reflect.get(cache, name, cache)
      return typeof part === 'function' ? part.bind(cache) : part
    },
  })
}

const server = await startWithClients({ withSnapshot: late, clientsAt: 'cluster' })
const { redis, other, cache } = server
beforeEach(async () => {
  beforeRead = noWriter
  isPunctual = false
  await redis.flushall()
})
afterAll(() => server.close())

describe('transactions', () => {
  it(`a read-only transaction shows a state that really existed, while others write and delete (seed ${SEED})`, async () => {
    // One key is always there. In front of a read of this key the writer moves it to another place, so that a transaction which reads at
    // several moments finds nothing at all, even if it reads everything twice.
    const states: string[] = []
    let place = -1
    let movesLeft = 0
    const move = async (): Promise<void> => {
      const to = oneOf([...KEYS.keys()].filter((at) => at !== place)) ?? 0
      const value = `v${states.length}`
      states.push(KEYS.map((_, at) => (at === to ? value : null)).join())
      await cache.transact(
        KEYS.map((key, at) => (at === to ? { op: 'set', key, value } : { op: 'del', key })),
      )
      place = to
    }
    await move()
    beforeRead = async (key) => {
      if (movesLeft === 0 || String(key) !== KEYS[place]) return
      movesLeft -= 1
      await move()
    }
    for (let left = TRANSACTIONS / 10; left > 0; left -= 1) {
      const first = states.length - 1
      movesLeft = Math.floor(random.next() * MOVES)
      const transaction = redis.multi()
      for (const key of KEYS) transaction.get(key)
      const seen = (await transaction.exec())?.map(([error, value]) =>
        error === null ? value : String(error),
      )
      expect(states.slice(first)).toContain(seen?.join())
    }
  })

  it(`a transaction commits if and only if no client has changed its watched keys (seed ${SEED})`, async () => {
    const [watched, changed, unwatched] = ['{w}watched', '{w}changed', '{w}other']
    for (let round = 0; round < TRANSACTIONS / 6; round += 1) {
      let isThere = random.next() < 0.5
      if (isThere) await other.set(watched, 'before')
      else await other.del(watched)
      await redis.watch(watched)
      let isTouched = false
      const steps: unknown[] = []
      for (let left = Math.floor(random.next() * 4); left > 0; left -= 1) {
        const step = oneOf(isThere ? ['set', 'del', 'other'] : ['set', 'setnx', 'other'])
        steps.push(step)
        if (step === 'other') await other.incr(unwatched)
        else if (step === 'del') await other.del(watched)
        else if (step === 'set') await other.set(watched, 'meanwhile')
        else await other.setnx(watched, 'meanwhile')
        if (step !== 'other') isThere = step !== 'del'
        isTouched ||= step !== 'other'
      }
      const transaction = redis.multi().get(watched)
      const ends = await (random.next() < 0.5 ? transaction : transaction.incr(changed)).exec()
      expect([steps, ends === null]).toEqual([steps, isTouched])
    }
  })
})

it('a watched missing key stays missing for all clients, and can be created again after UNWATCH', async () => {
  await redis.watch('{l}lock', '{l}page')
  expect(await other.exists('{l}lock')).toBe(0)
  expect(await other.dbsize()).toBe(0)
  expect(await cache.get('{l}lock')).toBe(undefined)
  // Nobody waits for a load that nobody began.
  expect(await cache.getOrSet('{l}page', async () => 'loaded', { timeout: 1_000 })).toBe('loaded')
  expect(await other.set('{l}lock', 'mine', 'PX', 10_000, 'NX')).toBe('OK')
  expect(await redis.multi().set('{l}stock', 9).exec()).toBe(null)
  await other.del('{l}lock')
  await redis.watch('{l}lock')
  await redis.unwatch()
  await expect.poll(() => cache.set('{l}lock', 'theirs', { ifAbsent: true })).toMatchObject({ applied: true })
})

it('a read-only transaction finishes even if other clients write its keys continuously', async () => {
  const over = new AbortController()
  const write = async (): Promise<void> => {
    while (!over.signal.aborted)
      await Promise.all([cache.incr('{h}hits'), cache.set('{h}page', 'new'), cache.del('{h}none')])
  }
  const writers = [write(), write(), write(), write()]
  const replies = []
  for (let left = 50; left > 0; left -= 1)
    replies.push(await redis.multi().get('{h}hits').get('{h}none').get('{h}page').get('{h}never').exec())
  over.abort()
  await Promise.all(writers)
  expect(replies.flatMap((reply) => reply ?? []).filter(([error]) => error !== null)).toEqual([])
})

it.each([
  [900, 'missing'],
  [2_100, 'there'],
  [2_100, 'missing'],
])(
  'MGET of %i keys of a busy slot reads a pair of keys atomically, while the other keys are %s',
  async (count, others) => {
    const keys = Array.from({ length: count }, (_, at) => `{m}${at}`)
    const pair = [keys[0] ?? '', keys.at(-1) ?? '']
    if (others === 'there') await cache.setMany(keys.map((key) => [key, 0]))
    let value = 0
    const write = () => cache.transact(pair.map((key) => ({ op: 'set', key, value })))
    await write()
    const over = new AbortController()
    const writing = (async () => {
      for (value = 1; !over.signal.aborted; value += 1) await write()
    })()
    isPunctual = true
    const values = await redis.mget(keys).finally(() => over.abort())
    await writing
    expect([values.length, values[0]]).toEqual([count, values.at(-1)])
  },
)
