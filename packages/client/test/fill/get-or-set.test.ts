// The callers of a key in all clients wait for one loader, and another takes over if that loader fails.
import { getEventListeners } from 'node:events'
import { expect, test } from 'vitest'
import type { QuorateError } from '../../src/index.ts'
import { placeholder } from '../../src/values/placeholder.ts'
import { openTwo as open, slow } from '../support/loaders.ts'
import { ending } from '../support/scripted.ts'

const hang = <V>(): Promise<V> => new Promise(() => undefined)

test('when callers in several clients miss a key at once, one loader runs and all callers get its value', async () => {
  const { cluster, cache, other, run } = await open()
  const source = slow(cluster, { loaded: true })
  const callers = Array.from({ length: 10 }, (_, index) =>
    (index % 2 === 0 ? cache : other).getOrSet('key', source.loader, { ttl: 60_000 }),
  )
  expect(await run(Promise.all(callers))).toEqual(callers.map(() => ({ loaded: true })))
  expect(source.calls).toBe(1)
  expect(source.signal?.aborted).toBe(false)
  const entry = await run(other.getEntry('key'))
  expect(entry?.value).toEqual({ loaded: true })
  expect((entry?.expiresAt ?? 0) - cluster.logTime()).toBeGreaterThan(50_000)
  expect(await run(cache.getOrSet('key', source.loader))).toEqual({ loaded: true })
  expect(source.calls).toBe(1)
})

test('the callers of one client poll together, and all return as soon as one of them has the value', async () => {
  const { cluster, cache, other, run } = await open()
  const source = slow(cluster, 'loaded', 500)
  cluster.received.length = 0
  const begun = cluster.time.nowMs
  const ends: number[] = []
  const callers = Array.from({ length: 50 }, async () => {
    expect(await cache.getOrSet('key', source.loader)).toBe('loaded')
    ends.push(cluster.time.nowMs - begun)
  })
  await run(Promise.all(callers))
  expect(source.calls).toBe(1)
  // 500 ms for the load, and 2 ms each for the read before it, two writes and the last read.
  expect(Math.max(...ends)).toBeLessThan(515)
  expect(cluster.received.length).toBeLessThan(500 / 20 + 10)
  // A caller in another client is not told of the end: it may wait up to one pause longer.
  const late = slow(cluster, 'later', 500)
  const waits = [cache.getOrSet('other', late.loader), other.getOrSet('other', late.loader)]
  expect(await run(Promise.all(waits))).toEqual(['later', 'later'])
})

test('a caller that waits for a quick loader in another client waits at most twice the load time', async () => {
  const { cluster, cache, other, run } = await open()
  const loadMs = 20
  for (let number = 0; number < 20; number += 1) {
    const begun = cluster.time.nowMs
    const { loader } = slow(cluster, number, loadMs)
    const waits = [cache.getOrSet(`key ${number}`, loader), other.getOrSet(`key ${number}`, loader)]
    expect(await run(Promise.all(waits))).toEqual([number, number])
    // The 10 ms are for reads and writes, which take 2 ms each.
    expect(cluster.time.nowMs - begun).toBeLessThan(2 * loadMs + 10)
  }
})

test('after a loader finds nothing, a caller that arrived during the load starts its own loader at once', async () => {
  const { cluster, cache, run } = await open()
  const source = slow(cluster, undefined, 100)
  const failing = cache.getOrSet('key', source.loader, { lease: 60_000 })
  await cluster.time.run(50)
  const begun = cluster.time.nowMs
  const next = cache.getOrSet('key', () => 'loaded')
  expect(await run(failing)).toBeUndefined()
  expect(await run(next)).toBe('loaded')
  expect(cluster.time.nowMs - begun).toBeLessThan(68)
})

test('a key that is being loaded is a miss for every read, and an update replaces its fill lease', async () => {
  const { cluster, cache, other, run } = await open()
  const source = slow(cluster, 'loaded', 500)
  const loading = cache.getOrSet('key', source.loader)
  await cluster.time.run(50)
  expect(await run(other.get('key'))).toBeUndefined()
  expect(await run(other.getEntry('key'))).toBeUndefined()
  expect(await run(other.getMany(['key']))).toEqual(new Map())
  expect(await run(other.set('key', 1, { ifAbsent: true }))).toMatchObject({
    applied: false,
    value: undefined,
  })
  expect(await run(other.update('key', (seen) => (seen === undefined ? 'updated' : 'wrong')))).toMatchObject({
    applied: true,
  })
  expect(await run(loading)).toBe('updated')
  expect(await run(cache.get('key'))).toBe('updated')
})

test('a loaded value is not stored if its key was deleted during the load', async () => {
  const { cluster, cache, other, run } = await open()
  const source = slow(cluster, 'old', 500)
  const loading = cache.getOrSet('key', source.loader)
  await cluster.time.run(50)
  await run(other.del('key'))
  const fresh = slow(cluster, 'new', 10)
  expect(await run(other.getOrSet('key', fresh.loader))).toBe('new')
  expect(await run(loading)).toBe('new')
  expect(await run(cache.get('key'))).toBe('new')
  const again = cache.getOrSet('other key', slow(cluster, 'old', 500).loader)
  await cluster.time.run(50)
  await run(other.del('other key'))
  expect(await run(again)).toBe('old')
  expect(await run(cache.get('other key'))).toBeUndefined()
})

test('H10: a loader that outlasts its fill lease does not overwrite the value of the next loader', async () => {
  const { cluster, cache, other, run } = await open()
  const late = cache.getOrSet('key', slow(cluster, 'late', 1_000).loader, { lease: 200 })
  await cluster.time.run(50)
  const next = slow(cluster, 'next', 100)
  expect(await run(other.getOrSet('key', next.loader))).toBe('next')
  expect(cluster.time.nowMs).toBeLessThan(2_000)
  const { version } = (await run(other.getEntry('key'))) ?? {}
  expect(await run(late)).toBe('next')
  expect(await run(other.getEntry('key'))).toMatchObject({ value: 'next', version })
})

test('H10: a value is not stored after its fill lease has expired, and a persisted lease blocks no later loader', async () => {
  const { cluster, cache, other, run } = await open()
  expect(await run(cache.getOrSet('key', slow(cluster, 'late', 500).loader, { lease: 100 }))).toBe('late')
  expect(await run(other.get('key'))).toBeUndefined()
  const late = cache.getOrSet('key', slow(cluster, 'late', 900).loader, { lease: 100 })
  await cluster.time.run(20)
  expect(await run(other.persist('key'))).toBe(true)
  const calledAt = cluster.time.nowMs
  expect(await run(other.getOrSet('key', () => 'next'))).toBe('next')
  // A caller that missed the end of the lease would load too, but only when its own time runs short.
  expect(cluster.time.nowMs - calledAt).toBeLessThan(200)
  expect(await run(late)).toBe('next')
})

test('H10: a caller whose fill lease is confirmed after it has expired does not load alongside the next caller', async () => {
  const { cluster, cache, other, run, say } = await open()
  let [running, most] = [0, 0]
  const loader = async (): Promise<string> => {
    running += 1
    most = Math.max(most, running)
    await new Promise<void>((resolve) => void cluster.time.timers.after(1_000, resolve))
    running -= 1
    return 'loaded'
  }
  say('apply')
  const first = cache.getOrSet('key', loader, { lease: 1_000, timeout: 15_000 })
  await cluster.time.run(1_100)
  expect(running).toBe(0)
  const second = other.getOrSet('key', loader)
  expect(await run(Promise.all([first, second]))).toEqual(['loaded', 'loaded'])
  expect(most).toBe(1)
})

test.each(['touch', 'persist'] as const)(
  'a %s on a key that is being loaded leaves no orphaned fill lease',
  async (op) => {
    const mistake = new Error('mine')
    for (const failure of [null, mistake]) {
      const { cluster, cache, other, run } = await open()
      const loading = cache.getOrSet('key', async () => {
        await new Promise<void>((resolve) => void cluster.time.timers.after(100, resolve))
        if (failure !== null) throw failure
        return 'loaded'
      })
      await cluster.time.run(40)
      expect(await run(op === 'touch' ? other.touch('key', 60_000) : other.persist('key'))).toBe(true)
      expect(await run(loading.catch((error: unknown) => error))).toBe(failure ?? 'loaded')
      const before = cluster.time.nowMs
      expect(await run(other.getOrSet('key', () => 'next'))).toBe('next')
      expect(cluster.time.nowMs - before).toBeLessThan(200)
      expect(await run(cache.get('key'))).toBe('next')
    }
  },
)

test('H9: only one loader runs if the request or the answer for a fill lease is lost with the leader', async () => {
  for (const loss of ['cut', 'applyAndCut', 'silent', 'apply'] as const) {
    const { cluster, cache, other, run, say } = await open()
    const source = slow(cluster, 'loaded')
    say(() => {
      cluster.group(1).leader = 'n2:7400'
      return loss
    })
    const loading = cache.getOrSet('key', source.loader)
    await cluster.time.run(10)
    const values = await run(Promise.all([loading, other.getOrSet('key', source.loader)]))
    expect({ loss, values, calls: source.calls }).toEqual({ loss, values: ['loaded', 'loaded'], calls: 1 })
    const { executed } = cluster.group(1)
    expect(new Set(executed).size).toBe(executed.length)
  }
})

test('getOrSet rejects with the error of its loader, and the next caller loads at once', async () => {
  const { cluster, cache, other, run } = await open()
  const mistake = new Error('mine')
  const throwing = [
    () => {
      throw mistake
    },
    () => Promise.reject(mistake),
  ]
  for (const loader of throwing) {
    const before = cluster.time.nowMs
    const failed = run(cache.getOrSet('key', loader, { lease: 60_000 }))
    await expect(failed).rejects.toBe(mistake)
    expect(await run(other.getOrSet('key', () => 'loaded'))).toBe('loaded')
    expect(cluster.time.nowMs - before).toBeLessThan(500)
    await run(other.del('key'))
  }
})

test('a hanging loader is aborted at the deadline, and the next caller loads at once', async () => {
  const { cluster, cache, other, run } = await open()
  let signal: AbortSignal | null = null
  const hanging = cache.getOrSet<string>(
    'key',
    (context) => {
      signal = context.signal
      return hang()
    },
    { timeout: 400, lease: 60_000 },
  )
  expect(await ending(run(hanging))).toEqual({ code: 'TIMEOUT', outcome: 'not-done' })
  expect(signal).toMatchObject({ aborted: true })
  const before = cluster.time.nowMs
  expect(await run(other.getOrSet('key', () => 'loaded'))).toBe('loaded')
  expect(cluster.time.nowMs - before).toBeLessThan(500)
})

test('a caller that waits for another caller’s loader times out at its own deadline', async () => {
  const { cluster, cache, other, run } = await open()
  const source = slow(cluster, 'loaded', 2_000)
  const loading = cache.getOrSet('key', source.loader)
  await cluster.time.run(50)
  expect(await ending(run(other.getOrSet('key', source.loader, { timeout: 300 })))).toEqual({
    code: 'TIMEOUT',
    outcome: 'not-done',
  })
  expect(await run(loading)).toBe('loaded')
  expect(source.calls).toBe(1)
})

test('the timeout error of getOrSet says whose loader was too slow, and that the timeout covers the loader', async () => {
  const { cluster, cache, other, run } = await open()
  const { loader } = slow(cluster, 'loaded', 6_000)
  const [own, others] = await run(
    Promise.all(
      [cache, other].map((one) =>
        one.getOrSet('key', loader).catch((error: unknown) => error as QuorateError),
      ),
    ),
  )
  expect(own).toMatchObject({
    code: 'TIMEOUT',
    message: 'the loader took longer than the timeout of 5000 ms',
  })
  expect(others).toMatchObject({ message: 'another caller’s loader took longer than the timeout of 5000 ms' })
  for (const error of [own, others])
    expect(error).toMatchObject({ hint: expect.stringContaining('covers the loader') as unknown })
})

test('an abort before getOrSet loads nothing, an abort during it releases the lease, and a later abort is ignored', async () => {
  const { cluster, cache, other, run } = await open()
  const source = slow(cluster, 'loaded')
  const aborted = { code: 'ABORTED', outcome: 'not-done' }
  const before = { signal: AbortSignal.abort() }
  expect(await ending(run(cache.getOrSet('key', source.loader, before)))).toEqual(aborted)
  expect(source.calls).toBe(0)
  const controller = new AbortController()
  const during = ending(cache.getOrSet('key', source.loader, { signal: controller.signal, lease: 60_000 }))
  await cluster.time.run(50)
  controller.abort()
  expect(await during).toEqual(aborted)
  expect(source.signal?.aborted).toBe(true)
  const after = new AbortController()
  expect(await run(other.getOrSet('key', source.loader, { signal: after.signal }))).toBe('loaded')
  after.abort()
  expect(await run(cache.get('key'))).toBe('loaded')
})

test('closing the client aborts a hanging loader, and releases its fill leases', async () => {
  const { cluster, cache, other, run } = await open()
  await run(other.getOrSet('stale', () => 'old', times))
  await cluster.time.run(1_500)
  const hanging = ending(cache.getOrSet('key', () => hang<string>(), { timeout: 60_000 }))
  expect(await run(cache.getOrSet('stale', () => hang<string>(), { ...times, timeout: 60_000 }))).toBe('old')
  await cluster.time.run(50)
  expect([...cluster.group(1).entries.keys()].toSorted()).toEqual(['\0fill:stale', 'key', 'stale', 'warm up'])
  const begun = cluster.time.nowMs
  await run(cache.close({ timeout: 0 }))
  expect(cluster.time.nowMs - begun).toBeLessThan(20)
  expect(await hanging).toEqual({ code: 'CLOSED', outcome: 'not-done' })
  expect([...cluster.group(1).entries.keys()].toSorted()).toEqual(['stale', 'warm up'])
  expect(await ending(run(cache.status()))).toEqual({ code: 'CLOSED', outcome: 'not-done' })
  expect(await ending(run(cache.health()))).toEqual({ code: 'CLOSED', outcome: 'not-done' })
})

test('close finishes in bounded time even if no node answers the release of the fill leases', async () => {
  const { cluster, cache, run } = await open()
  const hanging = ending(cache.getOrSet('key', () => hang<string>(), { timeout: 60_000 }))
  await cluster.time.run(50)
  cluster.script = () => 'silent'
  const begun = cluster.time.nowMs
  await run(cache.close({ timeout: 0 }))
  expect(cluster.time.nowMs - begun).toBeLessThanOrEqual(1_010)
  expect(await hanging).toEqual({ code: 'CLOSED', outcome: 'not-done' })
})

test('getOrSet returns the loaded value even if no node answers the write that stores it', async () => {
  const { cluster, cache, run, commands } = await open()
  const unkept = cache.getOrSet('key', slow(cluster, 'loaded', 50).loader, { timeout: 1_000 })
  await cluster.time.run(20)
  expect(commands()).toHaveLength(1)
  cluster.script = () => 'silent'
  expect(await run(unkept)).toBe('loaded')
})

test('getOrSet stores nothing if the loader returns undefined', async () => {
  const { cluster, cache, other, run } = await open()
  expect(await run(cache.getOrSet('key', () => undefined))).toBeUndefined()
  await cluster.time.run(50)
  expect(cluster.group(1).entries.has('key')).toBe(false)
  expect(await run(other.getOrSet('key', () => 5))).toBe(5)
})

const times = { ttl: 1_000, staleWhileRevalidate: 5_000 }

test('getOrSet serves a stale value at once while one client reloads it in the background', async () => {
  const { cluster, cache, other, run } = await open()
  await run(cache.getOrSet('key', () => 'first', times))
  const source = slow(cluster, 'second', 300)
  expect(await run(cache.getOrSet('key', source.loader, times))).toBe('first')
  expect(source.calls).toBe(0)
  await cluster.time.run(1_100)
  for (const client of [cache, other, cache, other])
    expect(await run(client.getOrSet('key', source.loader, times))).toBe('first')
  expect(await run(other.get('key'))).toBeUndefined()
  await cluster.time.run(500)
  expect(source.calls).toBe(1)
  expect(await run(other.getOrSet('key', source.loader, times))).toBe('second')
  expect([...cluster.group(1).entries.keys()].filter((key) => key.includes('fill'))).toEqual([])
  await cluster.time.run(6_100)
  expect(await run(other.get('key'))).toBeUndefined()
})

test('a background reload does not overwrite a concurrent write or deletion', async () => {
  const { cluster, cache, other, run } = await open()
  const wins: readonly (readonly [string, () => Promise<unknown>])[] = [
    ['written', () => other.set('written', 'newer')],
    ['deleted', () => other.del('deleted')],
  ]
  for (const [key, win] of wins) {
    await run(cache.getOrSet(key, () => 'first', times))
    await cluster.time.run(1_500)
    const source = slow(cluster, 'second', 300)
    expect(await run(cache.getOrSet(key, source.loader, times))).toBe('first')
    await cluster.time.run(100)
    expect(source.calls).toBe(1)
    await run(win())
    await cluster.time.run(1_000)
    expect(await run(other.get(key))).toBe(key === 'written' ? 'newer' : undefined)
  }
})

test('a failed background reload emits an error event and keeps the stale value, and a later read retries', async () => {
  const { cluster, cache, run } = await open()
  const errors: unknown[] = []
  cache.on('error', ({ error }) => errors.push(error))
  await run(cache.getOrSet('key', () => 'first', times))
  await cluster.time.run(1_500)
  const mistake = new Error('mine')
  const fail = (): never => {
    throw mistake
  }
  for (let read = 0; read < 5; read += 1) expect(await run(cache.getOrSet('key', fail, times))).toBe('first')
  await cluster.time.run(1_100)
  expect(errors).toEqual([mistake])
  await run(cache.getOrSet('key', () => 'second', times))
  await cluster.time.run(100)
  expect(await run(cache.get('key'))).toBe('second')
})

test('a stale value is deleted if its background reload finds nothing', async () => {
  const { cluster, cache, run } = await open()
  await run(cache.getOrSet('key', () => 'first', times))
  await cluster.time.run(1_500)
  const source = slow(cluster, undefined, 10)
  expect(await run(cache.getOrSet<string | undefined>('key', source.loader, times))).toBe('first')
  await cluster.time.run(100)
  expect(source.calls).toBe(1)
  expect([...cluster.group(1).entries.keys()]).toEqual(['warm up'])
})

test('many loads that share one abort signal add one listener, and remove it when they end', async () => {
  const { cluster, cache, run } = await open()
  const { signal } = new AbortController()
  const loads = Array.from({ length: 20 }, (_, index) =>
    cache.getOrSet(`key ${index}`, slow(cluster, index).loader, { signal }),
  )
  await cluster.time.run(50)
  const pendingStatus = cache.status({ signal })
  expect(getEventListeners(signal, 'abort')).toHaveLength(1)
  await run(Promise.all([...loads, pendingStatus]))
  expect(getEventListeners(signal, 'abort')).toEqual([])
})

test('getOrSet refuses an invalid key, ttl, lease or staleWhileRevalidate without calling the loader', async () => {
  const { cache, run } = await open()
  let calls = 0
  const load = () => (calls += 1)
  for (const key of ['', 'k'.repeat(16_385), '\ud800'])
    expect(await ending(run(cache.getOrSet(key, load)))).toMatchObject({ code: 'KEY_INVALID' })
  const wrong = [0, 0.5, -1, Number.NaN, Number.POSITIVE_INFINITY, 1e300]
  const options = [
    ...wrong.map((ttl) => ({ ttl })),
    ...wrong.map((lease) => ({ lease })),
    { lease: 60_001 },
    ...wrong.slice(2).map((staleWhileRevalidate) => ({ ttl: 5, staleWhileRevalidate })),
    { staleWhileRevalidate: 5 },
    { timeout: Number.NaN },
  ]
  for (const option of options)
    expect(await ending(run(cache.getOrSet('key', load, option)))).toEqual({
      code: 'ARGUMENT_INVALID',
      outcome: 'not-done',
    })
  expect(calls).toBe(0)
})

test('set refuses raw bytes that look like a fill lease', async () => {
  const { cache, run } = await open()
  const mark = placeholder(5)
  const raw = cache.keyspace<Uint8Array>('raw:', { codec: 'raw' })
  const bytes = mark.type === 'bytes' ? mark.bytes : new Uint8Array()
  expect(await ending(run(raw.set('key', bytes)))).toEqual({ code: 'VALUE_INVALID', outcome: 'not-done' })
  await run(raw.set('key', bytes.subarray(1)))
  expect(await run(raw.get('key'))).toEqual(bytes.subarray(1))
})
