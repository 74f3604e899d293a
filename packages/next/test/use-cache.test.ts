import { AsyncLocalStorage } from 'node:async_hooks'
import { expect, onTestFinished, test } from 'vitest'
import { MAX, openSite, PAGE, page, result } from './site.ts'

/** Opens a site whose first process has missed `key`. */
async function afterMiss(): ReturnType<typeof openSite> {
  const site = await openSite()
  expect(await site.a.handler.get('key', ['_N_T_/a'])).toBeUndefined()
  return site
}

test('a read waits for a running write, and each read gets its own stream', async () => {
  const { a, b } = await afterMiss()
  const entry = result('hello')
  void a.handler.set('key', Promise.resolve(entry))
  for (const { handler } of [a, b, b]) {
    const hit = await handler.get('key', [])
    expect(hit).toMatchObject({ timestamp: entry.timestamp, stale: 300, revalidate: 900, expire: 3_600 })
    expect(await new Response(hit?.value).text()).toBe('hello')
  }
})

test('keys that differ in a lone surrogate are different keys', async () => {
  const { a } = await afterMiss()
  await a.handler.set('\ud800', Promise.resolve(result('private')))
  expect(await a.handler.get('\ud800', [])).toBeDefined()
  expect(await a.handler.get('\ud801', [])).toBeUndefined()
})

test('a result that fails or expires at once is not stored', async () => {
  const { a, keys } = await afterMiss()
  const value = new ReadableStream<Uint8Array>({
    start: (controller) => controller.enqueue(new Uint8Array(1)),
    pull: (controller) => controller.error(new Error('failed')),
  })
  await a.handler.set('key', Promise.resolve({ ...result(''), value }))
  await a.handler.set('key', Promise.reject(new Error('failed')))
  await a.handler.set('key', Promise.resolve({ ...result(''), expire: 0 }))
  expect([await keys('next:function:'), a.errors]).toEqual([[], []])
})

test("a soft invalidation makes a result stale, and an invalidation of the reader's path hides the result", async () => {
  const { a, b } = await afterMiss()
  await a.handler.set('key', Promise.resolve(result('old')))
  await a.handler.updateTags(['news'], MAX)
  expect((await b.handler.get('key', ['_N_T_/a']))?.revalidate).toBe(-1)
  await a.handler.updateTags(['_N_T_/a'])
  expect(await b.handler.get('key', ['_N_T_/a'])).toBeUndefined()
})

test('a result that overlaps an invalidation is not kept, nor is a later page that includes the result', async () => {
  const { a, b } = await afterMiss()
  const entry = result('old')
  await b.handler.updateTags(['news'])
  const request = await a.begin('/')
  await a.handler.set('key', Promise.resolve(entry))
  await request.set('/', page('old', entry.tags), PAGE)
  expect([await b.handler.get('key', []), await b.read('/')]).toEqual([undefined, null])
})

test('a page is not kept if it includes a hit that was read before an invalidation', async () => {
  const { a, b } = await afterMiss()
  await a.handler.set('key', Promise.resolve(result('old')))
  a.link.intercept = (method, run) => (method === 'moment' ? b.handler.updateTags(['news']).then(run) : run())
  const hit = await a.handler.get('key', [])
  a.link.intercept = null
  await a.render('/', page('old', hit?.tags))
  expect(await b.read('/')).toBeNull()
})

test("a page is kept if it uses a still valid result that is older than an invalidation of the page's tag", async () => {
  const { a, b } = await afterMiss()
  await a.handler.set('key', Promise.resolve(result('menu', ['menu'])))
  await b.handler.updateTags(['news'])
  const request = await a.begin('/')
  const hit = await a.handler.get('key', [])
  expect(hit).toBeDefined()
  await request.set('/', page('new', ['news', ...(hit?.tags ?? [])]), PAGE)
  expect(await b.read('/')).not.toBeNull()
})

test('the client never runs in the async context of a render', async () => {
  const { a } = await openSite()
  const render = new AsyncLocalStorage<string>()
  // An enabled storage slows down every promise of the later tests in this process.
  onTestFinished(() => render.disable())
  const contexts = new Set<string | undefined>()
  a.link.intercept = (_, run) => {
    contexts.add(render.getStore())
    return run()
  }
  await render.run('render', () => Promise.all([a.render('/', page('hi')), a.handler.updateTags(['news'])]))
  expect([...contexts]).toEqual([undefined])
})

test('updateTags takes one string as one tag', async () => {
  const { a } = await afterMiss()
  await a.handler.set('key', Promise.resolve(result('old')))
  await a.handler.updateTags('news' as never)
  expect(await a.handler.get('key', [])).toBeUndefined()
})
