// A load belongs to all callers who wait for it: it goes on while one of them does, and no longer.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { openTwo, slow } from '../support/loaders.ts'

interface Caller {
  readonly client: 0 | 1
  readonly atMs: number
  readonly timeout: number
  /** When the caller aborts, counted from its call; null if it does not. */
  readonly abortAfterMs: number | null
}

/** Something that a client did from one moment to another, virtual ms. */
interface Stretch {
  readonly client: number
  readonly fromMs: number
  toMs: number
}

interface Run extends Stretch {
  isAborted: boolean
}

interface Call extends Stretch {
  readonly plan: Caller
  end: unknown
}

const callers: fc.Arbitrary<Caller[]> = fc.array(
  fc.record({
    client: fc.constantFrom(0, 1),
    atMs: fc.nat(4_000),
    timeout: fc.integer({ min: 100, max: 5_000 }),
    abortAfterMs: fc.option(fc.nat(3_000), { freq: 3 }),
  }),
  { minLength: 1, maxLength: 8 },
)

/** A read, a lease and a write take 2 ms each. */
const STEPS_MS = 12
/** A caller looks again after 60 ms at most. */
const PAUSE_MS = 60 + STEPS_MS

/** Returns what is wrong with the loads: which began or ended too early or too late, and who got nothing of them. */
function faultsOf(loads: readonly Run[], calls: readonly Call[], loadMs: number): string[] {
  return loads.flatMap(({ fromMs, toMs, client, isAborted }, at) => {
    const faults: string[] = []
    const next = loads[at + 1]?.fromMs ?? Infinity
    const waiting = calls.filter((one) => one.fromMs + STEPS_MS < toMs && one.toMs > toMs + STEPS_MS)
    const longRunning = waiting.filter((one) => one.toMs > toMs + PAUSE_MS)
    if (next < toMs) faults.push(`load ${at + 1} begins beside another`)
    if (isAborted && waiting.some((one) => one.client === client))
      faults.push(`load ${at} is aborted while somebody waits`)
    if (isAborted && longRunning.length > 0 && next > toMs + PAUSE_MS)
      faults.push(`nobody loads after load ${at}`)
    if (!isAborted && next < Infinity) faults.push(`load ${at} was not kept`)
    if (!isAborted && Math.abs(toMs - fromMs - loadMs) > 1) faults.push(`load ${at} had another length`)
    if (!isAborted && longRunning.some(({ end }) => end !== 'loaded'))
      faults.push(`somebody waits for load ${at} in vain`)
    return faults
  })
}

/** Returns what is wrong with how a call ended. */
function faultOf({ plan, fromMs, toMs, end }: Call): string[] {
  const tookMs = toMs - fromMs
  if (end === 'loaded') return []
  if (end === 'TIMEOUT' && tookMs >= plan.timeout) return []
  if (end === 'ABORTED' && Math.abs(tookMs - (plan.abortAfterMs ?? Infinity)) <= 1) return []
  return [`${String(end)} after ${tookMs} ms`]
}

test('callers with any deadlines share one load, which ends when it has a value or its last caller gives up', async () => {
  await fc.assert(
    fc.property(callers, fc.integer({ min: 1, max: 6_000 }), async (plans, loadMs) => {
      const { cluster, cache, other, run } = await openTwo()
      const { time } = cluster
      // A call that may load by itself does so beside a load that has run for its whole timeout.
      const whenAway = plans.every(({ timeout }) => timeout > loadMs + PAUSE_MS) ? 'load' : 'fail'
      const loads: Run[] = []
      const calls: Call[] = []
      const call = async (plan: Caller): Promise<void> => {
        const { client, timeout, abortAfterMs } = plan
        const controller = new AbortController()
        if (abortAfterMs !== null) time.timers.after(abortAfterMs, () => controller.abort())
        const made = { client, fromMs: time.nowMs, toMs: Infinity, plan, end: null as unknown }
        calls.push(made)
        const load = ({ signal }: { readonly signal: AbortSignal }): Promise<string> => {
          const begun = { client, fromMs: time.nowMs, toMs: Infinity, isAborted: false }
          loads.push(begun)
          signal.addEventListener('abort', () => Object.assign(begun, { toMs: time.nowMs, isAborted: true }))
          return new Promise((resolve) => {
            time.timers.after(loadMs, () => {
              if (!begun.isAborted) begun.toMs = time.nowMs
              resolve('loaded')
            })
          })
        }
        made.end = await [cache, other][client]
          ?.getOrSet('key', load, { timeout, signal: controller.signal, whenAway })
          .catch((error: { readonly code: string }) => error.code)
        made.toMs = time.nowMs
      }
      const all = plans.map(
        (plan) =>
          new Promise<void>((resolve) => {
            time.timers.after(plan.atMs, () => void call(plan).then(resolve))
          }),
      )
      await run(Promise.all(all))

      expect([...faultsOf(loads, calls, loadMs), ...calls.flatMap(faultOf)]).toEqual([])
      const isLoaded = loads.at(-1)?.isAborted === false
      expect(await run(cache.get('key'))).toBe(isLoaded ? 'loaded' : undefined)
    }),
    { numRuns: 40 },
  )
})

test('a load continues for a caller with a longer deadline after the caller that started it times out', async () => {
  const { cluster, cache, run } = await openTwo()
  const source = slow(cluster, 'report', 1_500)
  const first = cache
    .getOrSet('key', source.loader, { timeout: 1_000 })
    .catch(({ code }: { code: string }) => code)
  await cluster.time.run(300)
  const second = cache.getOrSet('key', source.loader)
  expect(await run(first)).toBe('TIMEOUT')
  expect(source.signal?.aborted).toBe(false)
  expect(await run(second)).toBe('report')
  expect(source.calls).toBe(1)
  expect(await run(cache.get('key'))).toBe('report')
})

test('a long load renews its fill lease, so no other client loads', async () => {
  const { cluster, cache, other, run } = await openTwo()
  const source = slow(cluster, 'report', 12_000)
  const long = { timeout: 30_000 }
  const loading = [cache.getOrSet('key', source.loader, long), other.getOrSet('key', source.loader, long)]
  expect(await run(Promise.all(loading))).toEqual(['report', 'report'])
  expect(source.calls).toBe(1)
})

test('a renewal does not recreate a deleted fill lease, and getOrSet returns the newer value', async () => {
  const { cluster, cache, other, run } = await openTwo()
  const loading = cache.getOrSet('key', slow(cluster, 'old', 3_000).loader)
  await cluster.time.run(1_000)
  await run(other.del('key'))
  await cluster.time.run(1_000)
  expect(cluster.group(1).entries.has('key')).toBe(false)
  await run(other.set('key', 'new'))
  expect(await run(loading)).toBe('new')
  expect(await run(other.get('key'))).toBe('new')
})

test('with whenAway "fail", a hanging loader is abandoned even if new callers keep arriving, and the next caller loads', async () => {
  const { cluster, cache, run } = await openTwo()
  const loads: number[] = []
  const load = (): Promise<string> => {
    loads.push(cluster.time.nowMs)
    return loads.length === 1 ? new Promise(() => undefined) : Promise.resolve('loaded')
  }
  const begun = cluster.time.nowMs
  const ends: Promise<string>[] = []
  while (loads.length < 2) {
    ends.push(cache.getOrSet('key', load, { whenAway: 'fail' }).catch(({ code }: { code: string }) => code))
    await cluster.time.run(1_000)
  }
  expect(cluster.time.nowMs - begun).toBeLessThanOrEqual(21_000)
  expect(await run(Promise.all(ends))).toEqual(ends.map((_, at) => (at <= 15 ? 'TIMEOUT' : 'loaded')))
})
