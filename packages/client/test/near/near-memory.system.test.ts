// A full near cache takes about as much memory as its limit says, whatever the shape of its values.
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { NearLease } from '../../src/near/near-lease.ts'
import { NearCache } from '../../src/near/near-cache.ts'
import type { DecodePolicy } from '../../src/values/cached-value.ts'
import { encodeUserValue, resolveCodec } from '../../src/values/value.ts'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void
const LIMIT = 2 * 2 ** 20
const clock = { monotonicMs: () => 0, wallMs: () => 0 }
const holding = new NearLease(1, 1)

function usedBytes(): number {
  collect()
  collect()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return heapUsed + arrayBuffers
}

/** Keeps an entry and reads it from memory. Returns its size, and the value that the reader gets. */
function remember(cache: NearCache, name: string, given: unknown, reading: DecodePolicy): [number, unknown] {
  const value = encodeUserValue(given, reading.codec)
  const result = { type: 'entry', version: 1, expiresAt: 0, value } as const
  const answer = { type: 'applied', position: { epoch: 1, version: 1, t: 0 }, result } as const
  cache.store(name, { answer, group: 1, currentAt: 0, currentAtWall: 0, isStale: false, nearLease: holding })
  const kept = cache.find(name)
  const read = kept?.valueFor(reading, value)
  return [kept?.bytes ?? 0, read]
}

const times = <T>(length: number, make: (at: number) => T): T[] => Array.from({ length }, (_, at) => make(at))

const shapes: Record<string, (n: number) => unknown> = {
  'an integer': (n) => n,
  'a short text': (n) => `${n}`.padEnd(100, 'x'),
  'a long text': (n) => `${n}`.padEnd(4_000, 'x'),
  'a text with one wide character': (n) => `€${n}`.padEnd(4_000, 'x'),
  bytes: () => new Uint8Array(4_000),
  'a small object': (n) => ({ id: n, name: `user ${n}`, mail: `user${n}@example.org`, isAdmin: false }),
  rows: (n) => times(50, (at) => ({ id: at, title: `item ${n} ${at}`, price: at + 0.5, tags: ['a', 'bc'] })),
  'wide rows': () => times(10, () => Object.fromEntries(times(40, (at) => [`column${at}`, at]))),
  'pairs of numbers': () => times(1_000, (at) => [at % 500, at % 7]),
  'small integers': () => times(2_000, (at) => at % 100),
  fractions: () => times(1_000, (at) => at + 0.25),
  dates: () => times(200, (at) => new Date(1.7e12 + at)),
  'small maps': () => times(100, (at) => new Map([[at, at]])),
  'a large set': () => new Set(times(1_025, (at) => at)),
  'empty objects': () => times(500, () => ({})),
  words: (n) => times(500, (at) => `w${n}-${at}`),
  'words among which one is wide': (n) => times(20, (at) => (at === 0 ? '€' : `${n}-${at}`.padEnd(200, 'x'))),
  'an object with unique names': (n) => Object.fromEntries(times(200, (at) => [`k${n}-${at}`, true])),
  'objects with one unique name': (n) => times(100, (at) => ({ [`k${n}-${at}`]: 1 })),
  'objects with a low integer key': () => times(10, (at) => ({ [900 + at]: 1 })),
  'an object with high integer keys': (n) => Object.fromEntries(times(200, (at) => [1e6 + 977 * at + n, 1])),
}

const msgpack = resolveCodec('msgpack')
const reading: DecodePolicy = { codec: msgpack, isFrozen: false, canClone: true }

function fullCache(make: (n: number) => unknown): NearCache {
  const cache = new NearCache(LIMIT, clock)
  for (let n = 0, counted = 0; counted < 1.2 * LIMIT; n += 1) {
    counted += remember(cache, `key:${n}`, make(n), reading)[0]
    // Other traffic of a program takes pieces of Node's pool in between.
    Buffer.allocUnsafe(2_000)
  }
  return cache
}

test.each(Object.entries(shapes))(
  'a near cache full of %s uses about as much memory as its limit',
  (_, make) => {
    const caches: NearCache[] = []
    // In a function of its own, so that no register of this one keeps the cache alive.
    ;(() => caches.push(fullCache(make)))()
    const full = usedBytes()
    caches.length = 0
    const ratio = (full - usedBytes()) / LIMIT
    expect(ratio).toBeLessThan(1.5)
    expect(ratio).toBeGreaterThan(0.2)
  },
)

test('a near cache decodes an oversized value for each reader, instead of evicting other entries', () => {
  const cache = new NearCache(20_000, clock)
  const large = times(1_000, () => ({}))
  remember(cache, 'small', 'x', reading)
  const [bytes, read] = remember(cache, 'large', large, reading)
  expect(read).toEqual(large)
  expect(bytes).toBeLessThan(4_000)
  expect(cache.find('small')).toBeDefined()
})
