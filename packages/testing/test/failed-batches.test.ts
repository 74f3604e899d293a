// A `setMany` or `delMany` rejects if one of its keys has failed (docs/guide/client.md, "Many keys").
import { inspect } from 'node:util'
import { type Cache, type Keyspace, QuorateError } from '@quorate/client'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createTestCache } from '../src/index.ts'

type View = Pick<Keyspace<unknown>, 'get' | 'set' | 'setMany' | 'delMany'>

const TOO_LONG = 'secret'.repeat(3_000)

async function failureOf(call: Promise<unknown>): Promise<QuorateError> {
  const error = await call.catch((thrown: unknown) => thrown)
  expect(error).toBeInstanceOf(QuorateError)
  return error as QuorateError
}

const endsOf = ({ results = new Map() }: QuorateError): unknown[] =>
  Array.from(results, ([key, end]) => [key, end instanceof QuorateError ? `${end.code} ${end.outcome}` : end])

describe.each<[string, (cache: Cache) => View]>([
  ['a cache', (cache) => cache],
  ['a keyspace', (cache) => cache.keyspace('p:')],
  ['a keyspace with tags', (cache) => cache.keyspace('p:', { tags: ['all'] })],
  ['a keyspace of a database', (cache) => cache.database(3).keyspace('p:')],
])('in %s', (_, viewOf) => {
  async function open() {
    const cache = await createTestCache()
    onTestFinished(() => cache.close())
    return { cache, view: viewOf(cache) }
  }

  test('a setMany that wrote only some keys rejects as unknown, after the others have been written', async () => {
    const { view } = await open()
    const error = await failureOf(view.setMany(Object.entries({ bad: () => 1, 'token:secret': 1 })))
    expect(error).toMatchObject({ code: 'VALUE_INVALID', outcome: 'unknown', operation: 'setMany' })
    expect(error.key).toMatch(/^(p:)?bad$/)
    expect(endsOf(error)).toEqual([
      ['bad', 'VALUE_INVALID not-done'],
      ['token:secret', { applied: true, version: expect.any(Number) }],
    ])
    expect(inspect(error, { depth: null })).not.toContain('secret')
    expect(await view.get('token:secret')).toBe(1)
  })

  test('a delMany that deleted only some keys rejects as unknown', async () => {
    const { view } = await open()
    await view.set('a', 1)
    const error = await failureOf(view.delMany(['a', TOO_LONG]))
    expect(error).toMatchObject({ code: 'KEY_INVALID', outcome: 'unknown', operation: 'delMany' })
    expect(endsOf(error)).toEqual([
      ['a', true],
      [TOO_LONG, 'KEY_INVALID not-done'],
    ])
  })

  test('a setMany is not-done if every key is', async () => {
    const { cache, view } = await open()
    await cache.goAway()
    const error = await failureOf(view.setMany(Object.entries({ a: 1, b: 2 })))
    expect(error).toMatchObject({ code: 'CANNOT_CONNECT', outcome: 'not-done', operation: 'setMany' })
    expect(endsOf(error)).toEqual(['a', 'b'].map((key) => [key, 'CANNOT_CONNECT not-done']))
  })
})

test("a setMany has its results if a codec throws an error of the application's own class", async () => {
  class CodecError extends QuorateError {}
  const encode = (): never => {
    throw new CodecError('VALUE_INVALID', 'not-done', 'only integers')
  }
  const cache = await createTestCache()
  onTestFinished(() => cache.close())
  const view = cache.keyspace('p:', { codec: { encode, decode: () => null } })
  expect(endsOf(await failureOf(view.setMany(Object.entries({ bad: 'text', good: 1 }))))).toEqual([
    ['bad', 'VALUE_INVALID not-done'],
    ['good', { applied: true, version: expect.any(Number) }],
  ])
})
