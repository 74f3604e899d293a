import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createCacheHandler } from '../src/index.ts'
import { FETCH, incompressible, MAX, openProcess, openSite, PAGE, page, result, unreachable } from './site.ts'

test.each([
  {
    ...page('hi'),
    rscData: Buffer.from('rsc'),
    segmentData: new Map([['/_tree', Buffer.from('t')]]),
    status: undefined,
  },
  { kind: 'APP_ROUTE', body: Buffer.from([0, 255]), status: 200, headers: { vary: ['a', 'b'] } },
  { kind: 'PAGES', html: 'hi', pageData: { halfAnEmoji: '\ud83d' } },
  null,
])('another process reads page value %# as it was set, until the value expires', async (value) => {
  const { a, b, cache } = await openSite()
  const cacheControl = { revalidate: 60, expire: 600 }
  await a.render('/', value, { cacheControl })
  expect(await b.read('/')).toStrictEqual({ value, cacheControl, lastModified: expect.any(Number) })
  await cache.advanceTime('10m')
  expect(await b.read('/')).toBeNull()
})

test.each([
  ['a plain tag', 'sport'],
  ['an empty tag', ''],
  ['a tag with a comma', '_N_T_/a,b'],
  ['a very long tag', 'x'.repeat(5_000)],
])('revalidating %s invalidates its page in every process, and no other page', async (_, tag) => {
  const { a, b } = await openSite()
  await a.render('/', page('old', ['news', tag]))
  await a.render('/other', page('other'))
  expect(await b.read('/')).not.toBeNull()
  await a.request().revalidateTag(tag)
  expect(await b.read('/')).toBeNull()
  expect(await b.read('/other')).not.toBeNull()
})

test('a page that is rendered during an invalidation is not kept, but the next render is kept', async () => {
  const { a, b } = await openSite()
  const request = await a.begin('/')
  await b.handler.updateTags(['news'])
  await request.get('/', PAGE)
  await request.set('/', page('old'), PAGE)
  expect(await b.read('/')).toBeNull()
  await a.render('/', page('new'))
  expect((await b.read('/'))?.value).toEqual(page('new'))
})

test('a value that is set without a prior read is checked against invalidations since its request began', async () => {
  const { a, b } = await openSite()
  await a.read('/')
  const request = a.request()
  await b.handler.updateTags(['news'])
  await request.get('other', FETCH)
  await request.set('url', FETCH, { tags: ['news'] })
  expect(await b.read('url', FETCH)).toBeNull()
})

test('a page that is set again after a failed render keeps the pause of Next.js, and its invalidations', async () => {
  const { a, b } = await openSite()
  await a.render('/', page('old'), { cacheControl: { revalidate: false } })
  await a.handler.updateTags(['news'], MAX)
  const request = b.request()
  const stale = await request.get('/', PAGE)
  expect(stale?.lastModified).toBeLessThan(performance.timeOrigin + performance.now() - 1_000)
  const failedAt = performance.timeOrigin + performance.now()
  await request.set('/', stale?.value ?? null, { cacheControl: { revalidate: 3 } })
  const retained = await a.read('/')
  expect(retained).toMatchObject({ value: page('old'), cacheControl: { revalidate: 3 } })
  expect(retained?.lastModified).toBeGreaterThanOrEqual(failedAt)
  await a.handler.updateTags(['news'])
  await (await b.begin('/')).set('/', stale?.value ?? null, { cacheControl: { revalidate: 3 } })
  expect(await a.read('/')).toBeNull()
})

test('a profile lets a stale page be served until its expire time, which does not concern later pages', async () => {
  vi.useFakeTimers({ toFake: ['Date'] })
  onTestFinished(() => void vi.useRealTimers())
  const { a, b } = await openSite()
  await a.render('/', page('old'))
  await a.handler.updateTags(['news'], { expire: 3_600 })
  vi.setSystemTime(Date.now() + 3_599_999)
  expect(await b.read('/')).toMatchObject({ value: page('old'), cacheControl: { revalidate: 1 } })
  vi.setSystemTime(Date.now() + 1)
  expect(await b.read('/')).toBeNull()
  await a.render('/', page('new'))
  await a.handler.updateTags(['news'], MAX)
  expect((await b.read('/'))?.value).toEqual(page('new'))
  await a.handler.updateTags(['news'], { expire: 0 })
  expect(await b.read('/')).toBeNull()
})

test('a stale page that is set again after a failed render does not outlive its deadline', async () => {
  vi.useFakeTimers({ toFake: ['Date'] })
  onTestFinished(() => void vi.useRealTimers())
  const { a, cache } = await openSite({ ttl: '60s' })
  const pass = (ms: number) => {
    vi.setSystemTime(Date.now() + ms)
    return cache.advanceTime(ms)
  }
  await a.render('/', page('old'))
  await a.handler.updateTags(['news'], { expire: 40 })
  await pass(30_000)
  const request = a.request()
  const stale = await request.get('/', PAGE)
  expect(stale?.value).toEqual(page('old'))
  await request.set('/', stale?.value ?? null, { cacheControl: { revalidate: 3 } })
  await pass(40_000)
  expect(await a.read('/')).toBeNull()
})

test.each([
  ['first', 0],
  ['last', 0],
  ['last', 600_000],
])(
  'of two overlapping renders the later one stays, if the older one ends %s and has %i more bytes',
  async (order, bytes) => {
    const { a, b, keys } = await openSite()
    const [older, newer] = [await a.begin('/'), await b.begin('/')]
    const writes = [
      () => older.set('/', { ...page('old'), rscData: incompressible(bytes) }, PAGE),
      () => newer.set('/', page('new'), PAGE),
    ]
    for (const write of order === 'first' ? writes : writes.toReversed()) await write()
    expect((await a.read('/'))?.value).toEqual(page('new'))
    expect(await keys('next:chunk:')).toEqual([])
  },
)

test('the key of a page shows its path, however long the path is', async () => {
  const { a, keys } = await openSite()
  await a.render('/route-cache/APP_PAGE/1/$/news/today', page('old'))
  expect(await keys('next:page:')).toEqual([expect.stringMatching(/^next:page:\/news\/today:[\w-]{43}$/)])
  const long = `/${'😀'.repeat(2_000)}`
  await a.render(long, page('long'))
  expect((await a.read(long))?.value).toEqual(page('long'))
})

test('expireTags of Next.js 15 invalidates each of its arguments', async () => {
  const { a, b } = await openSite()
  await a.render('/', page('old'))
  await a.handler.expireTags?.('sport', 'news')
  expect(await b.read('/')).toBeNull()
})

test('a fetch entry is invalidated by its own tags and by the soft tags of its reader', async () => {
  const { a, b } = await openSite()
  const forever = 0xff_ff_ff_fe
  await a.render('url', { ...FETCH, revalidate: 60 }, { ...FETCH, tags: ['news'] })
  await a.handler.updateTags(['_N_T_/a'])
  expect(await b.read('url', { ...FETCH, softTags: ['_N_T_/a'] })).toBeNull()
  await a.handler.updateTags(['news'], MAX)
  const stale = await b.read('url', { ...FETCH, revalidate: forever })
  expect(stale?.lastModified).toBeLessThan(performance.timeOrigin + performance.now() - forever * 1_000)
})

test('a page or result built from stale data is stale, unless its request has refreshed that data', async () => {
  const { a, b } = await openSite()
  const [data, context] = [
    { ...FETCH, revalidate: 60 },
    { ...FETCH, tags: ['news'] },
  ]
  await a.render('url', data, context)
  await a.handler.updateTags(['news'], MAX)
  const request = await a.begin('/')
  const entry = result('old')
  const dataHandler = await a.begin('url', context)
  await a.handler.set('key', Promise.resolve(entry))
  expect((await b.handler.get('key', []))?.revalidate).toBe(-1)
  await request.set('/', page('old'), PAGE)
  expect((await b.read('/'))?.cacheControl).toEqual({ revalidate: 1 })
  await dataHandler.set('url', data, context)
  await request.set('/', page('new'), PAGE)
  expect(await b.read('/')).toMatchObject({ value: page('new'), cacheControl: undefined })
})

test('the shared image handler still stores images after everything was invalidated', async () => {
  const { a, b } = await openSite()
  const image = { kind: 'IMAGE', buffer: Buffer.from('png') }
  const images = await a.begin('logo', image)
  await b.handler.updateTags(['quorate:all'])
  await images.get('logo', image)
  await images.set('logo', image, image)
  expect((await b.read('logo', image))?.value).toStrictEqual(image)
})

test('builds and deployments share fetch data but no pages, and different prefixes share nothing', async () => {
  const { a, cache } = await openSite()
  await a.render('/', page('old'))
  await a.render('url', FETCH, FETCH)
  const [nextBuild, shop] = [openProcess(cache, {}, 'build-2'), openProcess(cache, { prefix: 'shop:' })]
  expect(await nextBuild.read('/')).toBeNull()
  expect(await nextBuild.read('url', FETCH)).not.toBeNull()
  expect(await shop.read('url', FETCH)).toBeNull()
  await shop.handler.updateTags(['news'])
  expect(await a.read('/')).not.toBeNull()
  vi.stubEnv('NEXT_DEPLOYMENT_ID', 'second')
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(await a.read('/')).toBeNull()
  expect(await new a.handler({}).get('/', PAGE)).toBeNull()
  expect(a.errors).toEqual([expect.stringContaining('without the ID of the build')])
})

test('an empty page shell is read from the build output without its data', async () => {
  const { a } = await openSite()
  const [key, file] = ['/route-cache/APP_PAGE/1/$/[id]', path.join(a.build, 'server/app/[id]')]
  const manifest = { dynamicRoutes: { '/[id]': {} } }
  writeFileSync(path.join(a.build, 'prerender-manifest.json'), JSON.stringify(manifest))
  expect(await a.read(key)).toBeNull()
  mkdirSync(`${file}.segments`, { recursive: true })
  writeFileSync(`${file}.segments/_tree.segment.rsc`, 'tree')
  writeFileSync(`${file}.meta`, JSON.stringify({ postponed: '5:stateDATA', routeCache: { key } }))
  writeFileSync(`${file}.html`, '')
  expect((await a.read(key))?.value).toMatchObject({ html: '', postponed: '5:statenull' })
  expect(await a.read('/route-cache/APP_PAGE/2/$/[id]')).toBeNull()
  writeFileSync(`${file}.html`, '<h1>old</h1>')
  expect(await a.read(key)).toBeNull()
})

test('the path of a request cannot name a shell outside the build', async () => {
  const { a } = await openSite()
  const [key, file] = ['/route-cache/APP_PAGE/1/$/../../[id]', path.join(a.build, '[id]')]
  mkdirSync(`${file}.segments`)
  writeFileSync(`${file}.segments/_tree.segment.rsc`, 'tree')
  writeFileSync(`${file}.meta`, JSON.stringify({ postponed: '5:state', routeCache: { key } }))
  writeFileSync(`${file}.html`, '')
  expect(await a.read(key)).toBeNull()
})

test('a large page that compresses well is stored without chunks', async () => {
  const { a, b, keys } = await openSite()
  const large = page('<p>news</p>'.repeat(300_000))
  await a.render('/', large)
  expect((await b.read('/'))?.value).toEqual(large)
  expect(await keys('next:chunk:')).toEqual([])
})

test('a chunked page is reassembled, its chunks are deleted when it is replaced, and a lost chunk causes a miss', async () => {
  const { a, b, cache, keys } = await openSite()
  const rscData = incompressible(1_200_000)
  await a.render('/', { ...page('old'), rscData })
  await a.handler.updateTags(['news'])
  await b.render('/', { ...page('new'), rscData })
  expect(rscData.equals((await a.read('/'))?.value?.['rscData'] as Buffer)).toBe(true)
  const chunks = await keys('next:chunk:')
  expect(chunks).toHaveLength(3)
  await cache.delMany(chunks.slice(2))
  expect(await a.read('/')).toBeNull()
  expect(a.errors).toEqual([])
})

test('a failed write deletes its chunks', async () => {
  const { a, keys } = await openSite()
  let writes = 0
  a.link.intercept = (method, run) => (method === 'set' && ++writes === 3 ? unreachable() : run())
  await a.render('/', { ...page('new'), rscData: incompressible(1_200_000) })
  expect(a.errors).toHaveLength(1)
  expect(await keys('next:chunk:')).toEqual([])
})

test.each([
  ['the limit is 16777216', () => ({ ...page('new'), rscData: incompressible(2 ** 24) })],
  [
    'at most 1000 tags',
    () =>
      page(
        'new',
        Array.from({ length: 1_000 }, (_, at) => `post:${at}`),
      ),
  ],
])('a page that exceeds a limit removes the old page, and is reported with "%s"', async (reason, create) => {
  const { a } = await openSite()
  await a.render('/huge', page('old'))
  await a.render('/huge', create())
  expect(a.errors).toEqual([expect.stringMatching(`cannot store the page /huge: .*${reason}`)])
  expect(await a.read('/huge')).toBeNull()
})

test('createCacheHandler throws at once for invalid arguments', async () => {
  const { cache } = await openSite()
  expect(() => createCacheHandler(Promise.resolve(cache) as never)).toThrow('await connect()')
  expect(() => createCacheHandler(cache, { ttl: 0 })).toThrow('ttl must be')
  expect(() => createCacheHandler(cache, { timeout: '2m' })).toThrow('timeout must be')
  expect(() => createCacheHandler(cache, { prefix: '{}' })).toThrow('must not contain')
})
