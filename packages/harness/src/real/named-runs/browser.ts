// A web page in a real browser tries to reach a local node, as any page could: over WebSocket, by fetching its metrics, and through DNS
// rebinding. Only a page from an explicitly allowed origin may succeed.
import { connect } from '@quorate/client'
import { checkRun } from '../command-line/check-run.ts'
import { location, optional } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { Browser, browserPackages } from '../browser/browser.ts'
import { freePorts } from '../processes/free-ports.ts'
import { printLine } from '../../shared/command-line/output.ts'
import { type Attempt, reboundHost, servePage } from '../browser/web-page.ts'
import { QuorateCluster } from '../store/quorate-cluster.ts'
import { runQuorate } from '../store/quorate-serve.ts'

const SERVED_TIMEOUT_MS = 30_000

export const browser: NamedRun = checkRun({
  name: 'browser',
  about: 'check in Chromium that only web pages from allowed origins can reach a node',
  flags: {
    launcher: optional(location('bin/quorate.js of another build, which need not support --allow-origin')),
  },
  packages: browserPackages,
  network: 'loopback',
  check: async ({ launcher }, directory) => {
    const [operatorPort, port = 0] = await freePorts(2)
    const operators = `127.0.0.1:${operatorPort}`
    const allowed = `http://localhost:${port}`
    const flags = { http: operators, ...(launcher === undefined && { 'allow-origin': allowed }) }
    const cluster = await QuorateCluster.open({ nodes: 1, shards: 1, directory, flags, launcher })
    await cluster.start(SERVED_TIMEOUT_MS)
    const clients = cluster.machine('n1').address('client').listen
    const peers = cluster.machine('n1').address('peer').listen
    await checkNonBrowserClients(clients, launcher)
    const server = await servePage(port, { clients, peers, operators })
    const mayReach = new Map<string, readonly Attempt[]>([
      [`http://127.0.0.1:${port}`, []],
      [`http://${reboundHost}:${port}`, []],
    ])
    if (launcher === undefined) mayReach.set(allowed, ['clients', 'peers', 'metrics'])
    const chromium = await Browser.open()
    const wrong: string[] = []
    for (const [url, expected] of mayReach) {
      const reached = listOf(await chromium.visit(url, server.nextReport()))
      printLine(`a page from ${url} reached: ${reached}`)
      if (reached !== listOf(expected)) wrong.push(`a page from ${url} should reach ${listOf(expected)}`)
    }
    await chromium.close()
    await cluster.stop()
    return wrong
  },
})

const listOf = (attempts: readonly Attempt[]): string => attempts.join(', ') || 'nothing'

/** Checks that the node still serves non-browser clients: the client library and the CLI. */
async function checkNonBrowserClients(address: string, launcher: string | undefined): Promise<void> {
  const cache = await connect(address)
  await cache.set('key', 'value')
  await cache.close()
  const stdout = await runQuorate(['get', 'key'], [address], launcher)
  if (stdout !== 'value\n') throw new Error(`quorate get printed ${JSON.stringify(stdout)}`)
  printLine('the client library and the CLI can connect')
}
