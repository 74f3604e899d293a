// Runs `quorate dev` and Chromium for the tests of the dashboard.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { type Cache, connect } from '@quorate/client'
import { afterAll, beforeEach, onTestFinished } from 'vitest'
import { binPath } from '../../../cli/src/bin-path.ts'
import { freeDevPort, start, until } from '../../../cli/test/support/shell.ts'
import { Browser, browserPackages, type BrowserPage, desktop } from '../../src/real/browser/browser.ts'
import { INSTALL_MS_MAX, skipWithout } from './skip.ts'

export const TIMEOUT_MS = 30_000

export interface DashboardCluster {
  readonly data: string
  /** The client port of the first node. */
  readonly port: number
  /** The dashboard of `quorate dev`. */
  readonly url: string
  /** The dashboard of the first node. */
  readonly nodeUrl: string
  readonly cache: Cache
}

/** Starts `quorate dev` with two shards, and leaves the ports of two more nodes free. `ending` stops it. */
export async function startDashboardCluster(
  ending: AsyncDisposableStack,
  nodes: number,
  ...flags: string[]
): Promise<DashboardCluster> {
  const data = mkdtempSync(path.join(tmpdir(), 'quorate-page-'))
  ending.defer(() => rmSync(data, { recursive: true, force: true }))
  const port = await freeDevPort(nodes + 2)
  const size = ['--nodes', `${nodes}`, '--shards', '2']
  const dev = start([
    process.execPath,
    binPath,
    'dev',
    ...size,
    '--port',
    `${port}`,
    '--data',
    data,
    ...flags,
  ])
  ending.defer(async () => {
    dev.child.kill('SIGTERM')
    await dev.exit
  })
  const url = await until(
    () => (dev.out().includes('ready ') ? /^page (\S+)$/m.exec(dev.err())?.[1] : undefined),
    () => `no page: ${dev.out()}${dev.err()}`,
  )
  const ca = /QUORATE_TLS_CA='([^']+)'/.exec(dev.err())?.[1]
  const access =
    ca === undefined ? {} : { tls: { ca }, token: readFileSync(path.join(data, 'token'), 'utf8').trim() }
  const cache: Cache = await connect(`127.0.0.1:${port}`, { timeout: TIMEOUT_MS, ...access })
  ending.defer(() => cache.close())
  return { data, port, url, cache, nodeUrl: `http://127.0.0.1:${port + 200}/` }
}

/** Returns a function that opens a page until its test ends. The tests of a file share the browser. */
export function sharedBrowser(): (url: string, script?: string) => Promise<BrowserPage> {
  let browser: Browser | undefined
  beforeEach((context) => skipWithout(context, browserPackages), INSTALL_MS_MAX)
  afterAll(() => browser?.close())
  return async (url, script = '') => {
    browser ??= await Browser.open()
    const page = await browser.page(url, desktop, script)
    onTestFinished(() => page.close())
    return page
  }
}

export const textsOf = async (page: BrowserPage, selector: string): Promise<unknown> =>
  page.value(
    `[...document.querySelectorAll(${JSON.stringify(selector)})].map((one) => one.innerText.replace(/\\s+/g, ' '))`,
  )
