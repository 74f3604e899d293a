// The errors of requests that a node refuses or never answers name their calls (docs/guide/errors.md).
import { expect, test } from 'vitest'
import { QuorateError } from '../../src/index.ts'
import { inVirtualTime } from '../support/loaders.ts'
import { refused } from '../support/scripted.ts'

async function namesOf(calls: Promise<unknown>[]): Promise<unknown[]> {
  const errors = await Promise.all(calls.map((call) => call.catch((error: unknown) => error)))
  return (errors as QuorateError[]).map(({ operation, key }) => `${operation} ${String(key)}`)
}

test('calls that time out together each name their own key', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    cluster.script = () => 'silent'
    const calls = [cache.get('a'), cache.has('b'), cache.set('c', 1), cache.del(Buffer.from('d'))]
    expect(await namesOf(calls)).toEqual(['get a', 'has b', 'set c', 'del d'])
  }))

test('calls that share a failed lookup of a tag each name their own key', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    await cache.setMany(Object.entries({ a: 1, b: 2, c: 3 }), { tags: ['news'] })
    let reads = 0
    cluster.script = () => ((reads += 1) === 1 ? 'serve' : refused('NOT_ALLOWED'))
    const calls = [cache.get('a'), cache.getEntry('b'), cache.getOrSet('c', () => 0)]
    expect(await namesOf(calls)).toEqual(['get a', 'getEntry b', 'getOrSet c'])
  }))

test("a codec's own error keeps its class and its fields", () =>
  inVirtualTime(async ({ cache }) => {
    class SchemaError extends QuorateError {}
    const setFailing = (error: Error): Promise<unknown> => {
      const fail = (): never => {
        throw error
      }
      return cache.keyspace('k', { codec: { encode: fail, decode: fail } }).set('ey', {})
    }
    const subclassed = new SchemaError('VALUE_INVALID', 'not-done', 'no name')
    await expect(setFailing(subclassed)).rejects.toBe(subclassed)
    const extended = Object.assign(new QuorateError('VALUE_INVALID', 'not-done', 'no name'), { status: 422 })
    await expect(setFailing(extended)).rejects.toMatchObject({ status: 422, operation: 'set' })
  }))
