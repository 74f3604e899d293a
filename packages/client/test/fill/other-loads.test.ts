// How long a call waits for the loads of other callers (docs/correctness.md, rule 47).
import type { Timers } from '@quorate/runtime'
import { expect, test, vi } from 'vitest'
import { type Cache, connect, type GetOrSetOptions, type Loader } from '../../src/index.ts'
import { placeholder } from '../../src/values/placeholder.ts'
import type { FakeCluster } from '../support/fake-cluster.ts'
import { inVirtualTime, setRoundTrip, sleep, slow, timed } from '../support/loaders.ts'

const clientsOf = ({ addresses, runtime }: FakeCluster, count: number): Promise<Cache[]> =>
  Promise.all(Array.from({ length: count }, () => connect(addresses, { runtime })))

/** Lets each client call `getOrSet` every `stepMs`. Resolves with the ends of the calls, in the order of their starts. */
async function callSteadily(
  cluster: FakeCluster,
  clients: readonly Cache[],
  { stepMs, steps, ...options }: GetOrSetOptions & { stepMs: number; steps: number },
  loader: Loader<unknown>,
) {
  const calls = []
  for (let step = 0; step < steps; step += 1) {
    for (const cache of clients) calls.push(timed(cluster, () => cache.getOrSet('key', loader, options)))
    await sleep(cluster, stepMs)
  }
  return Promise.all(calls)
}

function hangsOnce(): Loader<string> {
  let calls = 0
  return () => ((calls += 1) === 1 ? new Promise(() => undefined) : 'row')
}

test.each([undefined, 'the source is down'])('a load that ends with %s starves no client', (failure) =>
  inVirtualTime(async ({ cluster }) => {
    const loader = async () => {
      await sleep(cluster, 300)
      if (failure !== undefined) throw new Error(failure)
    }
    const ends = await callSteadily(cluster, await clientsOf(cluster, 4), { stepMs: 100, steps: 25 }, loader)
    expect(new Set(ends.map(({ end }) => end))).toEqual(new Set([failure]))
    // A call waits for one load with a lease and one without, and then runs its own.
    expect(Math.max(...ends.map(({ ms }) => ms))).toBeLessThan(1_000)
  }),
)

test('a burst for a missing row runs one loader in each client, and one in all for a row that exists', () =>
  inVirtualTime(async ({ cluster }) => {
    const clients = await clientsOf(cluster, 5)
    const callers = clients.flatMap((cache) => Array.from({ length: 10 }, () => cache))
    for (const [row, loaders] of [
      [undefined, 5],
      ['row', 1],
    ] as const) {
      const source = slow(cluster, row, 300)
      await callSteadily(cluster, callers, { stepMs: 1_000, steps: 1 }, source.loader)
      expect(source.calls).toBe(loaders)
    }
  }))

test.each([{ ttl: 1 }, { ttl: '1h', tags: ['busy'], staleIfError: '1h' }] as const)(
  'with %j, callers share a stored value that is outdated before they can read it',
  (options) =>
    inVirtualTime(async ({ cluster, cache, other }) => {
      const invalidate = () => other.invalidate('busy', { stale: true })
      await cache.getOrSet('key', () => 'old', options).then(invalidate)
      const source = slow(cluster, { name: 'row' }, 400)
      const loader: Loader<unknown> = (context) => invalidate().then(() => source.loader(context))
      const values = await Promise.all(
        Array.from({ length: 4 }, () => cache.getOrSet('key', loader, { ...options, timeout: 1_000 })),
      )
      expect(values).toEqual(values.map(() => ({ name: 'row' })))
      expect(new Set(values).size).toBe(4)
      expect(source.calls).toBe(1)
    }),
)

test('a call that loses the lease twice loads without it', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    const position = { epoch: 1, version: 1, t: cluster.logTime() }
    const result = { type: 'lost', version: 1, value: null, valueOmitted: true } as const
    cluster.script = ({ type }) => (type === 'write' ? [{ type: 'applied', position, result }] : 'serve')
    const { end, ms } = await timed(cluster, () => cache.getOrSet('key', () => 'row'))
    expect(end).toBe('row')
    expect(ms).toBeLessThan(50)
  }))

test('after the holder of a lease has died, one other client loads and stores', () =>
  inVirtualTime(async ({ cluster }) => {
    const { addresses, runtime, hub } = cluster
    const holder = await connect(addresses, { runtime: { ...runtime, network: hub.networkFor('holder') } })
    holder.getOrSet('key', hangsOnce()).catch(() => undefined)
    await sleep(cluster, 100)
    hub.disconnect('holder')
    const source = slow(cluster, 'row', 300)
    const ends = await callSteadily(
      cluster,
      await clientsOf(cluster, 3),
      { stepMs: 0, steps: 1 },
      source.loader,
    )
    expect(ends.map(({ end }) => end)).toEqual(['row', 'row', 'row'])
    expect(source.calls).toBe(1)
  }))

test('a hung load fails only the calls that began with it', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const ends = await callSteadily(
      cluster,
      [cache, other],
      { stepMs: 250, steps: 12, timeout: 1_000 },
      hangsOnce(),
    )
    expect(ends.map(({ end }) => end)).toEqual(ends.map((_, at) => (at < 2 ? 'TIMEOUT' : 'row')))
  }))

test('a client remembers a hung load while it has no caller', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const loader = hangsOnce()
    other.getOrSet('key', loader, { timeout: 30_000 }).catch(() => undefined)
    await sleep(cluster, 10)
    const ends = await callSteadily(cluster, [cache], { stepMs: 1_500, steps: 2, timeout: 1_000 }, loader)
    expect(ends).toMatchObject([{ end: 'TIMEOUT' }, { end: 'row', ms: 2 }])
  }))

test('a client that remembers a hung load waits for the next load of that key', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const first = { stepMs: 10, steps: 1, timeout: 1_500 }
    const hung = callSteadily(cluster, [other], first, hangsOnce())
    await sleep(cluster, 10)
    await callSteadily(cluster, [cache], { stepMs: 2_000, steps: 1, timeout: 1_000 }, () => 'unused')
    await hung
    const next = other.getOrSet('key', slow(cluster, 'row', 300).loader)
    await sleep(cluster, 10)
    expect(await Promise.all([next, cache.getOrSet('key', () => 'needless', { timeout: 1_000 })])).toEqual([
      'row',
      'row',
    ])
  }))

test.each([
  ['has seen renewals', undefined],
  ['has seen no renewal', 50],
])('a client that %s of a hung load waits for a new load with the same random fraction', (_, abortMs) =>
  inVirtualTime(async ({ cluster, cache }) => {
    const { addresses, runtime } = cluster
    const holder = await connect(addresses, {
      runtime: { ...runtime, random: { ...runtime.random, next: () => 0.5 } },
    })
    const options = { timeout: 1_000 }
    const hung = timed(cluster, () => holder.getOrSet('key', hangsOnce(), { timeout: 1_500 }))
    await sleep(cluster, 10)
    const controller = new AbortController()
    if (abortMs !== undefined) runtime.timers.after(abortMs, () => controller.abort())
    await timed(cluster, () =>
      cache.getOrSet('key', () => 'unused', { ...options, signal: controller.signal }),
    )
    await hung
    await sleep(cluster, 1_000)
    const next = holder.getOrSet('key', slow(cluster, 'row', 300).loader, options)
    await sleep(cluster, 10)
    expect(await Promise.all([next, cache.getOrSet('key', () => 'needless', options)])).toEqual([
      'row',
      'row',
    ])
  }),
)

test('a client remembers the hung load of an old release, whose renewals keep only the fraction', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    let version = 100
    const renew = (): void => {
      const value = placeholder(cluster.logTime() + 400.5)
      cluster.group(1).entries.set('key', { version: (version += 1), value })
      cluster.time.timers.after(101, renew)
    }
    renew()
    const ends = await callSteadily(
      cluster,
      [cache],
      { stepMs: 1_500, steps: 2, timeout: 1_000 },
      () => 'row',
    )
    expect(ends).toMatchObject([{ end: 'TIMEOUT' }, { end: 'row', ms: 2 }])
  }))

test('a hung load keeps its age if its lease is renewed just after its expiry', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    await cache.set('key', 1)
    const renew = (ms: number): void => {
      for (const { entries } of cluster.groups.values())
        for (const [name, { version }] of entries)
          entries.set(name, {
            version: version + 1,
            value: placeholder(Math.floor(cluster.logTime()) + ms + 0.5),
          })
    }
    renew(800)
    // The renewal wins against the call that has seen the lease expire.
    cluster.script = ({ type }) => {
      if (type === 'write') renew(5_000)
      return 'serve'
    }
    const ends = await callSteadily(cluster, [cache], { stepMs: 500, steps: 2, timeout: 1_000 }, () => 'row')
    expect(ends.map(({ end }) => end)).toEqual(['TIMEOUT', 'row'])
  }))

test.each([{ lease: 10_000 }, { keepLoading: 10_000 }, { whenAway: 'fail' }] as const)(
  'with %j, no loader runs beside a hung load',
  (options) =>
    inVirtualTime(async ({ cluster, cache, other }) => {
      const ends = await callSteadily(
        cluster,
        [cache, other],
        { stepMs: 500, steps: 6, timeout: 1_000, ...options },
        hangsOnce(),
      )
      expect(new Set(ends.map(({ end }) => end))).toEqual(new Set(['TIMEOUT']))
    }),
)

test('a loader that is always slower than the timeout fills the cache, and serves the calls that load beside it', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const source = slow(cluster, 'row', 1_900)
    const ends = await callSteadily(
      cluster,
      [cache, other],
      { stepMs: 250, steps: 8, timeout: 1_000 },
      source.loader,
    )
    expect(ends.map(({ end }) => end)).toEqual(ends.map((_, at) => (at < 8 ? 'TIMEOUT' : 'row')))
    expect(await other.get('key')).toBe('row')
  }))

test('loads without a lease that hang are aborted when their callers have left, and block no later call', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    const hangsUntil = cluster.time.nowMs + 3_000
    const signals: AbortSignal[] = []
    const loader: Loader<string> = ({ signal }) => {
      if (cluster.time.nowMs >= hangsUntil) return 'row'
      signals.push(signal)
      // One of these loads has the lease.
      expect(signals.filter(({ aborted }) => !aborted).length).toBeLessThanOrEqual(11)
      return new Promise(() => undefined)
    }
    const ends = await callSteadily(cluster, [cache], { stepMs: 50, steps: 70, timeout: 1_000 }, loader)
    expect(new Set(ends.slice(0, 55).map(({ end }) => end))).toEqual(new Set(['TIMEOUT', 'row']))
    expect(new Set(ends.slice(60).map(({ end }) => end))).toEqual(new Set(['row']))
  }))

test('a call that has loaded beside a lease leaves no timer that would outlive its client', () =>
  inVirtualTime(async ({ cluster, other }) => {
    const { addresses, runtime } = cluster
    const fired = vi.fn<(callback: () => void) => void>((callback) => callback())
    const timers: Timers = {
      ...runtime.timers,
      after: (ms, callback) => runtime.timers.after(ms, () => fired(callback)),
    }
    const cache = await connect(addresses, { runtime: { ...runtime, timers } })
    other.getOrSet('key', hangsOnce(), { timeout: 60_000 }).catch(() => undefined)
    await sleep(cluster, 10)
    await timed(cluster, () => cache.getOrSet('key', () => 'row', { timeout: 5_000 }))
    // The loader ends while the call reads the lease again.
    setRoundTrip(cluster, 400)
    expect(await cache.getOrSet('key', slow(cluster, 'row', 300).loader, { timeout: 5_000 })).toBe('row')
    await sleep(cluster, 1_000)
    await cache.close()
    await sleep(cluster, 1_000)
    fired.mockClear()
    await sleep(cluster, 5_000)
    expect(fired).not.toHaveBeenCalled()
  }))

test('a call that loads beside a lease keeps reading after the load of a later call has ended', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const holder = other.getOrSet('key', slow(cluster, 'held', 1_600).loader)
    await sleep(cluster, 20)
    const call = (value: string, ms: number) =>
      timed(cluster, () => cache.getOrSet('key', slow(cluster, value, ms).loader, { timeout: 1_000 }))
    // After this call, the client takes the holder's load for hung.
    await call('first', 5_000)
    await sleep(cluster, 50)
    const beside = call('slow', 5_000)
    await sleep(cluster, 20)
    expect(await call('quick', 10)).toMatchObject({ end: 'quick' })
    expect(await beside).toMatchObject({ end: await holder })
  }))
