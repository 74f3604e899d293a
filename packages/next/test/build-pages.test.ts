import type { Cache } from '@quorate/client'
import { tagStatePrefix } from '@quorate/protocol'
import { cpSync, existsSync, mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { incompressible, openProcess, openSite, PAGE, page, unreachable } from './site.ts'

const NEWS = '/route-cache/APP_PAGE/1/$/news'
const DRAFT = '/route-cache/PAGES/2/$/draft'
const PAGES = { kind: 'PAGES' }
const ON_DEMAND = { 'x-prerender-revalidate': 'secret' }

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date'] }))
afterEach(() => void vi.useRealTimers().unstubAllEnvs())

const passMinutes = (minutes: number): void => void vi.setSystemTime(Date.now() + minutes * 60_000)

/** Opens a site whose prefix an earlier build has used. */
async function openUsedSite() {
  const site = await openSite()
  await deploy(site.cache).read('/other')
  // The record of the moment is written in the background.
  await site.cache.advanceTime('1s')
  passMinutes(2)
  return site
}

/** Builds `/news` and a missing `/draft` without the cluster, and returns a process that serves the build. */
function deploy(cache: Cache, version = '16.5.3') {
  const server = openProcess(cache)
  const serverDistDir = path.join(server.build, 'server')
  mkdirSync(path.join(serverDistDir, 'app'), { recursive: true })
  vi.stubEnv('NEXT_PHASE', 'phase-production-build')
  void new (openProcess(cache).handler)({ serverDistDir })
  vi.unstubAllEnvs()
  const files = {
    'node_modules/next/package.json': JSON.stringify({ version }),
    'node_modules/next/dist/server/lib/incremental-cache/shared-cache-controls.external.js':
      'exports.SharedCacheControls = class { set() {} }',
    'prerender-manifest.json': JSON.stringify({
      routes: {
        '/news': { srcRoute: '/[topic]', initialRevalidateSeconds: 60, initialExpireSeconds: 3_600 },
      },
      dynamicRoutes: { '/[topic]': { fallback: false } },
      notFoundRoutes: ['/draft'],
      preview: { previewModeId: 'secret' },
    }),
    'server/app/_not-found.html': 'not found',
    'server/app/news.html': 'built',
    'server/app/news.rsc': 'rsc',
    'server/app/news.meta': JSON.stringify({ ...page(''), routeCache: { key: NEWS, isFallback: false } }),
  }
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(server.build, name)), { recursive: true })
    writeFileSync(path.join(server.build, name), text)
  }
  /** Returns another process of this build. */
  const restart = () => {
    const next = openProcess(cache)
    cpSync(server.build, next.build, { recursive: true })
    return next
  }
  return { ...server, restart }
}

test('the pages of a build are served with their lifetime until they are invalidated', async () => {
  const { cache, b } = await openUsedSite()
  const server = deploy(cache)
  expect(await server.read(NEWS)).toMatchObject({
    value: { ...page('built'), rscData: Buffer.from('rsc') },
    cacheControl: { revalidate: 60 },
    lastModified: Date.now(),
  })
  expect(await server.read(DRAFT, PAGES)).toMatchObject({ value: null })
  expect(await server.read(NEWS.replace('/1/', '/2/'))).toBeNull()
  await b.handler.updateTags(['news'])
  expect(await server.read(NEWS)).toBeNull()
  expect(server.errors).toEqual([])
})

test('a page from the build is not served after an invalidation that precedes the first request', async () => {
  const { cache, b } = await openUsedSite()
  const server = deploy(cache)
  await b.handler.updateTags(['news'])
  expect(await server.read(NEWS)).toBeNull()
  // By now the process has recorded a moment, which is too late for the build.
  await cache.advanceTime('1s')
  expect(await server.read(NEWS)).toBeNull()
})

test.each([false, true])(
  'after the loss of all keys, a new process does not serve the page of the build (with a stored record of 0.11.0: %s)',
  async (hasOldRecord) => {
    const { cache, b, keys } = await openUsedSite()
    const server = deploy(cache)
    await b.handler.updateTags(['news'])
    await server.render(NEWS, page('new'))
    await cache.advanceTime('1s')
    await cache.delMany([...(await keys('next:')), ...(await keys(tagStatePrefix('next:')))])
    const scope = cache.keyspace('next:', { codec: 'json', tagScope: 'next:' })
    if (hasOldRecord) await scope.set('moments', [{ moment: await scope.moment(), atMs: 0 }])
    expect(await server.restart().read(NEWS)).toBeNull()
  },
)

test('after the loss of a page that was regenerated because of its age, the page of the build is not served', async () => {
  const { cache, keys } = await openUsedSite()
  const server = deploy(cache)
  expect((await server.read(NEWS))?.value?.['html']).toBe('built')
  passMinutes(2)
  await server.render(NEWS, page('new'))
  await cache.delMany(await keys('next:page:'))
  expect(await server.read(NEWS)).toBeNull()
})

test('a later build is checked only against the invalidations since its start', async () => {
  const { cache, b } = await openUsedSite()
  const first = deploy(cache)
  await first.read(NEWS)
  await b.handler.updateTags(['news'])
  passMinutes(2)
  await first.render(NEWS, page('rendered'))
  // The record of the moment is written in the background.
  await cache.advanceTime('1s')
  passMinutes(2)
  const [second, third] = [deploy(cache), deploy(cache)]
  await b.handler.updateTags(['sport'])
  expect((await second.read(NEWS))?.value?.['html']).toBe('built')
  await b.handler.updateTags(['news'])
  expect(await third.read(NEWS)).toBeNull()
})

test('a page from the build is not served without the cluster, or when it is older than its expire time or ttl', async () => {
  const { cache } = await openUsedSite()
  const server = deploy(cache)
  server.link.intercept = unreachable
  expect(await server.read(NEWS)).toBeNull()
  server.link.intercept = null
  passMinutes(60)
  expect(await server.read(NEWS)).toBeNull()
  passMinutes(8 * 24 * 60)
  expect((await server.read(DRAFT, PAGES))?.lastModified).toBe(-1)
})

test('after res.revalidate() and the loss of the new page, Next.js must render instead of using the build', async () => {
  const { cache, keys } = await openUsedSite()
  const server = deploy(cache)
  const request = server.request(ON_DEMAND)
  await request.get(DRAFT, PAGES)
  await request.set(DRAFT, { ...PAGES, html: 'published' }, PAGES)
  await cache.delMany(await keys('next:page:'))
  const retry = server.request()
  const expired = await retry.get(DRAFT, PAGES)
  expect(expired?.lastModified).toBe(-1)
  // The render fails, and Next.js writes back what it has read.
  await retry.set(DRAFT, expired?.value ?? null, { cacheControl: { revalidate: 3 } })
  expect((await server.read(DRAFT, PAGES))?.lastModified).toBe(-1)
})

test.each([
  ['secret', 'on demand'],
  ['guess', 'overlapping'],
])('with the header "%s", a render that began later leaves the page "%s"', async (secret, html) => {
  const server = deploy((await openSite()).cache)
  const request = server.request({ 'x-prerender-revalidate': secret })
  await request.get('/other', PAGE)
  const later = await server.begin('/other')
  await request.set('/other', page('on demand'), PAGE)
  await later.set('/other', page('overlapping'), PAGE)
  expect((await server.read('/other'))?.value).toEqual(page(html))
})

test('a render does not replace the page of res.revalidate() that only a later read of its request has found', async () => {
  const server = deploy((await openSite()).cache)
  const older = await server.begin('/other')
  const request = server.request(ON_DEMAND)
  await request.get('/other', PAGE)
  await request.set('/other', page('on demand'), PAGE)
  await older.get('/other', PAGE)
  await older.set('/other', page('old'), PAGE)
  expect((await server.read('/other'))?.value).toEqual(page('on demand'))
})

test.each(['has lost its chunks', 'is stale beyond its deadline'])(
  'the next render replaces a page of res.revalidate() that %s',
  async (reason) => {
    const { cache, keys } = await openSite()
    const server = deploy(cache)
    const request = server.request(ON_DEMAND)
    await request.get('/other', PAGE)
    await request.set('/other', { ...page('on demand'), rscData: incompressible(600_000) }, PAGE)
    if (reason === 'has lost its chunks') await cache.delMany(await keys('next:chunk:'))
    else await server.handler.updateTags(['news'], { expire: 60 })
    passMinutes(1)
    await server.render('/other', page('new'))
    expect((await server.read('/other'))?.value).toEqual(page('new'))
  },
)

test('a build gets no folder of a router that it does not use', async () => {
  const { build } = deploy((await openSite()).cache)
  expect(existsSync(path.join(build, 'server/pages'))).toBe(false)
})

test('two builds with the same BUILD_ID share no pages', async () => {
  const { cache } = await openSite()
  const [first, second] = [deploy(cache), deploy(cache)]
  await first.render('/other', page('first'))
  expect(await second.read('/other')).toBeNull()
})

const STALE = { cacheControl: { revalidate: 1 } }
const NOT_FOUND = { value: { ...PAGE, status: 404, html: 'not found' }, ...STALE }

test('Next.js 15 gets a stale entry instead of a miss that it would answer with 404, also without the cluster', async () => {
  const { cache, b } = await openSite()
  const server = deploy(cache, '15.5.31')
  await b.handler.updateTags(['sport'])
  expect(await server.read(NEWS)).toMatchObject({ value: page('built'), ...STALE })
  expect(await server.read(DRAFT, PAGES)).toMatchObject({ value: null, ...STALE })
  expect(server.errors).toEqual([
    expect.stringContaining("answering with the build's page for /news"),
    expect.stringContaining('answering with 404 for /draft'),
  ])
  server.link.intercept = unreachable
  expect(await server.read(NEWS)).toMatchObject({ value: page('built'), ...STALE })
})

test.each([openSite, openUsedSite])(
  'in Next.js 15, an invalidated page with dynamicParams = false is a 404 in every process until it is rendered (%#)',
  async (open) => {
    const { cache, b } = await open()
    const server = deploy(cache, '15.5.31')
    await server.render(NEWS, page('first'))
    await b.handler.updateTags(['news'])
    const other = server.restart()
    expect(await other.read(NEWS)).toMatchObject(NOT_FOUND)
    expect(other.errors).toEqual([expect.stringContaining('answering with 404 for /news')])
    await other.render(NEWS, page('new'))
    expect((await server.read(NEWS))?.value).toEqual(page('new'))
    other.link.intercept = unreachable
    expect(await other.read(NEWS)).toMatchObject(NOT_FOUND)
  },
)

test('in Next.js 15, a process does not serve the page of the build after its own invalidation, even at the first request', async () => {
  const server = deploy((await openSite()).cache, '15.5.31')
  await server.request().revalidateTag('news')
  expect(await server.read(NEWS)).toMatchObject(NOT_FOUND)
})

test.each([
  ['14.2.0', 1],
  ['15.5.9', 1],
  ['15.5.31', 0],
  ['16.10.0', 0],
  ['17.0.0', 1],
])('two requests in Next.js %s cause %i warnings about the release', async (version, count) => {
  const server = deploy((await openSite()).cache, version)
  await server.read('/a')
  await server.read('/b')
  expect(server.errors).toEqual(
    Array(count).fill(expect.stringContaining(`unsupported release of Next.js: found ${version}`)),
  )
})
