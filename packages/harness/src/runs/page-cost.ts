// Measures what the page costs. Its viewers pay bytes and time until it shows the cluster; the nodes pay CPU for each
// operation, with no viewer, one and twenty; scrapers and probes must get their answers while twenty browsers look.
import { connect, type Cache } from '@quorate/client'
import type { ClusterOverview } from '@quorate/page'
import { setMaxListeners } from 'node:events'
import { get } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { checkRun } from '../command/check-run.ts'
import { amount, count, text } from '../command/flags.ts'
import type { NamedRun } from '../command/named-run.ts'
import { browserPackages } from '../process/browser.ts'
import { cpuMsOf } from '../process/cpu-time.ts'
import { type DevCluster, nodeUrlAt, startDev } from '../process/dev-cluster.ts'
import { desktop, DevTools } from '../process/devtools.ts'
import { printLine } from '../process/report.ts'
import { percentile } from '../trial/percentile.ts'

const VIEWERS = 20
/** A person takes so long to type the address. Meanwhile the browser finishes opening its window, which is no cost of the page. */
const TYPING_MS = 1500
/**
 * The load begins so many writes, and as many reads, at each beat: 2,000 operations a second. A load as fast as possible would change the
 * size of its batches from run to run, and with that the cost of an operation by half.
 */
const KEYS_PER_TICK = 20
const TICK_MS = 20
const WARM_RUNS = 4
const KEYS = 10_000
/** As `main-page.ts` of the page has it. */
const EVENTS_MS = 5000
/** The default of a probe of Kubernetes. */
const PROBE_TIMEOUT_MS = 1000
const nodeUrl = nodeUrlAt(0)

export const pageCost: NamedRun = checkRun({
  name: 'page-cost',
  about: 'measure the web page: size, load time, node CPU, and health probes with twenty browsers open',
  flags: {
    only: text('comma-separated measurements to take', 'time,cpu,probes'),
    runs: count('runs of each measurement', 10),
    seconds: amount('how long one run of the load lasts', 5),
  },
  packages: browserPackages,
  network: 'loopback',
  check: async ({ only, runs, seconds }, directory) => {
    const dev = await startDev(directory, [])
    const wanted = only.split(',')
    if (wanted.includes('cpu')) await measureCpu(dev, runs, seconds)
    const browser = await DevTools.open(directory)
    if (wanted.includes('time')) await measureTime(browser, dev, runs)
    const isAnswered = !wanted.includes('probes') || (await probeBesideViewers(browser))
    await browser.close()
    await dev.stop()
    return isAnswered ? [] : ['probes or scrapes failed while the browsers were open']
  },
})

function spreadOf(stats: readonly number[], digits: number): string {
  const [lowest, median, highest] = [0, 0.5, 1].map((quantile) => percentile(stats, quantile).toFixed(digits))
  return `${median} (${lowest} to ${highest})`
}

/** Runs in the page, and notes when the browser has painted the verdict. The Element Timing API tells that for an element with its attribute. */
const recordFirstPaint = `
new MutationObserver(() => document.querySelector('#well')?.setAttribute('elementtiming', 'verdict'))
  .observe(document, { childList: true, subtree: true })
new PerformanceObserver((list) => (window.firstSight ??= list.getEntries()[0].startTime)).observe({ type: 'element' })`
const bytesLoaded = `performance.getEntries().reduce((sum, { transferSize = 0 }) => sum + transferSize, 0)`

/** Each run is a browser window that has nothing in its caches. The first one also finds a server that has no connection to the nodes. */
async function measureTime(browser: DevTools, { pageUrl }: DevCluster, runsWanted: number): Promise<void> {
  for (const [name, url] of Object.entries({ 'quorate dev': pageUrl, 'a node': nodeUrl })) {
    const times: number[] = []
    let bytes = 0
    for (let run = 0; run < runsWanted; run += 1) {
      const page = await browser.page('about:blank', desktop, recordFirstPaint)
      await sleep(TYPING_MS)
      await page.navigate(url)
      await page.waitForCondition('window.firstSight > 0 && document.querySelector("canvas") !== null')
      times.push(Number(await page.value('firstSight')))
      bytes = Math.max(bytes, Number(await page.value(bytesLoaded)))
      await page.close()
    }
    const first = `${times[0]?.toFixed(0)} the first time`
    printLine(
      `the page of ${name} shows the cluster after ${spreadOf(times, 0)} ms, ${first}; ${Math.ceil(bytes / 1024)} KiB`,
    )
  }
}

/** The viewers look at the page of a node, so that the nodes bear all of the cost. */
async function measureCpu({ url }: DevCluster, runsWanted: number, seconds: number): Promise<void> {
  const cache = await connect(url)
  const pids = (await cache.status()).map(({ status }) => Number(status?.['pid']))
  const cpuMsPerOperation = async (viewers: number): Promise<number> => {
    const end = AbortSignal.timeout(seconds * 1000)
    setMaxListeners(VIEWERS + 1, end)
    const before = cpuMsOf(pids)
    const viewerLoops = Array.from({ length: viewers }, (_, index) => view(nodeUrl, index / viewers, end))
    const [operations] = await Promise.all([load(cache, end), ...viewerLoops])
    return (cpuMsOf(pids) - before) / operations
  }
  // In the first runs the leaders gather, and Node compiles the code of the nodes.
  for (let run = 0; run < WARM_RUNS; run += 1) await cpuMsPerOperation(VIEWERS)
  const viewerCounts = [0, 1, VIEWERS]
  const runs: Map<number, number>[] = []
  for (let run = 0; run < runsWanted; run += 1) {
    const costs = new Map<number, number>()
    for (const viewers of [...viewerCounts.slice(run % 3), ...viewerCounts.slice(0, run % 3)])
      costs.set(viewers, await cpuMsPerOperation(viewers))
    runs.push(costs)
  }
  for (const viewers of viewerCounts.slice(1)) {
    const ratios = runs.map((costs) => (costs.get(viewers) ?? NaN) / (costs.get(0) ?? NaN))
    printLine(`node CPU per operation with ${viewers} viewers: ${spreadOf(ratios, 3)} times that with none`)
  }
  await cache.close()
}

/** Resolves with the number of operations. */
async function load(cache: Cache, end: AbortSignal): Promise<number> {
  const startMs = performance.now()
  let ticks = 0
  for (; !end.aborted; ticks += 1) {
    const keys = Array.from({ length: KEYS_PER_TICK }, () => `key:${Math.floor(Math.random() * KEYS)}`)
    await Promise.all(keys.flatMap((key) => [cache.set(key, 'x'.repeat(100)), cache.get(key)]))
    await sleep(Math.max(0, startMs + (ticks + 1) * TICK_MS - performance.now()))
  }
  return ticks * KEYS_PER_TICK * 2
}

/** Asks what the page asks, from `phase` seconds on. Browsers would take the cores from the nodes, and change what an operation costs. */
async function view(url: string, phase: number, end: AbortSignal): Promise<void> {
  const pause = (ms: number) => sleep(ms, undefined, { signal: end }).catch(() => undefined)
  let eventsFetchedAt = 0
  await pause(phase * 1000)
  while (!end.aborted) {
    if (Date.now() - eventsFetchedAt > EVENTS_MS) {
      eventsFetchedAt = Date.now()
      await httpGet(
        `${url}page/events?level=info&since=${new Date(eventsFetchedAt - EVENTS_MS).toISOString()}`,
      )
    }
    await pause((JSON.parse(await httpGet(`${url}page/picture`)) as ClusterOverview).askAgainMs)
  }
}

/** Asks over a new connection, as a probe does. Rejects unless the answer is 200. */
function httpGet(url: string, signal?: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    get(url, { agent: false, ...(signal === undefined ? {} : { signal }) }, (response) => {
      const chunks: Buffer[] = []
      response.on('data', (chunk: Buffer) => chunks.push(chunk)).on('error', reject)
      response.on('end', () => {
        if (response.statusCode === 200) resolve(Buffer.concat(chunks).toString())
        else reject(new Error(`${url}: ${response.statusCode}`))
      })
    }).on('error', reject)
  })
}

/** Twenty browser windows open the page of a node at once, and all count hot keys, which holds connections. Returns whether every probe was answered. */
async function probeBesideViewers(browser: DevTools): Promise<boolean> {
  const end = new AbortController()
  const times: number[] = []
  const failures: unknown[] = []
  const probes = ['healthz', 'readyz', 'metrics'].map(async (route) => {
    while (!end.signal.aborted) {
      const start = performance.now()
      await httpGet(`${nodeUrl}${route}`, AbortSignal.timeout(PROBE_TIMEOUT_MS)).catch((error) =>
        failures.push(error),
      )
      times.push(performance.now() - start)
      await sleep(100)
    }
  })
  const pages = await Promise.all(Array.from({ length: VIEWERS }, () => browser.page(nodeUrl, desktop)))
  await Promise.all(pages.map((page) => page.waitForText(/Hot and large keys/)))
  await Promise.all(pages.map((page) => page.click('section[aria-labelledby=hot] button')))
  await Promise.all(
    pages.map((page) =>
      page.waitForText(/busiest keys|Nothing was counted|requests are already in progress/),
    ),
  )
  end.abort()
  await Promise.all(probes)
  printLine(
    `with ${VIEWERS} browsers open, ${times.length} probes and scrapes took ${spreadOf(times, 0)} ms; ${failures.length} failed`,
  )
  for (const failure of failures.slice(0, 3)) printLine(`  ${String(failure)}`)
  return failures.length === 0
}
