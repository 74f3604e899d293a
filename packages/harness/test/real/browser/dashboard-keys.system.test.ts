// The key browser in Chromium, on one cluster whose cache and Redis databases hold keys of the same names.
import { storedKey } from '@quorate/redis-commands'
import { Redis } from 'ioredis'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { redisClusterPortOffset, redisPortOffset } from '../../../../cli/src/connection/dev-addresses.ts'
import { quorate } from '../../../../cli/test/support/shell.ts'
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

async function search(page: BrowserPage, text: string): Promise<unknown> {
  await page.type('.search input', text)
  await page.press('.search input', 'Enter')
  await page.waitForCondition(`new URLSearchParams(location.hash).get('match') === '${text}'`)
  await page.value('new Promise(requestAnimationFrame)')
  await page.waitForCondition('document.querySelector(".key-list[aria-busy=false] footer") !== null')
  return textsOf(page, '.key-list td a')
}

test('a search of all keys finds a name in each store, as a name, a prefix and a pattern', async () => {
  await dev.cache.set('user:name', 'Ada')
  for (const redis of [redisAt(0), redisAt(7), redisAt(3, redisClusterPortOffset)])
    await redis.set('user:name', 'Ada')
  const page = await open(`${dev.url}#/keys?db=all`)
  for (const text of ['user:name', 'user:', 'u*:name', '*r:name'])
    expect(
      ((await search(page, text)) as string[]).map((row) => row.replace(/ ?user:name/, '')).toSorted(),
      text,
    ).toEqual(['', 'cluster db 3', 'db 0', 'db 7'])
})

test('the key browser opens on all keys, and marks the stores that hold keys', async () => {
  await dev.cache.set('greeting', 'hello')
  await redisAt(9).mset('one', 1, 'two', 2)
  const page = await open(`${dev.url}#/keys`)
  expect(await search(page, 'greeting')).toEqual(['greeting'])
  await page.waitForCondition('document.querySelector("select").textContent.includes("db 9 (2 keys)")')
  expect(await textsOf(page, 'option')).toEqual(
    expect.arrayContaining(['db 10', expect.stringMatching(/^Quorate clients \(\d+ keys?\)$/)]),
  )
})

test('the address and the entry name their store, so a reload shows the same value beside its list', async () => {
  await dev.cache.set('motto', 'of the cache')
  const page = await open(`${dev.url}#/keys?match=motto`)
  await page.press('.key-list td a', 'Enter')
  await page.waitForText(/search complete[^]*of the cache/)
  await redisAt(0).set('motto', 'of the database')
  const address = String(await page.value('location.href'))
  expect(address).toContain('db=all')
  const reloaded = await open(address)
  await reloaded.waitForText(/db 0\s*motto[^]*search complete[^]*Store\s+Quorate clients[^]*of the cache/)
  expect(await textsOf(reloaded, '[aria-current=true]')).toEqual(['motto'])
})

test("a database's policy decides whether its key is evictable", async () => {
  const cases = [
    { db: 0, name: 'brief', hasTtl: true, evictable: 'no' },
    { db: 1, name: 'lasting', hasTtl: false, evictable: 'yes' },
    { db: 1, name: 'lock:job', hasTtl: true, evictable: 'no' },
    { db: 2, name: 'lasting', hasTtl: false, evictable: 'no' },
    { db: 2, name: 'brief', hasTtl: true, evictable: 'yes' },
  ]
  const page = await open(`${dev.url}#/keys`)
  for (const { db, name, hasTtl, evictable } of cases) {
    await redisAt(db).call('SET', name, 'value', ...(hasTtl ? ['EX', 600] : []))
    const key = Buffer.from(storedKey(16 + db, Buffer.from(name))).toString('hex')
    await page.follow(
      `#/keys?db=${16 + db}&key=${key}`,
      new RegExp(String.raw`${name}\s+Refresh\s+Close\s+Store\s+db ${db}`),
    )
    const facts = await textsOf(page, '.facts div')
    expect(facts, `${name} in database ${db}`).toContain(`Evictable ${evictable}`)
  }
})

test('the command that the page names for a long value prints that value', async () => {
  const value = 'x'.repeat(100_000)
  await redisAt(4).set('report', value)
  const page = await openKey(20, 'report')
  const [, command = ''] = /"quorate (.*?)"/.exec(String(await textsOf(page, '.entry .note'))) ?? []
  expect(command).toBe('get --db 4 KEY')
  const words = command.replace('KEY', 'report').split(' ')
  expect((await quorate(...words, '--endpoints', `127.0.0.1:${dev.port}`)).out).toBe(`${value}\n`)
})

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
