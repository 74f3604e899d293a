// Loads that leave no value: which callers share their end.
import { expect, test } from 'vitest'
import type { Cache, Loader } from '../../src/index.ts'
import { openTwo as open, slow } from '../support/loaders.ts'

test('if a loader fails or finds nothing, a thousand waiting callers of one client share that result', async () => {
  const { cluster, cache, run } = await open()
  const mistake = new Error('the source is down')
  for (const failure of [null, mistake]) {
    const key = `key ${String(failure)}`
    const source = slow(cluster, undefined, 100)
    const loader: Loader<undefined> = async (context) => {
      await source.loader(context)
      if (failure !== null) throw failure
    }
    const begun = cluster.time.nowMs
    const callers = Array.from({ length: 1_000 }, () =>
      cache.getOrSet(key, loader).catch((error: unknown) => error),
    )
    const ends = await run(Promise.all(callers))
    expect(new Set(ends)).toEqual(new Set([failure ?? undefined]))
    expect(source.calls).toBe(1)
    expect(cluster.time.nowMs - begun).toBeLessThan(120)
    // A later call asks the source again, which may have recovered meanwhile.
    expect(await run(cache.getOrSet(key, () => 'there'))).toBe('there')
  }
})

test('a call made after a loader has started does not reuse that loader’s empty result', async () => {
  const { cluster, cache, run } = await open()
  const source: { row: string | undefined } = { row: undefined }
  const loader = async (): Promise<string | undefined> => {
    const { row } = source
    await new Promise<void>((resolve) => void cluster.time.timers.after(100, resolve))
    return row
  }
  const early = cache.getOrSet('key', loader)
  await cluster.time.run(50)
  source.row = 'inserted'
  const late = [cache.getOrSet('key', loader), cache.getOrSet('key', loader)]
  expect(await run(early)).toBeUndefined()
  expect(await run(Promise.all(late))).toEqual(['inserted', 'inserted'])
})

test('a loader that its own caller has cancelled does not fail the other callers', async () => {
  const reason = new Error('the user left')
  const endsWith = (signal: AbortSignal): Promise<string> =>
    new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason as Error)))
  const ways: readonly ((cache: Cache, signal: AbortSignal) => Promise<string | undefined>)[] = [
    (cache, signal) => cache.getOrSet('key', () => endsWith(signal), { signal }),
    (cache, signal) => cache.getOrSet('key', async () => cache.get<string>('slow', { signal })),
    (cache, signal) =>
      cache.getOrSet('key', async () => {
        await endsWith(signal).catch(() => undefined)
        throw new DOMException('the request is gone', 'AbortError')
      }),
  ]
  for (const way of ways) {
    const { cluster, cache, run } = await open()
    cluster.script = (received) =>
      received.type === 'read' && received.keys.some((key) => Buffer.from(key).toString() === 'slow')
        ? 'silent'
        : 'serve'
    const controller = new AbortController()
    const first = way(cache, controller.signal).catch(() => 'failed')
    const second = cache.getOrSet('key', () => 'loaded')
    await cluster.time.run(50)
    controller.abort(reason)
    expect(await run(first)).toBe('failed')
    expect(await run(second)).toBe('loaded')
  }
})
