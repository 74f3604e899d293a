// The port for operators: whether the node lives and is ready, its metrics, and a page that shows the cluster. It only reads;
// nothing that a client says is kept.
import type { IncomingMessage } from 'node:http'
import type { NodeEvent, QuorateNode, ReadinessCheck } from '@quorate/node'
import { bearerOf, type NetworkTls, OriginGuard } from '@quorate/transport'
import type { Cache } from '../context.ts'
import { pageHeaders } from '../page/files.ts'
import { isLocalRequest } from './local-request.ts'
import { HostGuard } from './host-guard.ts'
import { HotReports } from './hot-reports.ts'
import { type HttpPort, openHttpPort, type Reply } from './http-port.ts'
import { createMetrics, type Metrics } from './metrics.ts'
import { NodePage } from './node-page.ts'
import {
  unauthorizedReply,
  type ReportRequest,
  handleReport,
  reportPaths,
  type ReportDeps,
} from './reports.ts'

export interface OperatorHttpDeps {
  /** `host:port`. */
  readonly address: string
  readonly name: string
  readonly node: ReportDeps['node'] & Pick<QuorateNode, 'measures' | 'readiness' | 'halted'>
  /** Names and addresses under which this node is known, besides `address`. */
  readonly ownNames: readonly string[]
  /** Further names, as `parseHostNames` gives them. */
  readonly allowHosts: readonly string[]
  readonly allowOrigins: readonly string[]
  /** Null for answers that are not encrypted. */
  readonly tls: NetworkTls | null
  readonly log: (event: NodeEvent) => void
  readonly events: ReportDeps['events']
  readonly redisClients: ReportDeps['redisClients']
  /** Connects to the cluster with the token of somebody who looks at the page. */
  readonly connect: (token: string | null) => Promise<Cache>
}

/** Listens. Rejects with the error of the network, `EADDRINUSE` for instance. */
export async function openOperatorHttp(deps: OperatorHttpDeps): Promise<HttpPort> {
  const { address, name, node, log, tls } = deps
  const metrics = createMetrics(node, name)
  const hot = new HotReports()
  const page = new NodePage(name, node, deps.connect)
  let halted = false
  void node.halted.then(() => {
    halted = true
  })
  const port = await openHttpPort({
    address,
    pages: new OriginGuard(deps.allowOrigins, (origin) => log({ code: 'origin_refused', origin, address })),
    hosts: new HostGuard([address, ...deps.ownNames], deps.allowHosts, (host) =>
      log({ code: 'host_refused', host, address }),
    ),
    tls,
    answer: (request) => handleRequest(request, { ...deps, hot, metrics, page, halted }),
  })
  return {
    address: port.address,
    close: () => Promise.all([port.close(), page.close()]).then(() => undefined),
  }
}

interface HandlerContext extends ReportDeps {
  readonly node: OperatorHttpDeps['node']
  readonly metrics: Metrics
  readonly page: NodePage
  readonly halted: boolean
}

async function handleRequest(request: IncomingMessage, context: HandlerContext): Promise<Reply> {
  const { node, metrics, page, halted } = context
  if (request.method !== 'GET' && request.method !== 'HEAD')
    return { status: 405, body: 'only GET and HEAD are allowed\n' }
  const [path = '/', text = ''] = (request.url ?? '/').split('?', 2)
  const query = new URLSearchParams(text)
  const token = bearerOf(request.headers)
  switch (path) {
    case '/healthz':
      return halted ? { status: 503, body: 'halted\n' } : { status: 200, body: 'ok\n' }
    case '/readyz':
      return readiness(node.readiness(), query.has('verbose'))
    case '/metrics':
      // Names of nodes and sizes of shards are for those who are let in. The other answers are for probes, which have no token.
      if (!node.admits(token)) return unauthorizedReply
      return { status: 200, body: await metrics.render(), type: metrics.contentType }
    default:
      return (
        (await page.answer(request)) ??
        (await reportOfPage(path, { query, token, isLocal: isLocalRequest(request) }, context)) ??
        handleReport(path, { query, token, isLocal: isLocalRequest(request) }, context) ??
        fallbackReply(path)
      )
  }
}

/** Answers the page with the same reports as others, in an array: that of `quorate dev` gets those of all nodes. */
async function reportOfPage(path: string, request: ReportRequest, deps: ReportDeps): Promise<Reply | null> {
  if (path !== '/page/events' && path !== '/page/hot') return null
  const report = await handleReport(path.slice('/page'.length), request, deps)
  if (report === null) return null
  return { ...report, body: report.status === 200 ? `[${report.body}]` : report.body, headers: pageHeaders }
}

const fallbackReply = (path: string): Reply =>
  path === '/'
    ? {
        status: 200,
        body: ['/healthz', '/readyz', '/readyz?verbose', '/metrics', ...reportPaths, ''].join('\n'),
      }
    : {
        status: 404,
        body: `not found; available paths: /healthz, /readyz?verbose, /metrics, ${reportPaths.join(', ')}\n`,
      }

/** Answers with one line per check if asked for, and the verdict last. */
export function readiness(checks: readonly ReadinessCheck[], verbose: boolean): Reply {
  const failing = checks.filter(({ ok }) => !ok)
  const lines = checks.map(({ name, ok, detail }) => `[${ok ? '+' : '-'}] ${name}: ${detail}\n`)
  const verdict = failing.length === 0 ? 'ready' : `not ready: ${failing.map(({ name }) => name).join(', ')}`
  return { status: failing.length === 0 ? 200 : 503, body: `${verbose ? lines.join('') : ''}${verdict}\n` }
}
