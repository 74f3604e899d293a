// A caller must not share a load that began before its call. If that load stores nothing, the caller still has to finish in time.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Cache, GetOrSetOptions, LoadContext } from '../../src/index.ts'
import type { FakeCluster } from '../support/fake-cluster.ts'
import { openTwo } from '../support/loaders.ts'
import { stop } from '../support/outage.ts'
import { ending, refused } from '../support/scripted.ts'

type Prepare = (cluster: FakeCluster, cache: Cache) => Promise<unknown>

const outage: Prepare = async (cluster, cache) => {
  stop(cluster)
  // After one timeout the client knows of the outage.
  await ending(cache.get('key'))
}

const situations: Readonly<Record<string, Prepare>> = {
  'no node answers': outage,
  'the disks are full': async (cluster) => {
    cluster.script = ({ type }) => (type === 'write' ? refused('DISK_FULL') : 'serve')
  },
  'the key’s values cannot be stored': (_, cache) => cache.getOrSet('key', ({ setTtl }) => (setTtl(0), 0)),
}

/** Calls `getOrSet` at the given times. A loader takes `loadMs`, and returns the time at which it began. */
async function callAt(
  prepare: Prepare,
  timesMs: readonly number[],
  loadMs: number,
  options?: GetOrSetOptions,
) {
  const { cluster, cache, run } = await openTwo()
  const { time } = cluster
  await run(prepare(cluster, cache))
  const startMs = time.nowMs
  const sleep = (ms: number) => new Promise<void>((resolve) => void time.timers.after(ms, resolve))
  /** For each load, how many loaders were running once it had begun. */
  const running: number[] = []
  let ended = 0
  const load = async ({ setTtl }: LoadContext): Promise<number> => {
    const beganMs = time.nowMs - startMs
    running.push(running.length + 1 - ended)
    setTtl(0)
    await sleep(loadMs)
    ended += 1
    return beganMs
  }
  const call = async (atMs: number) => {
    await sleep(atMs)
    const calledMs = time.nowMs - startMs
    const end = await ending(cache.getOrSet('key', load, options))
    if ('code' in end) return end.code
    return (end.ok as number) >= calledMs ? 'ok' : 'a value from before the call'
  }
  return { ends: await run(Promise.all(timesMs.map(call))), running }
}

const every = (stepMs: number, untilMs: number): number[] =>
  Array.from({ length: untilMs / stepMs }, (_, at) => at * stepMs)

test.each(Object.entries(situations))(
  'callers 300 ms apart all get the value of a loader of 4 s within 5 s when %s',
  async (_, prepare) => {
    expect((await callAt(prepare, [0, 300, 600], 4_000)).ends).toEqual(['ok', 'ok', 'ok'])
  },
)

test('during an outage every caller gets a value loaded after its call, if the loader needs under 88 % of the timeout', async () => {
  const times = fc.array(fc.nat(6_000), { minLength: 1, maxLength: 24, size: 'max' })
  await fc.assert(
    fc.property(times, fc.nat(4_400), async (timesMs, loadMs) => {
      const { ends, running } = await callAt(outage, timesMs, loadMs)
      expect(new Set(ends)).toEqual(new Set(['ok']))
      expect(Math.max(...running)).toBeLessThanOrEqual(10)
    }),
    { numRuns: 12 },
  )
})

test('a stream of callers starts at most ten loaders that hang in each timeout', async () => {
  const { ends, running } = await callAt(outage, every(100, 10_000), 60_000)
  expect(new Set(ends)).toEqual(new Set(['TIMEOUT']))
  expect(running.length).toBeLessThanOrEqual(20)
})

test('loaders that end within a tenth of the timeout never overlap', async () => {
  const { running } = await callAt(outage, every(50, 3_000), 400)
  expect(new Set(running)).toEqual(new Set([1]))
})

test('loaders stop overlapping once one has shown that two of them fit into the timeout', async () => {
  const { ends, running } = await callAt(outage, every(100, 12_000), 1_500)
  expect(new Set(ends)).toEqual(new Set(['ok']))
  expect(Math.max(...running.slice(0, 3))).toBe(3)
  expect(new Set(running.slice(3))).toEqual(new Set([1]))
})

test('with whenAway "fail", a client runs one loader of a key at a time even if late callers time out', async () => {
  const unstorable = situations['the key’s values cannot be stored'] ?? outage
  const { ends, running } = await callAt(unstorable, [0, 300], 4_000, { whenAway: 'fail' })
  expect(ends).toEqual(['ok', 'TIMEOUT'])
  expect(running).toEqual([1, 1])
})
