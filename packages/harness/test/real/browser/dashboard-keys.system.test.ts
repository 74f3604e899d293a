// The key browser in Chromium, on one cluster whose cache and Redis databases hold keys of the same names.
import { Redis } from 'ioredis'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { redisPortOffset } from '../../../../cli/src/connection/dev-addresses.ts'
import type { BrowserPage } from '../../../src/real/browser/browser.ts'
import {
  type DashboardCluster,
  sharedBrowser,
  startDashboardCluster,
  textsOf,
} from '../../support/dashboard-pages.ts'

const open = sharedBrowser()
const ending = new AsyncDisposableStack()
let dev: DashboardCluster

beforeAll(async () => {
  const eviction = ['--eviction-policy', '1=allkeys-lru,2=volatile-lru', '--lock-prefixes', 'lock:']
  dev = await startDashboardCluster(ending, 1, ...eviction)
})
afterAll(() => ending.disposeAsync())

function redisAt(db: number, portOffset = redisPortOffset): Redis {
  return ending.adopt(new Redis({ host: '127.0.0.1', port: dev.port + portOffset, db }), (redis) =>
    redis.disconnect(),
  )
}

/** Opens the key of this name, and waits for its facts. `db` is the stored number of the database. */
async function openKey(db: number, name: string): Promise<BrowserPage> {
  const page = await open(`${dev.url}#/keys?db=${db}&match=${name}`)
  await page.press('.key-list td a', 'Enter')
  await page.waitForText(/Evictable/)
  return page
}

test('a long time to live has two units', async () => {
  await dev.cache.set('voucher', 1, { ttl: 61 * 3_600_000 })
  expect(await textsOf(await openKey(0, 'voucher'), '.facts div')).toContain('TTL 2 d 13 h')
})

test('on a phone, the search field has room for a key', async () => {
  const page = await open(`${dev.url}#/keys`)
  await page.waitForText(/Search/)
  await page.emulate({ width: 375, height: 667, colors: 'light', isPhone: true })
  expect(await page.value('document.querySelector(".search input").offsetWidth')).toBeGreaterThan(240)
  expect(await page.value('document.documentElement.scrollWidth')).toBe(375)
})

test('the pages of a collection have their position, and their links keep the focus at both ends', async () => {
  await redisAt(5).rpush('queue', ...Array.from({ length: 70 }, (_, at) => `job ${at}`))
  const page = await openKey(21, 'queue')
  await page.press('.entry [rel=next]', 'Enter')
  await page.waitForText(/job 69/)
  expect(await textsOf(page, '.entry :is([role=status], a:focus)')).toEqual(['51–70 of 70', 'Next'])
  await page.press('.entry [rel=prev]', 'Enter')
  await page.waitForText(/job 49/)
  expect(await textsOf(page, '.entry :is([role=status], a:focus)')).toEqual(['1–50 of 70', 'Previous'])
})

test('"Count again" keeps the focus while the nodes count', async () => {
  // The first count ends at once, and the second never.
  const script = `{
    const send = fetch
    let counts = 0
    window.fetch = (url, init) => !url.startsWith('page/hot') ? send(url, init) : counts++ === 0 ? Promise.resolve(Response.json([])) : new Promise(() => {})
  }`
  const page = await open(`${dev.url}#/hot`, script)
  await page.waitForText(/Nothing was counted/)
  await page.press('.caption button', 'Enter')
  await page.waitForText(/Counting for/)
  await page.value('new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))')
  expect(await page.value('document.activeElement.innerText')).toBe('Count again')
})
