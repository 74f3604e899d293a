// Takes pictures of every view of the `quorate dev` page in Chromium, and checks their text and accessibility in these states:
// - with real nodes: healthy under load, killed and restarted from the page, moving slots, and drained
// - with mocked data: a full disk, and a cluster of 300 nodes
//
// It then runs the checks in `real/browser/dashboard-checks.ts`.
import { type Cache, connect } from '@quorate/client'
import type { ClusterOverview } from '@quorate/dashboard'
import { mkdirSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { checkRun } from '../command-line/check-run.ts'
import { text } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { Browser, browserPackages, type BrowserPage, desktop } from '../browser/browser.ts'
import { fetchOverview, startDev } from '../browser/dev-cluster.ts'
import { PageCamera } from '../browser/camera.ts'
import {
  checkCrossOriginBlocked,
  checkHtmlEscaping,
  checkTokenRequired,
} from '../browser/dashboard-checks.ts'
import { mockScript, withFullDisk, withManyNodes } from '../browser/dashboard-mocks.ts'
import { fillShop, runShopLoad } from '../browser/shop.ts'
import { printLine } from '../../shared/command-line/output.ts'

/** Long enough for the curves to fill their charts. */
const CURVE_MS = 30_000

export const pageScreenshots: NamedRun = checkRun({
  name: 'page-pictures',
  about: 'take screenshots of the `quorate dev` page in Chromium, and check its content and accessibility',
  flags: {
    out: text('output directory for the screenshots', 'page-pictures'),
    only: text('comma-separated parts to run', 'keys,events,load,faults,mocks,checks'),
  },
  packages: { ...browserPackages, 'fonts-inter': '/usr/share/fonts/opentype/inter' },
  network: 'loopback',
  check: async ({ out, only }, directory) => {
    const dev = await startDev(directory, ['--nodes', '4', '--shards', '6', '--max-bytes', '96MiB'])
    mkdirSync(out, { recursive: true })
    const camera = new PageCamera(out)
    const browser = await Browser.open()
    const wanted = new Set(only.split(','))
    const open = (view: string): Promise<BrowserPage> => browser.page(`${dev.pageUrl}#/${view}`, desktop)
    const cache = await openShop(dev.url)
    if (wanted.has('keys')) await showKeys(await open('keys'), camera)
    if (wanted.has('events')) await showEvents(await open('events'), camera)
    if (wanted.has('load') || wanted.has('faults'))
      await showLoad(await open('overview'), cache, camera, wanted.has('faults'))
    await cache.close()
    if (wanted.has('mocks'))
      await showMockStates(browser, dev.pageUrl, camera, await fetchOverview(dev.pageUrl))
    if (wanted.has('checks')) await checkHtmlEscaping(browser, dev, camera)
    // Collect the browser errors now, because the checks below make forbidden requests and so cause expected errors.
    const complaints = browser.errors.map((complaint) => `browser error: ${complaint}`)
    if (wanted.has('checks')) await checkCrossOriginBlocked(browser, dev)
    await dev.stop()
    if (wanted.has('checks')) {
      const secured = await startDev(path.join(directory, 'secured'), ['--nodes', '1', '--tls'])
      await checkTokenRequired(browser, secured, camera)
      await secured.stop()
    }
    await browser.close()
    printLine(`screenshots saved in ${path.resolve(out)}`)
    return [...complaints, ...camera.violations]
  },
})

/** Shows the cluster under load. The faults are skipped unless `withFaults` is set. */
async function showLoad(
  page: BrowserPage,
  cache: Cache,
  camera: PageCamera,
  withFaults: boolean,
): Promise<void> {
  const end = new AbortController()
  const load = runShopLoad(cache, end.signal)
  await page.waitForText(/found nothing wrong/)
  await page.click('[role=switch]')
  await sleep(CURVE_MS)
  await page.waitForText(/found nothing wrong/)
  await camera.takeAll(page, 'well')
  if (withFaults) {
    await showSlotMove(page, camera)
    await showFailover(page, camera)
    await cache.admin.drain('n2')
    await page.waitForText(/\b0 failed[^]*n2 is drained/)
    await camera.take(page, 'drained')
  }
  await page.follow('#/hot', /Busiest prefixes\s+product:[^]*db 1\s*mails/)
  end.abort()
  await load
  await page.click('[role=switch]')
  await camera.takeAll(page, 'hot')
  await page.follow('#/clients', /connections to all nodes[^]*127\.0\.0\.1/)
  await camera.takeAll(page, 'clients')
  await page.close()
}

async function showEvents(page: BrowserPage, camera: PageCamera): Promise<void> {
  await page.waitForText(/events on all nodes[^]*leads shard/)
  await camera.takeAll(page, 'events')
  await page.type('[type=search]', 'n3 HTTP port')
  await page.waitForText(/\b1 event on all nodes/)
  await page.close()
}

async function openShop(url: string): Promise<Cache> {
  const cache = await connect(url, { timeout: 30_000, nearCacheBytes: 2 ** 20 })
  const labels = { n1: { zone: 'a' }, n2: { zone: 'a' }, n3: { zone: 'b' }, n4: { zone: 'c' } }
  await cache.admin.apply({ leaders: 'even', labels })
  await cache.admin.settled()
  await fillShop(cache)
  return cache
}

async function showFailover(page: BrowserPage, camera: PageCamera): Promise<void> {
  await page.follow('#/overview', /found nothing wrong[^]*Hit rate/)
  const victim = String(await page.value('document.querySelector(".node:has(.leader) b").textContent'))
  await page.click(`[aria-label="kill -9 ${victim}"]`)
  await page.waitForText(
    new RegExp(`every shard is served[^]*${victim} is stopped[^]*${victim} down[^]*election`),
  )
  await page.waitForCondition('document.title.includes("Degraded")')
  await sleep(CURVE_MS / 6)
  await camera.takeAll(page, 'killed')
  await page.click(`[aria-label="Start ${victim}"]`)
  await page.waitForText(/found nothing wrong[^]*\b0 failed/)
}

async function showSlotMove(page: BrowserPage, camera: PageCamera): Promise<void> {
  await page.follow('#/cluster', /Lag \(entries\)/)
  page.answerDialogs(true)
  await page.click('#add-shard')
  await page.waitForText(/7 shards[^]*[1-9][\d,]* of [\d,]+ slots moved/)
  await camera.takeAll(page, 'moving')
  await page.waitForCondition('document.querySelector(".moving") === null')
}

async function showKeys(page: BrowserPage, camera: PageCamera): Promise<void> {
  const open = async (name: string, expected: RegExp): Promise<void> => {
    await page.click(`.key-list td a[href*="${Buffer.from(name).toString('hex')}"]`)
    await page.waitForText(expected)
  }
  await page.waitForText(/\d+ keys.*slots searched/)
  await page.click('[rel=next]')
  await page.waitForCondition('document.querySelector("[rel=prev][href]") !== null')
  await camera.takeAll(page, 'keys')
  await page.type('.search input', 'shop:')
  await page.click('.search button')
  await page.waitForText(/shop:order:3[^]*search complete/)
  await open('shop:order:3', /customer:3[^]*"status": "paid"/)
  await camera.takeAll(page, 'key-row')
  await open('shop:digest:', /\\xff\\xfe\\x00\\x9c\s+binary key[^]*0007 0e15/)
  await camera.take(page, 'key-binary')
  await page.value('history.back()')
  await page.waitForText(/customer:3/)
  await open('shop:bestsellers', /Rank\s+Score\s+Member[^]*50 of 500/)
  await page.click('.entry [rel=next]')
  await page.waitForText(/Member\s+50\s+125\s/)
  await camera.take(page, 'key-sorted-set')
  await page.follow('#/keys?db=17', /list\s+mails/)
  await page.close()
}

async function showMockStates(
  browser: Browser,
  url: string,
  camera: PageCamera,
  healthy: ClusterOverview,
): Promise<void> {
  const full = await browser.page(url, desktop, mockScript([withFullDisk(healthy)]))
  await full.waitForText(/the disk of n2 is full/)
  await camera.take(full, 'full-disk')
  await full.close()
  const many = await browser.page(
    url,
    desktop,
    mockScript([0, 1, 2, 3].map((turn) => withManyNodes(healthy, turn))),
  )
  await many.waitForText(/300 nodes[^]*<i>n5<\/i>/)
  await many.waitForCondition('polls > 8')
  await camera.take(many, '300-nodes')
  await many.follow('#/cluster', /Show all 1024/)
  await camera.takeAll(many, '300-nodes-cluster')
  await many.click('.squares .trouble')
  await many.waitForText(/Matching nodes\s+<i>n5/)
  await many.close()
}
