import { expect, onTestFinished, test, vi } from 'vitest'
import { FETCH, MAX, openSite, PAGE, page, unreachable } from './site.ts'

const WAIT_MS = 20_000

function useFakeTimeouts(): void {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  onTestFinished(() => void vi.useRealTimers())
}

test('only the first read waits for a silent cluster, and hits resume when the cluster answers', async () => {
  useFakeTimeouts()
  const { a } = await openSite({ timeout: '30s' })
  await a.render('/', page('kept'))
  a.link.intercept = () => new Promise(() => undefined)
  const first = a.read('/')
  await vi.advanceTimersByTimeAsync(30_000)
  expect(await first).toBeNull()
  expect(a.errors).toEqual([expect.stringContaining('rendering without the cache')])
  await a.render('/', page('lost'))
  expect(await a.handler.get('key', [])).toBeUndefined()
  a.link.intercept = null
  await vi.waitFor(async () => expect((await a.read('/'))?.value).toEqual(page('kept')), WAIT_MS)
})

test('a hanging write neither blocks its request beyond the timeout nor stops cache hits', async () => {
  useFakeTimeouts()
  const { a } = await openSite({ timeout: '30s' })
  await a.render('/', page('kept'))
  a.link.intercept = (method, run) => (method === 'set' ? new Promise(() => undefined) : run())
  const write = a.request().set('/large', page('slow'), PAGE)
  await vi.advanceTimersByTimeAsync(30_000)
  await write
  expect(await a.read('/')).not.toBeNull()
})

test('a render is not stored if it began before the process had ever reached the cluster', async () => {
  const { a, keys } = await openSite()
  a.link.intercept = unreachable
  const request = await a.begin('/')
  a.link.intercept = null
  await request.get('url', FETCH)
  await request.set('/', page('old'), PAGE)
  expect(await keys('next:page:')).toEqual([])
})

/** Lets the first attempt of an invalidation fail inside the client, which then keeps it. */
const failInvalidations = (method: string, run: (options?: object) => Promise<unknown>): Promise<unknown> =>
  method === 'invalidate' ? run({ signal: AbortSignal.abort() }) : run()

test('a failed invalidation applies at once in its own process, and is retried for the other processes', async () => {
  const { a, b, cache } = await openSite()
  await a.render('/', page('old'))
  await a.render('/sport', page('old', ['sport']))
  a.link.intercept = failInvalidations
  await Promise.all([a.handler.updateTags(['news']), a.handler.updateTags(['sport'], MAX)])
  expect(a.errors).toContainEqual(expect.stringContaining('will repeat a failed invalidation'))
  expect(await a.read('/')).toBeNull()
  expect((await a.read('/sport'))?.cacheControl).toEqual({ revalidate: 1 })
  await cache.advanceTime('5s')
  expect(await b.read('/')).toBeNull()
})

test('too many failed tag invalidations are replaced by one invalidation of everything', async () => {
  const { a, b, cache } = await openSite()
  await a.render('/', page('old'))
  a.link.intercept = failInvalidations
  await a.handler.updateTags(Array.from({ length: 10_001 }, (_, at) => `post:${at}`))
  expect(await a.read('/')).toBeNull()
  await cache.advanceTime('5s')
  expect(await b.read('/')).toBeNull()
})

test('an invalidation with a short profile is hard if its deadline cannot be stored', async () => {
  const { a, b } = await openSite()
  await a.render('/', page('old'))
  a.link.intercept = (method, run) => (method === 'setMany' ? unreachable() : run())
  await a.handler.updateTags(['news'], { expire: 3_600 })
  expect(await b.read('/')).toBeNull()
})

test('both handlers share a pending invalidation, but not an invalidation that was already sent', async () => {
  const { a } = await openSite()
  const calls: Promise<void>[] = []
  let sent = 0
  a.link.intercept = (_, run) => {
    if (++sent === 1) calls.push(a.handler.updateTags(['news']))
    return run()
  }
  await Promise.all([a.handler.updateTags(['news']), a.request().revalidateTag('news')])
  await Promise.all(calls)
  expect(sent).toBe(2)
})

test('an invalidation on a closed client is reported as lost', async () => {
  const { a, cache } = await openSite()
  await cache.close()
  await a.handler.updateTags(['news'])
  expect(a.errors).toEqual([expect.stringContaining('lost an invalidation')])
})

test.each([
  ['is missing', undefined],
  ['throws', () => expect.unreachable()],
])('if onError %s, repeated failures print one warning', async (_, onError) => {
  const warn = vi.spyOn(console, 'warn').mockReturnValue()
  onTestFinished(() => warn.mockRestore())
  const { a } = await openSite({ onError })
  a.link.intercept = unreachable
  expect([await a.read('/a'), await a.read('/b')]).toEqual([null, null])
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/cannot read the page \/a: no node answers/)]])
})
