// A read that several callers of the Redis port share ends at a refusal that may concern only one of them.
import type { RawClient } from '@quorate/protocol'
import { expect, it } from 'vitest'
import type { ScriptedResponse } from '../support/fake-cluster.ts'
import { createScripted, ending, refused } from '../support/scripted.ts'

/** The first read request gets the response, and later ones are served. */
async function readAfter(response: ScriptedResponse, ...keys: string[]) {
  const { cluster, cache } = await createScripted()
  await cluster.time.until(cache.set('k', 7))
  const responses = [response]
  cluster.script = () => responses.pop() ?? 'serve'
  const reading = (cache as unknown as RawClient).readRaw(keys.map((key) => Buffer.from(key)))
  return cluster.time.until(ending(reading.then((values) => values.map((value) => value?.integer ?? value))))
}

it('a shared read is retried whole after a broken connection, and gives the values in the order of its keys', async () => {
  expect(await readAfter('cut', 'missing', 'k', 'other')).toEqual({ ok: [null, 7, null] })
})

it.each([
  ['NOT_ALLOWED', { code: 'NOT_ALLOWED', outcome: 'not-done' }],
  ['OVERLOADED', { ok: [7] }],
] as const)(
  'after %s, a shared read gives no values, but a single read ends as any call does',
  async (code, single) => {
    expect(await readAfter(refused(code), 'k', 'other')).toStrictEqual({ ok: ['refused', 'refused'] })
    expect(await readAfter(refused(code), 'k')).toEqual(single)
  },
)

it('a shared read that is too late is not split, because each part would get a new deadline', async () => {
  const { cluster, cache } = await createScripted()
  cluster.script = () => ({ ...refused('OVERLOADED'), reason: 'read_deadline' })
  const reading = (cache as unknown as RawClient).readRaw([Buffer.from('k'), Buffer.from('other')])
  expect(await cluster.time.until(ending(reading))).toEqual({ code: 'OVERLOADED', outcome: 'not-done' })
})
