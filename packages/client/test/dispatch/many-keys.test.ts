// `getMany`, `setMany` and `delMany` of more keys than a client allows under way.
import { QuorateError, resultsByKey } from '@quorate/protocol'
import { expect, onTestFinished, test, vi } from 'vitest'
import { UserOperations } from '../../src/dispatch/user-operations.ts'
import { OUTSTANDING_OPERATIONS_MAX } from '../../src/limits.ts'
import { createScripted, ending } from '../support/scripted.ts'

const keysTo = (length: number): string[] => Array.from({ length }, (_, at) => `key:${at}`)
const keys = keysTo(5)
const entries = keys.map((key, at) => [key, at] as const)
const failures = (results: ReadonlyMap<string, unknown>): QuorateError[] =>
  [...results.values()].filter((result) => result instanceof QuorateError)

/** Returns a client that is always half full, so that a few keys show what otherwise takes 50,000. */
function crowdedClient(): ReturnType<typeof createScripted> {
  const spy = vi.spyOn(UserOperations.prototype, 'isHalfFull', 'get').mockReturnValue(true)
  onTestFinished(() => spy.mockRestore())
  return createScripted()
}

test('a getMany beyond the limit of outstanding operations reads all keys, and lets other operations through', async () => {
  const { cluster, cache, events } = await createScripted()
  const many = keysTo(OUTSTANDING_OPERATIONS_MAX + 1)
  await cluster.time.until(cache.set(`key:${OUTSTANDING_OPERATIONS_MAX}`, 'last'))
  const reads = await cluster.time.until(Promise.all([cache.getMany(many), cache.get('warm up')]))
  expect(reads).toEqual([new Map([[many.at(-1), 'last']]), 0])
  expect(events.length).toBe(many.length + 2)
})

test('batch keys that wait for capacity are all served, with results in the order of the call', async () => {
  const { cluster, cache, commands } = await crowdedClient()
  expect(failures(await cluster.time.until(cache.setMany(entries)))).toEqual([])
  expect([...(await cluster.time.until(cache.getMany(keys)))]).toEqual(entries)
  expect([...(await cluster.time.until(cache.delMany(keys)))]).toEqual(keys.map((key) => [key, true]))
  expect(commands()).toHaveLength(2 * keys.length)
})

test('one deadline covers all keys of a batch, and keys that were not sent by then end as not-done', async () => {
  const { cluster, cache } = await crowdedClient()
  cluster.script = () => 'silent'
  const startedAt = cluster.time.nowMs
  const results = failures(await cluster.time.until(resultsByKey(cache.setMany(entries, { timeout: 1_000 }))))
  expect(cluster.time.nowMs - startedAt).toBeLessThan(1_010)
  expect(results.map(({ code, outcome }) => `${code} ${outcome}`)).toEqual(
    keys.map((_, at) => (at === 0 ? 'TIMEOUT unknown' : 'TIMEOUT not-done')),
  )
})

test('a getMany that has failed asks for no more keys', async () => {
  const { cluster, cache, events } = await crowdedClient()
  await cluster.time.until(cache.keyspace('key:', { codec: 'json' }).set('1', { of: 'another codec' }))
  expect(await cluster.time.until(ending(cache.getMany(keys)))).toMatchObject({ code: 'VALUE_INVALID' })
  await cluster.time.run(1_000)
  expect(events.filter(({ op }) => op === 'get')).toHaveLength(2)
})

test('close with a timeout lets the waiting keys of a batch finish, and then returns at once', async () => {
  const { cluster, cache } = await crowdedClient()
  const startedAt = cluster.time.nowMs
  const writing = cache.setMany(entries)
  await cluster.time.until(cache.close({ timeout: 5_000 }))
  expect(failures(await cluster.time.until(writing))).toEqual([])
  expect(cluster.time.nowMs - startedAt).toBeLessThan(1_000)
})
