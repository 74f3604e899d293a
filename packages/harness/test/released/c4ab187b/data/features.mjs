// Writes the kinds of data that are new in this release, and checks them: long keys, bitmaps and counters of 64 bits. Each function takes a
// name for its keys, a client of Quorate, and an ioredis client. The checks change the data, so each runs once.
import assert from 'node:assert/strict'
import { largeText } from '../../b404f5d9/data/features.mjs'
import { selectStored } from '../../support/databases.mjs'

const KEY_BYTES_MAX = 16_384
const DATABASE = 24

/** Long keys differ only in their last bytes, so a key that was cut short shows. */
const longKey = (name, end, bytes = KEY_BYTES_MAX) => `${name}:`.padEnd(bytes - end.length, 'k') + end

/** The shortest key that 0.5.0 refuses, and the longest key. */
const entriesOf = (name) => [
  [longKey(name, 'first', 1_025), { bytes: 1_025 }],
  [longKey(name, 'longest'), { bytes: KEY_BYTES_MAX }],
]

/** Enough fields for a hash with pages, whose owner record names the long key. */
const fields = Object.fromEntries(Array.from({ length: 600 }, (_, at) => [`field:${at}`, `value:${at}`]))

/** The large bitmap ends beyond 1 MiB. Neither bitmap is valid as UTF-8. */
const bitmaps = { 'small-bitmap': [0, 9, 100], 'large-bitmap': [0, 4_000_001, 8 * 2 ** 20 + 800] }

/** Each counter is the sum of two increments, and no double holds it. */
const counters = {
  'above-doubles': [2n ** 53n, 1n],
  greatest: [2n ** 63n - 2n, 1n],
  least: [-(2n ** 63n) + 2n, -1n],
}

/** Returns the stored keys. */
export function keysOf(name) {
  const inDatabase = [longKey(name, 'hash'), longKey(name, 'text'), `${name}:totals`]
  return [
    ...entriesOf(name).map(([key]) => key),
    longKey(name, 'paged'),
    ...Object.keys({ ...bitmaps, ...counters }).map((key) => `${name}:${key}`),
    ...inDatabase.map((key) => `\0db${DATABASE}\0{${DATABASE}}${key}`),
  ]
}

export async function writeAll(name, { cache, redis, plain }) {
  for (const [key, value] of entriesOf(name)) await cache.set(key, value)
  await cache.set(longKey(name, 'deleted'), 1)
  await cache.del(longKey(name, 'deleted'))

  await redis.select(0)
  // The edits change only some pages of the string.
  await redis.set(longKey(name, 'paged'), largeText(name))
  await redis.setrange(longKey(name, 'paged'), 500_000, 'edited')
  await redis.append(longKey(name, 'paged'), 'end')
  for (const [key, offsets] of Object.entries(bitmaps))
    for (const offset of offsets.toReversed()) await redis.setbit(`${name}:${key}`, offset, 1)
  for (const [key, increments] of Object.entries(counters))
    for (const increment of increments) await redis.incrby(`${name}:${key}`, String(increment))

  // The prefix of the database makes these stored keys longer than 16 KiB.
  const database = await selectStored({ redis, plain }, DATABASE)
  await database.hset(longKey(name, 'hash'), fields)
  await database.set(longKey(name, 'text'), 'in a database')
  await database.hincrby(`${name}:totals`, 'bytes', String(2n ** 60n + 1n))
}

export async function checkLongKeys(name, { cache, redis }) {
  for (const [key, value] of entriesOf(name)) assert.deepEqual(await cache.get(key), value)
  assert.equal(await cache.has(longKey(name, 'deleted')), false)
  const text = largeText(name)
  await redis.select(0)
  const paged = await redis.get(longKey(name, 'paged'))
  assert.ok(paged === `${text.slice(0, 500_000)}edited${text.slice(500_006)}end`, 'the string has its edits')
}

export async function checkBitmaps(name, { redis }) {
  await redis.select(0)
  for (const [suffix, offsets] of Object.entries(bitmaps)) {
    const key = `${name}:${suffix}`
    const bytes = Buffer.alloc((offsets.at(-1) >> 3) + 1)
    for (const offset of offsets) bytes[offset >> 3] |= 0x80 >> (offset % 8)
    assert.ok(bytes.equals(await redis.getBuffer(key)), `${key} is whole`)
    assert.deepEqual([await redis.setbit(key, offsets[1], 0), await redis.setbit(key, 50, 1)], [1, 0])
    assert.deepEqual([await redis.bitcount(key), await redis.bitpos(key, 1, 1)], [offsets.length, 50])
  }
}

export async function checkCounters(name, { redis }) {
  await redis.select(0)
  await assert.rejects(redis.incr(`${name}:greatest`), /overflow/)
  for (const [suffix, [first, second]] of Object.entries(counters)) {
    const key = `${name}:${suffix}`
    assert.equal(await redis.get(key), String(first + second))
    await redis.decrby(key, String(second))
    assert.equal(await redis.get(key), String(first))
  }
}

export async function checkDatabase(name, clients) {
  const redis = await selectStored(clients, DATABASE)
  assert.equal(await redis.get(longKey(name, 'text')), 'in a database')
  assert.equal(await redis.hset(longKey(name, 'hash'), 'new', 'value'), 1)
  assert.deepEqual(await redis.hgetall(longKey(name, 'hash')), { ...fields, new: 'value' })
  await redis.hincrby(`${name}:totals`, 'bytes', 2)
  assert.equal(await redis.hget(`${name}:totals`, 'bytes'), String(2n ** 60n + 3n))
}

export const checks = [checkLongKeys, checkBitmaps, checkCounters, checkDatabase]
