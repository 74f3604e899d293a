// The bytes that a codec of the user gets, and that `raw` returns, through a real node.
import { type Codec, compressed, type Keyspace } from '@quorate/client'
import { afterAll, describe, expect, test } from 'vitest'
import { createTestCache } from '../src/index.ts'

const cache = await createTestCache({ nearCacheBytes: 1_000_000 })
afterAll(() => cache.close())

/** Takes the whole `buffer` for the value, so a slice of a shared buffer shows as a wrong length. */
const floats: Codec = {
  encode: (value) => new Uint8Array((value as Float32Array).buffer),
  decode: (bytes) => new Float32Array(bytes.buffer),
}
const floatsOf = (fill: number, bytes: number): ArrayBufferView => new Float32Array(bytes / 4).fill(fill)
const bytesOf = (fill: number, bytes: number): ArrayBufferView => new Uint8Array(bytes).fill(fill)
const contentOf = (value: unknown): string => Buffer.from((value as ArrayBufferView).buffer).toString('hex')

const KEYS = ['{k}a', '{k}b']

/** Each path returns the values that it has read for `KEYS`, which hold `values`. */
const paths: Record<string, (space: Keyspace, values: ArrayBufferView[]) => Promise<unknown[]>> = {
  get: (space) => Promise.all(KEYS.map((key) => space.get(key))),
  getEntry: (space) => Promise.all(KEYS.map(async (key) => (await space.getEntry(key))?.value)),
  getMany: async (space) => [...(await space.getMany(KEYS)).values()],
  'a near cache': async (space) => {
    for (let round = 0; round < 3; round += 1) await space.getMany(KEYS, { consistency: 'lease' })
    return Promise.all(KEYS.map((key) => space.get(key, { consistency: 'lease' })))
  },
  scan: async (space) => {
    const values: unknown[] = []
    for await (const { value } of space.scan()) values.push(value)
    return values
  },
  'a lost condition': (space, [value]) =>
    Promise.all(
      KEYS.map(async (key) => {
        const result = await space.set(key, value, { ifAbsent: true })
        return result.applied ? null : result.value
      }),
    ),
  update: async (space) => {
    const seen: unknown[] = []
    await Promise.all(KEYS.map((key, at) => space.update(key, (value) => (seen[at] = value))))
    return seen
  },
  'getOrSet with tags': (space, values) =>
    Promise.all(
      values.map(async (value, at) => {
        const load = (): Promise<unknown> =>
          space.getOrSet(`new${at}`, () => value, { ttl: '1h', tags: ['tag'] })
        const [, shared] = await Promise.all([load(), load()])
        expect(contentOf(await load())).toBe(contentOf(value))
        return shared
      }),
    ),
  watch: async (space, values) => {
    const watch = space.watch({ prefix: '{k}' })
    await watch.ready
    await space.transact(KEYS.map((key, at) => ({ op: 'set', key, value: values[at] })))
    const events = [await watch.next(), await watch.next()]
    await watch.return()
    return events.map(({ value }) => (value?.type === 'set' ? value.value : null))
  },
}

describe.each([
  ['a codec of the user', floats, floatsOf, 100],
  ['raw', 'raw', bytesOf, 100],
  ['raw with short values', 'raw', bytesOf, 64],
  ['a compressed codec of the user', compressed(floats), floatsOf, 1_024],
  ['compressed raw', compressed('raw'), bytesOf, 1_024],
] as const)('%s', (name, codec, valueOf, bytes) => {
  test.each(Object.entries(paths))('gets bytes that fill their buffer from %s', async (path, read) => {
    const space = cache.keyspace(`${name}:${path}:`, { codec, near: path === 'a near cache' })
    const values = [valueOf(1, bytes), valueOf(2, bytes)]
    await space.setMany(KEYS.map((key, at) => [key, values[at]] as const))
    expect((await read(space, values)).map(contentOf)).toEqual(values.map(contentOf))
  })
})
