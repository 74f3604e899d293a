// The calls of one transaction have the effect that they would have one after the other, whatever the key held before.
import type { Transaction } from '@quorate/client'
import { AS_STORED, VACANT } from '@quorate/protocol'
import { afterAll, expect, test } from 'vitest'
import { createTestCache } from '../../src/index.ts'

const HOUR = 3_600_000

/** `hours` is the time to live; 0 if there is none. */
type Model = { value: number; hours: number; evict: boolean } | 'placeholder' | null

const visible = (model: Model) => (model === 'placeholder' ? null : model)
const hoursOf = (ttl = 0) => Math.round(ttl / HOUR)

type Step = (tx: Transaction, key: string, model: Model) => Model | Promise<Model>

const set =
  (value: number, hours?: number, evict?: boolean): Step =>
  (tx, key, model) => {
    tx.set(key, value, { ttl: hours && hours * HOUR, evict })
    return {
      value,
      hours: hours ?? visible(model)?.hours ?? 0,
      evict: evict ?? visible(model)?.evict ?? true,
    }
  }

const steps: Record<string, Step> = {
  get: async (tx, key, model) => (expect(await tx.get(key)).toBe(visible(model)?.value), model),
  getEntry: async (tx, key, model) => {
    const entry = await tx.getEntry(key)
    expect([entry?.value, hoursOf(entry?.ttl)]).toEqual([visible(model)?.value, visible(model)?.hours ?? 0])
    return model
  },
  set: set(1),
  'set with ttl': set(2, 20),
  'set evictable': set(3, undefined, true),
  'set pinned': set(4, undefined, false),
  'set with both': set(5, 30, true),
  del: (tx, key) => (tx.del(key), null),
  touch: (tx, key, model) => {
    tx.touch(key, 40 * HOUR)
    return model === null || model === 'placeholder' ? model : { ...model, hours: 40 }
  },
}

const cache = await createTestCache({ timeout: '1m' })
afterAll(() => cache.close())

/** Only a scan shows `evict`, and only a condition with `AS_STORED` sees a placeholder. */
async function stored(prefix: string, keys: readonly string[]): Promise<Model[]> {
  const entries = new Map<string, Model>()
  for await (const { key, value, ttl, evict = true } of cache.scan<number>(prefix))
    entries.set(key, { value, hours: hoursOf(ttl), evict })
  const isAbsent = async (key: string) =>
    (await cache.transact([{ op: 'check', key, ifAbsent: true }], AS_STORED)).applied
  return Promise.all(
    keys.map(async (key) => entries.get(key) ?? ((await isAbsent(key)) ? null : 'placeholder')),
  )
}

const initial: Record<string, (key: string) => Promise<Model>> = {
  nothing: async () => null,
  'a placeholder': async (key) => (
    await cache.set(key, VACANT, { ttl: 2 * HOUR, evict: false }),
    'placeholder'
  ),
  'a plain entry': async (key) => (await cache.set(key, 9), { value: 9, hours: 0, evict: true }),
  'a pinned entry with a ttl': async (key) => {
    await cache.set(key, 9, { ttl: 10 * HOUR, evict: false })
    return { value: 9, hours: 10, evict: false }
  },
  'an entry with a stale window': async (key) => {
    await cache.getOrSet(key, () => 9, { ttl: 10 * HOUR, staleIfError: 50 * HOUR })
    return { value: 9, hours: 10, evict: true }
  },
}

const names = Object.keys(steps)
const longer = (sequences: string[][]) => sequences.flatMap((one) => names.map((name) => [...one, name]))
const pairs = longer(longer([[]]))
const sequences = [...longer([[]]), ...pairs, ...longer(pairs)]

test.each(Object.entries(initial))('every sequence of up to three calls on %s', async (name, write) => {
  const ends = await Promise.all(
    sequences.map(async (sequence) => {
      const key = `${name}: ${sequence.join(', ')}.`
      let model = await write(key)
      await cache.transaction(async (tx) => {
        for (const step of sequence) model = await steps[step](tx, key, model)
      })
      return [key, model] as const
    }),
  )
  const keys = ends.map(([key]) => key)
  expect((await stored(name, keys)).map((model, at) => [keys[at], model])).toEqual(ends)
})

test.each([[true], [false]])('touch does not prolong a placeholder (the key was read: %s)', async (reads) => {
  await cache.set('watched', VACANT, { ttl: '1m' })
  await cache.transaction(async (tx) => {
    if (reads) await tx.get('watched')
    tx.touch('watched', '1h')
  })
  await cache.advanceTime('2m')
  expect(await stored('watched', ['watched'])).toEqual([null])
})

test.each([[true], [false]])(
  'after del, a late loader stores nothing (the key was read: %s)',
  async (reads) => {
    const loader = async () => {
      await cache.transaction(async (tx) => {
        if (reads) await tx.get('loading')
        tx.del('loading')
      })
      return 'old'
    }
    await cache.getOrSet('loading', loader)
    await cache.settled()
    expect(await cache.get('loading')).toBeUndefined()
  },
)
