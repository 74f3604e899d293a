// Keyv 5 keeps its promises to users over a fake cluster in virtual time. Keyv's own suite runs in suite.system.test.ts.
import process from 'node:process'
import { createCache } from 'cache-manager'
import * as fc from 'fast-check'
import { Keyv, type KeyvOptions } from 'keyv'
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest'
import { QuorateKeyv } from '../src/index.ts'
import { type VirtualCache, openVirtualCache } from './support/virtual-cache.ts'

const MINUTE = 60_000
const YEAR = 365 * 1_440 * MINUTE

let virtual: VirtualCache
let names = 0
/** The namespace of the test that runs. */
let namespace = ''
beforeAll(async () => {
  virtual = await openVirtualCache()
})
afterAll(async () => {
  await virtual.close()
})
beforeEach(() => {
  names += 1
  namespace = `test${names}`
  virtual.ahead = 0
})

const run = <T>(work: () => Promise<T>): Promise<T> => virtual.run(work())
/** Opens a Keyv with an adapter of its own, as another process has it. */
const open = (options: Omit<KeyvOptions, 'store'> = {}): Keyv =>
  new Keyv({ store: new QuorateKeyv(virtual.cache), namespace, throwOnErrors: true, ...options })

async function entriesOf(keyv: Keyv): Promise<Record<string, unknown>> {
  const found: [string, unknown][] = []
  for await (const entry of keyv.iterator?.(undefined) ?? []) found.push(entry as [string, unknown])
  return Object.fromEntries(found)
}

describe('wrong clocks', () => {
  const packed: Record<string, Omit<KeyvOptions, 'store'>> = {
    'Keyv’s serializer': {},
    'no serializer': Object.fromEntries([
      ['serialize', undefined],
      ['deserialize', undefined],
    ]),
    'a compression': {
      compression: {
        compress: async (value: unknown) => `small ${JSON.stringify(value)}`,
        decompress: async (value: string) => JSON.parse(value.slice(6)) as unknown,
      },
    },
  }
  const reads: Record<string, (keyv: Keyv) => Promise<unknown>> = {
    get: (keyv) => keyv.get('key'),
    getMany: async (keyv) => (await keyv.getMany(['key']))[0],
    'a raw get': async (keyv) => (await keyv.get('key', { raw: true }))?.value,
    getRaw: async (keyv) => (await keyv.getRaw('key'))?.value,
    iterator: async (keyv) => (await entriesOf(keyv))['key'],
  }

  test.each(Object.keys(packed).flatMap((how) => Object.keys(reads).map((read) => [read, how] as const)))(
    "a reader's fast clock neither hides an entry from %s nor deletes it, with %s",
    async (read, how) => {
      const keyv = open(packed[how])
      await run(async () => {
        await keyv.set('key', { name: 'Ada' }, MINUTE)
        virtual.ahead = 2 * MINUTE
        expect(await reads[read]?.(keyv)).toEqual({ name: 'Ada' })
        expect(await keyv.has('key')).toBe(true)
        virtual.ahead = 0
        expect(await open(packed[how]).get('key')).toEqual({ name: 'Ada' })
        await virtual.sleep(MINUTE)
        expect(await keyv.get('key')).toBeUndefined()
      })
    },
  )

  test("a reader's fast clock deletes nothing, even if a custom serializer hides the expiry from the store", async () => {
    const options = {
      serialize: (data: object) => JSON.stringify(Object.entries(data)),
      deserialize: (text: string) => Object.fromEntries(JSON.parse(text) as [string, unknown][]),
    } as Omit<KeyvOptions, 'store'>
    const keyv = open(options)
    await run(async () => {
      await keyv.set('key', 'value', MINUTE)
      expect(await keyv.get('key')).toBe('value')
      virtual.ahead = 2 * MINUTE
      expect([await keyv.get('key'), await keyv.getMany(['key'])]).toEqual([undefined, [undefined]])
      virtual.ahead = 0
      expect(await keyv.get('key')).toBe('value')
    })
  })

  test("a reader's clock that is seconds ahead hides an entry that expires soon, but does not delete it", async () => {
    await run(async () => {
      const keyv = open()
      await keyv.set('key', 'value', 4_000)
      virtual.ahead = 4_001
      expect([await keyv.get('key'), await keyv.getMany(['key'])]).toEqual([undefined, [undefined]])
      virtual.ahead = 0
      expect(await keyv.get('key')).toBe('value')
    })
  })

  test("a reader's clock that is far ahead hides no entry, however short the entry's time to live is", async () => {
    await run(async () => {
      const keyv = open()
      await keyv.set('key', 'value', 4_000)
      virtual.ahead = 2 * MINUTE
      expect([await keyv.get('key'), await keyv.getMany(['key'])]).toEqual(['value', ['value']])
      await virtual.sleep(4_000)
      expect(await keyv.get('key')).toBeUndefined()
    })
  })

  test("a writer's slow clock does not shorten the time to live of an entry", async () => {
    await run(async () => {
      virtual.ahead = -10 * MINUTE
      await open().set('key', 'value', MINUTE)
      virtual.ahead = 0
      const raw = await open().getRaw('key')
      expect(raw?.value).toBe('value')
      expect(raw?.expires).toBeGreaterThan(Date.now() + MINUTE - 1_000)
      expect(raw?.expires).toBeLessThanOrEqual(Date.now() + MINUTE)
    })
  })
})

describe('time to live', () => {
  test.each([
    -5,
    -0.5,
    0,
    0.5,
    1.5,
    MINUTE,
    20 * YEAR,
    Number.MAX_SAFE_INTEGER,
    Infinity,

    Number.NaN,
    undefined,
  ])('a time to live of %s has the same effect as in Keyv’s own store', async (ttl) => {
    const [ours, own] = [open(), new Keyv()]
    await run(async () => {
      for (const keyv of [ours, own]) {
        await keyv.set('one', 'old')
        await keyv.setMany([{ key: 'many', value: 'old' }])
        await keyv.set('one', 'new', ttl)
        await keyv.setMany([{ key: 'many', value: 'new', ...(ttl === undefined ? {} : { ttl }) }])
      }
      // An entry that lives for less time than an operation takes is over in both by now.
      await virtual.sleep(10)
      const expected = [await own.get('one'), await own.get('many')]
      expect([await ours.get('one'), await ours.get('many')]).toEqual(expected)
    })
  })

  test('a reader that finds an expired entry does not delete a newer value from another client', async () => {
    await run(async () => {
      const keyv = open()
      await keyv.set('key', 'old', 1_000)
      await virtual.sleep(970)
      // The entry is over for Keyv, and will be over for the cluster in a moment.
      virtual.ahead = 50
      const read = keyv.get('key')
      await open().set('key', 'new')
      await read
      expect(await keyv.get('key')).toBe('new')
    })
  })

  test('an entry lasts exactly as long as its time to live', async () => {
    await run(async () => {
      const keyv = open({ ttl: MINUTE })
      await keyv.set('key', 'value')
      await virtual.sleep(MINUTE - 50)
      expect(await keyv.get('key')).toBe('value')
      await virtual.sleep(50)
      expect(await keyv.get('key')).toBeUndefined()
    })
  })
})

describe('errors', () => {
  const reads: Record<string, (keyv: Keyv) => Promise<unknown>> = {
    get: (keyv) => keyv.get('key'),
    getMany: (keyv) => keyv.getMany(['key']),
    has: (keyv) => keyv.has('key'),
    hasMany: (keyv) => keyv.has(['key']),
    getRaw: (keyv) => keyv.getRaw('key'),
    set: (keyv) => keyv.set('key', 1),
    setMany: (keyv) => keyv.setMany([{ key: 'key', value: 1 }]),
    delete: (keyv) => keyv.delete('key'),
    clear: (keyv) => keyv.clear(),
  }
  test.each(Object.keys(reads))(
    'a failed %s emits one error event, and also throws with throwOnErrors',
    async (read) => {
      const closed = await openVirtualCache()
      await closed.close()
      const errors: unknown[] = []
      const keyvOf = (throwOnErrors: boolean): Keyv => {
        const keyv = new Keyv({ store: new QuorateKeyv(closed.cache), throwOnErrors })
        keyv.on('error', (error) => errors.push(error))
        return keyv
      }
      await reads[read]?.(keyvOf(false)).catch(() => undefined)
      expect(errors).toEqual([expect.objectContaining({ code: 'CLOSED' })])
      await expect(reads[read]?.(keyvOf(true))).rejects.toMatchObject({ code: 'CLOSED' })
      expect(errors).toHaveLength(2)
    },
  )

  test('a failed read without an error listener only rejects', async () => {
    const closed = await openVirtualCache()
    await closed.close()
    await expect(new QuorateKeyv(closed.cache).get('key')).rejects.toMatchObject({ code: 'CLOSED' })
  })
})

describe('namespaces', () => {
  const bare = { useKeyPrefix: false }

  /** Opens one Keyv for each namespace, with an adapter of its own, and returns them with what they should hold. */
  function openAll(): { keyv: Keyv; expected: Map<string, unknown> }[] {
    names += 1
    return [
      { namespace: 'users' },
      { namespace: 'pages', ...bare },
      { namespace: 'pages:1', ...bare },
      { namespace: '', ...bare },
    ].map((options) => {
      const store = new QuorateKeyv(virtual.cache, { prefix: `apart${names}` })
      return { keyv: new Keyv({ store, throwOnErrors: true, ...options }), expected: new Map() }
    })
  }

  test('namespaces stay separate, whatever keys Keyv builds for them', async () => {
    const keys = ['1', 'pages:1', 'users:1', 'users:users:1', 'apart/5/pages/1', ':1', '0//1']
    const operation = fc.record({
      op: fc.constantFrom('set', 'set', 'set', 'delete', 'clear'),
      at: fc.nat(3),
      key: fc.constantFrom(...keys),
      value: fc.nat(100),
    })
    const check = async (operations: readonly Sample<typeof operation>[]): Promise<void> => {
      const all = openAll()
      for (const { op, at, key, value } of operations) {
        const { keyv, expected } = all[at] ?? all[0] ?? fail()
        // Keyv 5 itself takes `1` and `users:1` of the namespace `users` for the same key.
        if (at === 0 && key.startsWith('users:')) continue
        if (op === 'set') expected.set(key, value)
        else if (op === 'delete') expected.delete(key)
        else expected.clear()
        await (op === 'set' ? keyv.set(key, value) : op === 'delete' ? keyv.delete(key) : keyv.clear())
      }
      for (const { keyv, expected } of all) {
        const [one = ''] = keys
        expect([await keyv.get(one), await keyv.has(one)]).toEqual([expected.get(one), expected.has(one)])
        expect(await entriesOf(keyv)).toEqual(Object.fromEntries(expected))
      }
    }
    const property = fc.property(fc.array(operation, { maxLength: 25 }), (operations) =>
      run(() => check(operations)),
    )
    await fc.assert(property, { numRuns: 60 })
  })
})

describe('data of version 0.1.0', () => {
  const forms: readonly [string, Omit<KeyvOptions, 'store'>, (key: string) => string][] = [
    ['with its namespace', {}, (key) => `keyv:${namespace}:${key}`],
    ['without its namespace (useKeyPrefix: false)', { useKeyPrefix: false }, (key) => `keyv:${key}`],
    ['with an empty namespace', { useKeyPrefix: false, namespace: '' }, (key) => `keyv:${key}`],
  ]

  test.each(forms)(
    'an entry that 0.1.0 stored %s is found, and is gone once it is replaced, deleted or cleared',
    async (_, options, placeOf) => {
      const { cache } = virtual
      const name = options.namespace ?? namespace
      const keys = ['a', 'b', 'c', 'd'].map((key) => `${namespace}-${key}`)
      const [a = '', b = '', c = '', d = ''] = keys
      await run(async () => {
        await cache.del(`keyv/generation/${name}`)
        const { version } = await cache.set(`keyv/generation/${name}`, 1)
        const write = (key: string, value: string) =>
          cache.set(placeOf(key), [version, JSON.stringify({ value })])
        for (const key of keys) await write(key, 'old')
        const keyv = open(options)
        expect([await keyv.get(a), await keyv.getMany(keys), await keyv.has(b)]).toEqual([
          'old',
          ['old', 'old', 'old', 'old'],
          true,
        ])
        await keyv.set(a, 'new', 1_000)
        await keyv.set(b, 'over', -1)
        expect(await keyv.delete(c)).toBe(true)
        expect(await keyv.getMany(keys)).toEqual(['new', undefined, undefined, 'old'])
        // An older process still runs and writes at the former place.
        await write(a, 'newer')
        expect(await keyv.get(a)).toBe('newer')
        await keyv.set(a, 'newest', 1_000)
        expect(await keyv.get(a)).toBe('newest')
        await virtual.sleep(1_000)
        expect(await keyv.getMany(keys)).toEqual([undefined, undefined, undefined, 'old'])
        await keyv.clear()
        expect(await keyv.has(d)).toBe(false)
      })
    },
  )

  test('version 0.1.0 can read the format that is stored now', async () => {
    await run(async () => {
      await open().set('key', 'value')
      const { version } = (await virtual.cache.getEntry(`keyv/generation/${namespace}`)) ?? {}
      const [generation, data] = (await virtual.cache.get<unknown[]>(`keyv:${namespace}:key`)) ?? []
      expect([generation, data]).toEqual([version, '{"value":"value"}'])
    })
  })
})

describe('a shared adapter', () => {
  test('one adapter serves many Keyv instances without a warning, and refuses overlapping namespaces', async () => {
    const warn = vi.spyOn(process, 'emitWarning')
    const store = new QuorateKeyv(virtual.cache)
    const keyvs = Array.from({ length: 12 }, (_, at) => new Keyv({ store, namespace: `${namespace}-${at}` }))
    await run(async () => {
      await Promise.all(keyvs.map((keyv, at) => keyv.set('key', at)))
      expect(await Promise.all(keyvs.map((keyv) => keyv.get('key')))).toEqual([...keyvs.keys()])
      expect(await open({ namespace: `${namespace}-3` }).get('key')).toBe(3)
      await expect(open({ store, namespace: `${namespace}-3` } as object).clear()).rejects.toThrow(TypeError)
    })
    expect(warn).not.toHaveBeenCalled()
    await expect(run(() => store.get('of none of them'))).rejects.toThrow('create one store per namespace')
    await expect(run(() => store.delete('of none of them'))).rejects.toThrow('create one store per namespace')
    for (const other of [`${namespace}-3:inner`, ''])
      expect(() => new Keyv({ store, namespace: other })).toThrow('create a separate store')
  })

  test('an adapter that serves a Keyv without a namespace refuses a Keyv with a namespace', () => {
    const store = new QuorateKeyv(virtual.cache)
    expect(new Keyv({ store, namespace: '' }).namespace).toBeUndefined()
    expect(() => new Keyv({ store, namespace })).toThrow('create a separate store')
  })
})

test('evicting the generation of a namespace does not bring back cleared entries', async () => {
  await run(async () => {
    const keyv = open()
    await keyv.set('old', 1)
    await keyv.clear()
    await keyv.set('new', 2)
    // An eviction does the same: the entry of the generation is gone, though nobody cleared the namespace.
    await virtual.cache.del(`keyv/generation/${namespace}`)
    expect(await keyv.get('new')).toBeUndefined()
    await keyv.set('newer', 3)
    expect(await keyv.getMany(['old', 'new', 'newer'])).toEqual([undefined, undefined, 3])
  })
})

test('the iterator returns all uncleared entries of its own namespace, across pages', async () => {
  await run(async () => {
    const keyv = open()
    await keyv.set('cleared', 1)
    await keyv.clear()
    await open({ namespace: `${namespace}-others` }).set('other', 1)
    const entries = Array.from({ length: 1_500 }, (_, at) => ({ key: `k${at}`, value: at }))
    await keyv.setMany(entries)
    expect(await entriesOf(keyv)).toEqual(Object.fromEntries(entries.map(({ key, value }) => [key, value])))
  })
})

test('an invalid key fails with KEY_INVALID', async () => {
  await run(async () => {
    for (const key of ['k'.repeat(16_400), '\ud800'])
      await expect(open().set(key, 1)).rejects.toMatchObject({ code: 'KEY_INVALID', outcome: 'not-done' })
  })
})

test('a Keyv instance can switch to another namespace', async () => {
  await run(async () => {
    const keyv = open()
    await keyv.set('key', 1)
    keyv.namespace = `${namespace}:inner`
    expect(await keyv.get('key')).toBeUndefined()
    await keyv.set('key', 2)
    await keyv.clear()
    expect([await keyv.get('key'), await open().get('key')]).toEqual([undefined, 1])
  })
})

test('setMany returns a result for each entry, and returns false for all entries if one fails', async () => {
  await run(async () => {
    const keyv = open({ throwOnErrors: false })
    const entries = [
      { key: 'good', value: 1 },
      { key: 'also good', value: 2 },
    ]
    expect(await keyv.setMany(entries)).toEqual([true, true])
    expect(await keyv.setMany([])).toEqual([])
    expect(await keyv.setMany([...entries, { key: 'k'.repeat(16_400), value: 3 }])).toEqual([
      false,
      false,
      false,
    ])
    expect(await keyv.deleteMany(['good', 'nobody'])).toBe(true)
    expect(await keyv.deleteMany(['good', 'nobody'])).toBe(false)
  })
})

type Sample<Arbitrary> = Arbitrary extends fc.Arbitrary<infer Value> ? Value : never

function fail(): never {
  throw new Error('the test is wrong')
}

test('a refused value throws, and removes the old value of its key', async () => {
  const keyv = open({ throwOnErrors: true })
  await run(async () => {
    await keyv.set('page', 'price: 10', MINUTE)
    await keyv.set('other', 'stays', MINUTE)
    const grown = 'price: 20'.padEnd(17_000_000)
    await expect(keyv.set('page', grown, MINUTE)).rejects.toMatchObject({ code: 'VALUE_TOO_LARGE' })
    expect(await keyv.get('page')).toBeUndefined()
    expect(await keyv.get('other')).toBe('stays')
  })
})

test("bytes come back as a Buffer, even if Keyv's serialization is turned off", async () => {
  const keyv = open(
    Object.fromEntries([
      ['serialize', undefined],
      ['deserialize', undefined],
    ]),
  )
  await run(async () => {
    await keyv.set('picture', Buffer.from('PNG'), MINUTE)
    expect(String(await keyv.get('picture'))).toBe('PNG')
  })
})

test('cache-manager hits in another process, and returns an object with a field named value whole', async () => {
  const [first, second] = [createCache({ stores: [open()] }), createCache({ stores: [open()] })]
  const price = { value: 5, currency: 'EUR' }
  const load = vi.fn<() => object>(() => price)
  for (const manager of [first, second])
    expect(await run(() => manager.wrap('price', load, MINUTE))).toEqual(price)
  expect(load).toHaveBeenCalledOnce()
  expect(await run(() => second.mget(['price', 'missing']))).toEqual([price, undefined])
  await run(() => first.del('price'))
  expect(await run(() => second.get('price'))).toBeUndefined()
})
