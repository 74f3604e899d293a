// Writes the kind of data that is new in this release, and checks it: a string whose edits are logged as several ranges. Each function
// takes a name for its keys, and an ioredis client. The check changes the data, so it runs once.
import assert from 'node:assert/strict'

/** The labels that `write.mjs` prefers. The script of 02fa112 gives both to n1. */
export const preferLeaders = { early: { host: 'h7' }, late: { zone: 'a' } }

const FILTER_BYTES = 65_536
/** Each list is one command, whose bits are far enough apart to become separate ranges. The last bit makes the string longer. */
const edits = [
  [0, 100_003, 400_005],
  [9, 200_001, 8 * FILTER_BYTES + 70],
]

/** Returns the stored keys. */
export const keysOf = (name) => [`${name}:filter`]

const setBits = (redis, key, offsets) =>
  redis.bitfield(key, ...offsets.flatMap((offset) => ['SET', 'u1', offset, 1]))

export async function writeAll(name, { redis }) {
  await redis.select(0)
  await redis.set(`${name}:filter`, Buffer.alloc(FILTER_BYTES))
  for (const offsets of edits) await setBits(redis, `${name}:filter`, offsets)
}

export async function checkFilter(name, { redis }) {
  await redis.select(0)
  const more = [17, 300_002]
  assert.deepEqual(await setBits(redis, `${name}:filter`, more), [0, 0])
  const offsets = [...edits.flat(), ...more]
  const bytes = Buffer.alloc((Math.max(...offsets) >> 3) + 1)
  for (const offset of offsets) bytes[offset >> 3] |= 0x80 >> (offset % 8)
  assert.ok(bytes.equals(await redis.getBuffer(`${name}:filter`)), 'the filter has the bits of all edits')
}
