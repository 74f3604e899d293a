// Measures the cost of the web page: its download size and load time, and the nodes' CPU per operation with 0, 1 and 20 viewers. It also
// checks that metrics scrapes and health probes are still answered while 20 browsers have the page open.
//
// Load times are medians of ten windows with empty caches. CPU ratios are medians of ten interleaved runs at 2,000 operations a second,
// with all viewers on one node; their scatter hides small costs.
import { connect, type Cache } from '@quorate/client'
import type { ClusterOverview } from '@quorate/dashboard'
import { setMaxListeners } from 'node:events'
import { get } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  amount,
  Browser,
  browserPackages,
  checkRun,
  count,
  cpuMsOf,
  desktop,
  type DevCluster,
  type NamedRun,
  nodeUrlAt,
  percentile,
  printLine,
  startDev,
  text,
  waitFor,
} from '@quorate/harness'
import { measureSearch } from './page-search.ts'

const VIEWERS = 20
/** A pause as long as typing the URL would take. It lets the browser finish opening its window, which should not be charged to the page. */
const TYPING_MS = 1500
/**
 * Each tick starts this many writes and as many reads, which gives 2,000 operations per second. The rate is fixed because, at full speed,
 * batch sizes would vary between runs and change the cost per operation by up to half.
 */
const KEYS_PER_TICK = 20
const TICK_MS = 20
const WARM_RUNS = 4
const KEYS = 10_000
/** The interval at which the web page polls for events, as in its `main-dashboard.ts`. */
const EVENTS_MS = 5000
/** The default timeout of a Kubernetes probe. */
const PROBE_TIMEOUT_MS = 1000
const GATHER_TIMEOUT_MS = 60_000
const nodeUrl = nodeUrlAt(0)

export const pageCost: NamedRun = checkRun({
  name: 'page-cost',
  about:
    'measure the web page: size, load time, node CPU, key searches, and health probes with twenty browsers open',
  flags: {
    only: text('comma-separated measurements to take', 'time,cpu,probes,search'),
    runs: count('runs of each measurement', 10),
    keys: count('keys in the larger cache that is searched', 1_000_000),
    seconds: amount('how long one run of the load lasts', 5),
  },
  packages: browserPackages,
  network: 'loopback',
  check: async ({ only, runs, seconds, keys }, directory) => {
    const dev = await startDev(directory, [])
    const wanted = only.split(',')
    if (wanted.includes('cpu')) await measureCpu(dev, runs, seconds)
    const browser = await Browser.open()
    if (wanted.includes('time')) await measureTime(browser, dev, runs)
    const isAnswered = !wanted.includes('probes') || (await probeBesideViewers(browser, dev))
    await browser.close()
    await dev.stop()
    if (wanted.includes('search')) {
      // The load above has left its keys in the first cluster.
      const empty = await startDev(directory, ['--fresh'])
      await measureSearch(empty, runs, keys)
      await empty.stop()
    }
    return isAnswered ? [] : ['probes or scrapes failed while the browsers were open']
  },
})

function spreadOf(stats: readonly number[], digits: number): string {
  const [lowest, median, highest] = [0, 0.5, 1].map((quantile) => percentile(stats, quantile).toFixed(digits))
  return `${median} (${lowest} to ${highest})`
}

/**
 * Runs in the page and records when the health verdict is painted. The Element Timing API reports that for elements with `elementtiming`.
 */
const recordFirstPaint = `
new MutationObserver(() => document.querySelector('#well')?.setAttribute('elementtiming', 'verdict'))
  .observe(document, { childList: true, subtree: true })
new PerformanceObserver((list) => (window.firstSight ??= list.getEntries()[0].startTime)).observe({ type: 'element' })`
const bytesLoaded = `performance.getEntries().reduce((sum, { transferSize = 0 }) => sum + transferSize, 0)`

/** Each run uses a new browser window with empty caches. In the first run, the server also has yet to connect to the nodes. */
async function measureTime(browser: Browser, { pageUrl }: DevCluster, runsWanted: number): Promise<void> {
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

/** The viewers use a node's own page, so that the nodes bear the full cost. */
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
  // Warm up, so that leader placement settles and the nodes' code is JIT-compiled.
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

/**
 * Simulates a viewer by sending the page's requests, starting after `phase` seconds. Real browsers would compete with the nodes for CPU and
 * distort the measurement.
 */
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

/** Sends a GET over a new connection, as a health probe does. Rejects unless the status is 200. */
function httpGet(url: string, signal?: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    get(url, { agent: false, ...(signal === undefined ? {} : { signal }) }, (response) => {
      const chunks: Buffer[] = []
      response.on('data', (chunk: Buffer) => chunks.push(chunk)).on('error', reject)
      response.on('end', () => {
        const body = Buffer.concat(chunks).toString()
        if (response.statusCode === 200) resolve(body)
        else reject(new Error(`${url}: ${response.statusCode} ${body}`))
      })
    }).on('error', reject)
  })
}

/** A new cluster moves its leaders to one node. During each transfer, `/readyz` briefly fails whether or not the page is open. */
async function waitForLeadersToGather({ pageUrl }: DevCluster): Promise<void> {
  const leader = await waitFor(async () => {
    const { nodes, shards } = JSON.parse(await httpGet(`${pageUrl}page/picture`)) as ClusterOverview
    return nodes.find(({ leads }) => shards > 0 && leads === shards) ?? null
  }, GATHER_TIMEOUT_MS)
  if (leader === null) throw new Error('the leaders did not gather on one node')
}

/**
 * Opens a node's page in 20 browser windows and starts hot key sampling in each, which keeps connections busy. Returns whether all health
 * probes were answered meanwhile.
 */
async function probeBesideViewers(browser: Browser, dev: DevCluster): Promise<boolean> {
  await waitForLeadersToGather(dev)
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
  await Promise.all(pages.map((page) => page.waitForText(/Hot keys/))).finally(() => {
    for (const error of browser.errors) printLine(`browser error: ${error}`)
  })
  await Promise.all(pages.map((page) => page.click('nav [href="#/hot"]')))
  await Promise.all(
    pages.map((page) =>
      page.waitForText(/operations per second|Nothing was counted|requests are already in progress/),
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
