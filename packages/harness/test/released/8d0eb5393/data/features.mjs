// Writes the kind of data that is new in this release, and checks it: values of kilobytes, which a checkpoint puts into value files.
// `writeAll` also writes the data of 81f21308, and takes a name for its keys, a client and an ioredis client.
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { writeAll as writeEarlier } from '../../81f21308/data/features.mjs'

export { checkFilter, preferLeaders } from '../../81f21308/data/features.mjs'

/** The first document is too small for a value file, and stays in LevelDB. */
const lengths = [2_000, 3_100, 4_096, 5_000, 20_000, 70_000, 300_000]

/** Returns the stored keys. */
export const keysOf = (name) => lengths.map((length) => `${name}:document:${length}`)

/** Repeats a hash of the key, so that the text compresses well, but bytes from another place of a file differ. */
export const documentOf = (key) =>
  ''.padEnd(Number(key.split(':').at(-1)), `${createHash('sha256').update(key).digest('base64')}\n`)

export async function writeAll(name, clients) {
  await writeEarlier(name, clients)
  for (const key of keysOf(name)) await clients.cache.set(key, documentOf(key))
}

export async function checkDocuments(name, { cache }) {
  for (const key of keysOf(name)) assert.ok((await cache.get(key)) === documentOf(key), `${key} is whole`)
}

/** The checkpoint points to the old values of these keys in value files, and only the log knows that they have changed. */
export const changed = { replaced: 'changed:replaced:4000', deleted: 'changed:deleted:4000' }

export async function change(when, { cache }) {
  if (when === 'early') for (const key of Object.values(changed)) await cache.set(key, documentOf(key))
  else await Promise.all([cache.set(changed.replaced, 'short'), cache.del(changed.deleted)])
}

export async function checkChanged({ cache }) {
  assert.deepEqual(await cache.getMany(Object.values(changed)), new Map([[changed.replaced, 'short']]))
}
