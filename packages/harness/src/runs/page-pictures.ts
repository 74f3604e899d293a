// Takes screenshots of the `quorate dev` page in Chromium, and checks the page's text in these states:
// - with real nodes: healthy, killed and restarted from the page, and drained
// - with mocked data: a full disk, and a cluster of 300 nodes
//
// It then runs the checks in `page-checks.ts`.
import type { NodeOverview, ClusterOverview } from '@quorate/page'
import { mkdirSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { checkRun } from '../command/check-run.ts'
import { text } from '../command/flags.ts'
import type { NamedRun } from '../command/named-run.ts'
import { browserPackages } from '../process/browser.ts'
import { fetchOverview, startDev } from '../process/dev-cluster.ts'
import { desktop, DevTools, type BrowserPage, type Screen } from '../process/devtools.ts'
import { checkCrossOriginBlocked, checkHtmlEscaping, checkTokenRequired } from '../process/page-checks.ts'
import { printLine } from '../process/report.ts'
import { runQuorate } from '../store/quorate-serve.ts'

/** Long enough for the charts to show visible curves. */
const CURVE_MS = 12_000
/** The region of the page that is shown in docs/operations/page.png. */
const guide = { width: 800, height: 960, scale: 0.75 }
const phone: Screen = { width: 390, height: 844, colors: 'dark', isPhone: true }

export const pageScreenshots: NamedRun = checkRun({
  name: 'page-pictures',
  about: 'take screenshots of the `quorate dev` page in Chromium, and check its content',
  flags: { out: text('output directory for the screenshots', 'page-pictures') },
  packages: browserPackages,
  network: 'loopback',
  check: async ({ out }, directory) => {
    const dev = await startDev(directory, ['--nodes', '4', '--shards', '8'])
    mkdirSync(out, { recursive: true })
    const browser = await DevTools.open(directory)
    await screenshotRealNodes(browser, dev.pageUrl, out)
    await screenshotMockStates(browser, dev.pageUrl, out)
    await checkHtmlEscaping(browser, dev)
    // Collect the browser errors now, because the checks below make forbidden requests and so cause expected errors.
    const complaints = [...browser.errors]
    await checkCrossOriginBlocked(browser, dev)
    await dev.stop()
    const secured = await startDev(path.join(directory, 'secured'), ['--nodes', '1', '--tls'])
    await checkTokenRequired(browser, secured)
    await secured.stop()
    await browser.close()
    printLine(`screenshots saved in ${path.resolve(out)}`)
    return complaints.map((complaint) => `browser error: ${complaint}`)
  },
})

async function screenshotRealNodes(browser: DevTools, url: string, out: string): Promise<void> {
  const page = await browser.page(url, desktop)
  await page.waitForText(/All is well/)
  await page.waitForText(/Demo load/)
  await page.click('[role=switch]')
  await sleep(CURVE_MS)
  await page.click('section[aria-labelledby=hot] button')
  await page.waitForText(/busiest prefixes[^]*page-load:/)
  await page.type('section[aria-labelledby=keys] input', 'page-load:')
  await page.click('section[aria-labelledby=keys] form button')
  await page.waitForText(/\d keys?, /)
  await take(page, out, 'well')

  const { nodes } = await fetchOverview(url)
  const victim = nodes.toSorted((one, other) => other.leads - one.leads)[0]?.name ?? ''
  await page.click(`[aria-label="kill -9 ${victim}"]`)
  await page.waitForText(new RegExp(`every shard is served[^]*${victim} is stopped`))
  await sleep(CURVE_MS / 2)
  await page.waitForText(/\b0 failed/)
  await take(page, out, 'killed')
  await page.screenshot(path.join(out, 'guide.png'), guide)
  const small = await browser.page(url, phone)
  await small.waitForText(/wrong/)
  await sleep(CURVE_MS / 2)
  await take(small, out, 'phone')
  await small.close()
  await page.click(`[aria-label="start ${victim}"]`)
  await page.waitForText(/All is well/)

  await runQuorate(['node', 'drain', 'n4', '--yes'], ['127.0.0.1:7400'])
  await page.waitForText(/n4 is drained/)
  await page.waitForText(/\b0 failed/)
  await take(page, out, 'drained')
  await page.close()
}

/** Captures states that are hard to produce on one machine, by feeding mocked responses to the real page. */
async function screenshotMockStates(browser: DevTools, url: string, out: string): Promise<void> {
  const real = await fetchOverview(url)
  const [first] = real.nodes
  if (first === undefined) throw new Error('the page lists no nodes')
  const full: ClusterOverview = {
    ...real,
    nodes: real.nodes.map((node, index) => ({ ...node, isDiskFull: index === 1 })),
    findings: [
      {
        level: 'wrong',
        what: 'the disk of n2 is full',
        means: 'the shards it leads refuse writes, and it accepts no new replicas',
        do: 'free up disk space; writes resume automatically',
      },
    ],
  }
  await screenshotMock(browser, url, out, 'full-disk', [full], /the disk of n2 is full/)
  const turns = Array.from({ length: 60 }, (_, turn) => ({
    askAgainMs: 100,
    findings: [
      {
        level: 'wrong' as const,
        what: '<i>n5</i> is recovering',
        means: 'it is not serving requests yet',
        do: 'wait a moment',
      },
    ],
    checks: real.checks,
    shards: 1024,
    servedShards: 1024,
    showsKeys: false,
    nodes: manyNodes(first, turn),
  }))
  await screenshotMock(browser, url, out, 'many', turns, /<i>n5<\/i>/)
}

const manyNodes = (like: NodeOverview, turn: number): NodeOverview[] =>
  Array.from({ length: 300 }, (_, index) => ({
    ...like,
    // A name that contains HTML must be rendered as plain text.
    name: index === 4 ? '<i>n5</i>' : `n${index + 1}`,
    state: index === 4 ? 'recovering' : 'serving',
    readsPerSecond: 1000 + ((index * 37) % 400) + 100 * Math.sin(turn / 3 + index),
    writesPerSecond: 200 + ((index * 17) % 90) + 30 * Math.sin(turn / 2 + index),
    requestMs: 2 + (index % 9) / 4,
    diskMs: 1 + (index % 7) / 5,
  }))

async function screenshotMock(
  browser: DevTools,
  url: string,
  out: string,
  name: string,
  pictures: readonly ClusterOverview[],
  expected: RegExp,
): Promise<void> {
  const script = `{
    const pictures = ${JSON.stringify(pictures)}
    let turn = 0
    window.fetch = async (path) =>
      Response.json(path.startsWith('/page/picture') ? pictures[turn++ % pictures.length] : [])
  }`
  const page = await browser.page(url, desktop, script)
  await page.waitForText(expected)
  await sleep(CURVE_MS / 2)
  await take(page, out, name)
  await page.close()
}

async function take(page: BrowserPage, out: string, name: string): Promise<void> {
  await page.screenshot(path.join(out, `${name}.png`))
  printLine(`${name}.png`)
}
