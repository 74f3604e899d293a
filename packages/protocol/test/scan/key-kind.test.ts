// The kinds of entries and the databases of keys, which lists, counts and flushes all go by.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  COLLECTION_HEADER_BYTES,
  createValuePacker,
  describeInstance,
  DATABASE_PREFIXES,
  databaseOfKey,
  encodeLockValue,
  keyKindOf,
  limits,
  nextSlotIn,
  PLACEHOLDER_MARK,
  startsWith,
  tagStatePrefix,
  writeCollectionHeader,
} from '../../src/index.ts'

const { pack } = createValuePacker(describeInstance)
const lock = { id: 'a'.repeat(32), ttl: 5_000, holder: 'host' }
const head = new Uint8Array(COLLECTION_HEADER_BYTES)
writeCollectionHeader(head, { type: 'zset', id: new Uint8Array(8), length: 1, pageBytes: 0 })

test.each([
  ['a held lock', 'job', encodeLockValue(lock), 'lock'],
  ['a lock that a client wrote back', 'job', pack({ quorateLock: lock.id, ttl: 5, holder: '' }), 'lock'],
  [
    'the record of a periodic job',
    'job:once',
    pack({ startedAt: 1_800_000_000_000, keptMs: 7_200_000 }),
    'lock',
  ],
  ['the same record under another name', 'job', pack({ startedAt: 1, keptMs: 2 }), 'string'],
  ['another object under such a name', 'job:once', pack({ startedAt: 1 }), 'string'],
  ['an object that only begins like a lock', 'job', pack({ quorateLock: 1 }), 'string'],
  ['a lock with a nested field', 'job', pack({ quorateLock: [[]], ttl: 5, holder: '' }), 'string'],
  ['a truncated lock', 'job', encodeLockValue(lock).subarray(0, 20), 'string'],
  ['a placeholder', 'page', Uint8Array.of(...PLACEHOLDER_MARK, ...new Uint8Array(8)), 'placeholder'],
  ['the head of a sorted set', 'ranks', head, 'zset'],
  ['the state of a tag', `${tagStatePrefix('app:')}head`, pack(1), 'tagState'],
  ['an empty value', 'empty', new Uint8Array(0), 'string'],
])('%s has its kind', (_, key, bytes, kind) => {
  expect(keyKindOf(Buffer.from(key), { type: 'bytes', bytes })).toBe(kind)
})

test('a key belongs to the database of its prefix, to database 0 without one, and to none if the prefix only looks like one', async () => {
  const start = fc.constantFrom('', '\0', '\0d', '\0db', '\0db', '\0db')
  const parts = fc.array(fc.constantFrom('\0', '\0', '0', '1', '6', '16', '31', '{16}', '{31}', 'x'), {
    maxLength: 6,
  })
  await fc.assert(
    fc.property(start, parts, (first, rest) => {
      const name = first + rest.join('')
      const key = Buffer.from(name)
      const known = DATABASE_PREFIXES.findIndex((prefix) => startsWith(key, prefix)) + 1
      expect(databaseOfKey(key)).toBe(known === 0 && /^\0db\d{1,4}\0/.test(name) ? -1 : known)
    }),
    { numRuns: 2_000 },
  )
})

test('nextSlotIn returns the lowest slot of a bitmap from any slot on', async () => {
  const slot = fc.nat(limits.slots - 1)
  await fc.assert(
    fc.property(fc.array(slot), fc.nat(limits.slots), (slots, start) => {
      const bitmap = new Uint8Array(limits.slots / 8)
      for (const one of slots) bitmap[one >> 3] = (bitmap[one >> 3] ?? 0) | (1 << (one & 7))
      for (const from of [start, ...slots, ...slots.map((one) => one + 1)])
        expect(nextSlotIn(bitmap, from)).toBe(Math.min(limits.slots, ...slots.filter((one) => one >= from)))
    }),
  )
})
