import { AsyncLocalStorage } from 'node:async_hooks'
import { expect, test } from 'vitest'
import { connect, type UpdateOptions } from '../../src/index.ts'
import { must } from '../support/fake-cluster.ts'
import { createScripted, ending, open, type Scripted } from '../support/scripted.ts'

test('update writes the result of its function, also for a missing key, and writes nothing for undefined', async () => {
  const { cluster, cache } = await createScripted()
  const run = <T>(promise: Promise<T>) => cluster.time.until(promise)
  const first = await run(cache.update<number[]>('list', (list = []) => [...list, 1]))
  expect(first).toEqual({ applied: true, version: expect.any(Number), value: [1] })
  const second = await run(cache.update<number[]>('list', async (list = []) => [...list, 2]))
  expect(second.value).toEqual([1, 2])
  expect(await run(cache.update('list', () => undefined))).toEqual({ ...second, applied: false })
  expect(await run(cache.update('none', () => undefined))).toEqual({
    applied: false,
    version: 0,
    value: undefined,
  })
  expect(await run(cache.get('none'))).toBeUndefined()
  await run(cache.close())
})

/** Returns how long an entry of the fake cluster has to live, about, and whether it may be evicted. */
function expiryOf({ cluster }: Scripted, key: string): { readonly ttl: number; readonly evict: boolean } {
  const { expiresAt = 0, pinned = false } = must(cluster.group(1).entries.get(key))
  return {
    ttl: expiresAt === 0 ? 0 : Math.round((expiresAt - cluster.logTime()) / 1_000) * 1_000,
    evict: !pinned,
  }
}

test('update keeps the entry’s time to live and evict flag unless its options override them', async () => {
  const scripted = await createScripted()
  const { cluster, cache } = scripted
  const run = <T>(promise: Promise<T>) => cluster.time.until(promise)
  const add = (options: UpdateOptions = {}) =>
    run(cache.update<number>('lock', (count = 0) => count + 1, options))
  await run(cache.set('lock', 1, { ttl: 60_000, evict: false }))
  await add()
  expect(expiryOf(scripted, 'lock')).toEqual({ ttl: 60_000, evict: false })
  await add({ evict: false })
  expect(expiryOf(scripted, 'lock')).toEqual({ ttl: 60_000, evict: false })
  const { version } = await add({ ttl: 120_000 })
  expect(expiryOf(scripted, 'lock')).toEqual({ ttl: 120_000, evict: false })
  expect((await run(cache.getEntry('lock')))?.version).toBe(version)
  await add({ ttl: 30_000, evict: true })
  expect(expiryOf(scripted, 'lock')).toEqual({ ttl: 30_000, evict: true })
  await run(cache.persist('lock'))
  await add()
  expect(expiryOf(scripted, 'lock')).toEqual({ ttl: 0, evict: true })
  expect(await run(cache.get('lock'))).toBe(6)
  await run(cache.del('lock'))
  await add({ ttl: 30_000, evict: false })
  expect(expiryOf(scripted, 'lock')).toEqual({ ttl: 30_000, evict: false })
  await run(cache.close())
})

test('update never inherits a fill lease’s ttl', async () => {
  const scripted = await createScripted()
  const { cluster, cache } = scripted
  const run = <T>(promise: Promise<T>) => cluster.time.until(promise)
  const loading = cache.getOrSet('page', () => new Promise<string>(() => undefined)).catch(() => 'given up')
  await cluster.time.run(100)
  await run(cache.update('page', () => 'written'))
  expect(expiryOf(scripted, 'page').ttl).toBe(0)
  await run(cache.close())
  expect(await loading).toBe('given up')
})

test('a hundred concurrent updates of one client all apply in order, and a slow update blocks no other update', async () => {
  const { cluster, cache } = await createScripted()
  const run = <T>(promise: Promise<T>) => cluster.time.until(promise)
  const numbers = Array.from({ length: 100 }, (_, item) => item)
  const append = (item: number) => cache.update<number[]>('list', (list = []) => [...list, item])
  await run(Promise.all(numbers.map(append)))
  expect(await run(cache.get('list'))).toEqual(numbers)

  const hanging = ending(cache.update('list', () => new Promise<number[]>(() => undefined)))
  const controller = new AbortController()
  const aborted = ending(cache.update('list', () => [-1], { signal: controller.signal }))
  const begun = cluster.time.nowMs
  controller.abort()
  await run(append(100))
  expect(cluster.time.nowMs - begun).toBeLessThan(600)
  expect(await run(aborted)).toEqual({ code: 'ABORTED', outcome: 'not-done' })
  expect(await run(hanging)).toEqual({ code: 'TIMEOUT', outcome: 'not-done' })
  await run(cache.close())
})

test.each([
  [2, 50],
  [2, 100],
  [6, 20],
])(
  'all updates succeed when %i clients each make %i concurrent updates of one key',
  async (clients, changes) => {
    const { cluster } = await createScripted()
    const run = <T>(promise: Promise<T>) => cluster.time.until(promise)
    const all = await run(
      Promise.all(
        Array.from({ length: clients }, () => connect(cluster.addresses, { runtime: cluster.runtime })),
      ),
    )
    const updates = all.flatMap((cache) =>
      Array.from({ length: changes }, () => ending(cache.update<number>('count', (count = 0) => count + 1))),
    )
    const ends = await run(Promise.all(updates))
    expect(ends.filter((end) => !('ok' in end))).toEqual([])
    expect(await run(must(all[0]).get('count'))).toBe(clients * changes)
  },
)

test('an update that conflicts on every allowed attempt fails with CONFLICT as not-done', async () => {
  const { cluster, cache } = await createScripted()
  let calls = 0
  const outside = AsyncLocalStorage.snapshot()
  const losing = cache.update<number>(
    'key',
    async () => {
      calls += 1
      await outside(() => cache.set('key', { of: 'others', calls }))
      return -1
    },
    { attempts: 3 },
  )
  expect(await ending(cluster.time.until(losing))).toEqual({ code: 'CONFLICT', outcome: 'not-done' })
  expect(calls).toBe(3)
  expect(await cluster.time.until(cache.get('key'))).toEqual({ of: 'others', calls: 3 })
  await cluster.time.until(cache.close())
})

test('an update whose write ends as unknown does not run again', async () => {
  const { cluster, cache, say } = await createScripted()
  let calls = 0
  say(...Array.from({ length: 100 }, () => open()))
  const update = cache.update<number>(
    'key',
    () => {
      calls += 1
      return calls
    },
    { timeout: 900 },
  )
  expect(await ending(cluster.time.until(update))).toMatchObject({ outcome: 'unknown' })
  expect(calls).toBe(1)
  await cluster.time.until(cache.close())
})

test('an update applies once and succeeds if the reply to its write is lost', async () => {
  const { cluster, cache, say } = await createScripted()
  await cluster.time.until(cache.set('n', [0]))
  say('applyAndCut')
  const updated = await cluster.time.until(cache.update<number[]>('n', ([n = 0] = []) => [n + 1]))
  expect(updated).toMatchObject({ applied: true, value: [1] })
  expect(await cluster.time.until(cache.get('n'))).toEqual([1])
  await cluster.time.until(cache.close())
})

test('update rejects with the error that its function throws, and writes nothing', async () => {
  const { cluster, cache, commands } = await createScripted()
  const mistake = new Error('mine')
  const fail = (): never => {
    throw mistake
  }
  await expect(cluster.time.until(cache.update('key', fail))).rejects.toBe(mistake)
  await expect(cluster.time.until(cache.update('key', () => Promise.reject(mistake)))).rejects.toBe(mistake)
  expect(commands()).toEqual([])
  await cluster.time.until(cache.close())
})

test('an update with a hanging function ends on timeout, abort or close, and writes nothing', async () => {
  const { cluster, cache, commands } = await createScripted()
  const hang = () => new Promise<number>(() => undefined)
  expect(await ending(cluster.time.until(cache.update('key', hang, { timeout: 300 })))).toEqual({
    code: 'TIMEOUT',
    outcome: 'not-done',
  })
  const controller = new AbortController()
  const aborted = ending(cache.update('key', hang, { signal: controller.signal }))
  await cluster.time.run(50)
  controller.abort()
  expect(await aborted).toEqual({ code: 'ABORTED', outcome: 'not-done' })
  const closed = ending(cache.update('key', hang))
  await cluster.time.run(50)
  await cluster.time.until(cache.close({ timeout: 0 }))
  expect(await closed).toEqual({ code: 'CLOSED', outcome: 'not-done' })
  expect(commands()).toEqual([])
})

test('an abort before an update keeps its function from running, and an abort afterwards changes nothing', async () => {
  const { cluster, cache } = await createScripted()
  let calls = 0
  const count = () => (calls += 1)
  const before = AbortSignal.abort(new Error('too late'))
  expect(await ending(cluster.time.until(cache.update('key', count, { signal: before })))).toEqual({
    code: 'ABORTED',
    outcome: 'not-done',
  })
  expect(calls).toBe(0)
  const controller = new AbortController()
  await cluster.time.until(cache.update('key', count, { signal: controller.signal }))
  controller.abort()
  expect(await cluster.time.until(cache.get('key'))).toBe(1)
  await cluster.time.until(cache.close())
})

test('update refuses an invalid attempts, ttl or timeout option without calling its function', async () => {
  const { cluster, cache } = await createScripted()
  let calls = 0
  const count = () => (calls += 1)
  const wrong = { code: 'ARGUMENT_INVALID', outcome: 'not-done' }
  for (const attempts of [0, -1, 1.5, Number.NaN, 1_001])
    expect(await ending(cluster.time.until(cache.update('key', count, { attempts })))).toEqual(wrong)
  for (const ttl of [0, -1, Number.NaN, 1e300])
    expect(await ending(cluster.time.until(cache.update('key', count, { ttl })))).toEqual(wrong)
  for (const timeout of [0, -5, Number.NaN, 60_001])
    expect(await ending(cluster.time.until(cache.update('key', count, { timeout })))).toEqual(wrong)
  expect(calls).toBe(0)
  await cluster.time.until(cache.close())
})
