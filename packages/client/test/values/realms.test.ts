// Data of another realm is plain data too. `vm` contexts, test runners and prompts make such data.
import { runInNewContext } from 'node:vm'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { resolveCodec } from '../../src/index.ts'
import { decodeUserValue, encodeUserValue } from '../../src/values/value.ts'
import { createScripted, ending } from '../support/scripted.ts'

const foreign = (code: string): unknown => runInNewContext(`(${code})`)
const parseThere = foreign('JSON.parse') as typeof JSON.parse
const bytesThere = foreign('Uint8Array') as typeof Uint8Array

test.each(['msgpack', 'json'] as const)(
  'plain data of another realm comes back equal through %s',
  async (name) => {
    const codec = resolveCodec(name)
    const text = fc.json().filter((json) => !json.includes('__proto__'))
    const property = fc.property(text, (json) => {
      const back = decodeUserValue(encodeUserValue(parseThere(json), codec), codec)
      expect(back).toStrictEqual(JSON.parse(json))
    })
    await fc.assert(property)
  },
)

test('every operation accepts a Uint8Array of another realm as a key, as a value, and inside a value', async () => {
  const { cluster, cache } = await createScripted()
  const { time } = cluster
  const key = bytesThere.of(65, 66)
  const value = {
    mixed: [1, bytesThere.of(1, 2)],
    here: Uint8Array.of(3),
    bare: foreign('Object.create(null)'),
  }
  await time.until(cache.set(key, value))
  expect(await time.until(cache.get('AB'))).toStrictEqual({
    mixed: [1, Uint8Array.of(1, 2)],
    here: Uint8Array.of(3),
    bare: {},
  })
  expect((await time.until(cache.getMany([key]))).get(key)).toBeDefined()
  const raw = cache.keyspace<Uint8Array>('raw:', { codec: 'raw' })
  await time.until(raw.set(key, bytesThere.of(7)))
  expect(await time.until(raw.get('AB'))).toStrictEqual(Uint8Array.of(7))
  const found = await time.until(cache.scan(bytesThere.of(65)).next())
  expect(found.value?.key).toStrictEqual(Uint8Array.of(65, 66))
  await time.until(cache.update(key, () => foreign('[{ a: 1 }]')))
  expect(await time.until(cache.get('AB'))).toStrictEqual([{ a: 1 }])
  expect(await time.until(cache.getOrSet('loaded', async () => foreign('({ b: [2] })')))).toEqual({ b: [2] })
  expect(await time.until(cache.get('loaded'))).toStrictEqual({ b: [2] })
  expect(await time.until(cache.del(key))).toBe(true)
})

test.each([
  'new (class Day extends Date {})(0)',
  'new (class Index extends Map {})()',
  'new (class Point { x = 1 })()',
  'new (class Points extends Array {})()',
  'Object.create(Object.create({}))',
  'Object.create({})',
  'Object.setPrototypeOf([1], [])',
  '[,1]',
  'new Float64Array(1)',
  'new Error("x")',
])('a value of another realm is refused if it would not be decoded equal: %s', async (code) => {
  const { cache } = await createScripted()
  const { outcome, ...end } = (await ending(cache.set('key', foreign(code)))) as Record<string, unknown>
  expect([end['code'], outcome]).toEqual(['VALUE_INVALID', 'not-done'])
})
