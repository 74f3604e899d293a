// The operator port, which serves liveness and readiness checks, metrics and the dashboard. It is read-only and stores nothing
// from requests.
import type { IncomingMessage } from 'node:http'
import type { InspectedClient } from '@quorate/inspection'
import type { NodeEvent, QuorateNode, ReadinessCheck } from '@quorate/node'
import { bearerOf, type NetworkTls, OriginGuard } from '@quorate/transport'
import { dashboardHeaders, type HttpReply } from '../dashboard/files.ts'
import { isKeyPost } from '../dashboard/key-routes.ts'
import { isLocalRequest } from './local-request.ts'
import { HostGuard } from '../http/host-guard.ts'
import { HotReports } from './hot-reports.ts'
import { type HttpPort, openHttpPort } from '../http/http-port.ts'
import { createMetrics, type Metrics } from '../metrics/metrics.ts'
import { NodeDashboard } from './node-dashboard.ts'
import {
  unauthorizedReply,
  type ReportRequest,
  handleReport,
  reportPaths,
  type ReportDeps,
} from './reports.ts'

export interface OperatorHttpDeps {
  /** The address to listen on, as `host:port`. */
  readonly address: string
  readonly name: string
  readonly node: ReportDeps['node'] & Pick<QuorateNode, 'measures' | 'readiness' | 'halted'>
  /** This node's other names and addresses, in addition to `address`. */
  readonly ownNames: readonly string[]
  /** Additional allowed host names, as returned by `parseHostNames`. */
  readonly allowHosts: readonly string[]
  readonly allowOrigins: readonly string[]
  /** Null for plain HTTP. */
  readonly tls: NetworkTls | null
  readonly log: (event: NodeEvent) => void
  readonly events: ReportDeps['events']
  readonly redisClients: ReportDeps['redisClients']
  /** Connects to the cluster with the token of a dashboard viewer. */
  readonly connect: (token: string | null) => Promise<InspectedClient>
  /** Set if the node has a Redis port. */
  readonly checkRedis?: (() => Promise<ReadinessCheck>) | undefined
}

/** Starts listening. Rejects with the underlying network error, such as `EADDRINUSE`. */
export async function openOperatorHttp(deps: OperatorHttpDeps): Promise<HttpPort> {
  const { address, name, node, log, tls } = deps
  let redis: ReadinessCheck[] = []
  const lastChecks = (): ReadinessCheck[] => [...node.readiness(), ...redis]
  const check = async (): Promise<ReadinessCheck[]> => {
    if (deps.checkRedis !== undefined) redis = [await deps.checkRedis()]
    return lastChecks()
  }
  const metrics = createMetrics({ measures: () => node.measures(), readiness: lastChecks }, name)
  const hot = new HotReports()
  const page = new NodeDashboard(name, node, deps.connect)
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
    answer: (request) => handleRequest(request, { ...deps, hot, metrics, page, halted, check }),
  })
  return {
    ...port,
    close: () => Promise.all([port.close(), page.close()]).then(() => undefined),
  }
}

interface HandlerContext extends ReportDeps {
  /** Runs the checks of readiness. The metrics show the last result for the Redis port. */
  readonly check: () => Promise<readonly ReadinessCheck[]>
  readonly node: OperatorHttpDeps['node']
  readonly metrics: Metrics
  readonly page: NodeDashboard
  readonly halted: boolean
}

async function handleRequest(request: IncomingMessage, context: HandlerContext): Promise<HttpReply> {
  const { node, metrics, page, halted } = context
  if (request.method !== 'GET' && request.method !== 'HEAD' && !isKeyPost(request))
    return { status: 405, body: 'only GET and HEAD are allowed\n' }
  const [path = '/', text = ''] = (request.url ?? '/').split('?', 2)
  const query = new URLSearchParams(text)
  const token = bearerOf(request.headers)
  switch (path) {
    case '/healthz':
      return halted ? { status: 503, body: 'halted\n' } : { status: 200, body: 'ok\n' }
    case '/readyz':
      return readiness(await context.check(), query.has('verbose'))
    case '/metrics':
      // Metrics require authorization, because they reveal node names and shard sizes. The health checks above are open, because probes
      // have no token.
      if (!node.admits(token)) return unauthorizedReply
      await context.check()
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

/**
 * Serves a regular report to the dashboard, wrapped in an array. The page expects an array because under `quorate dev` it receives the
 * reports of all nodes.
 */
async function reportOfPage(
  path: string,
  request: ReportRequest,
  deps: ReportDeps,
): Promise<HttpReply | null> {
  if (!path.startsWith('/page/')) return null
  const report = await handleReport(path.slice('/page'.length), request, deps)
  if (report === null) return null
  return {
    ...report,
    body: report.status === 200 ? `[${report.body}]` : report.body,
    headers: dashboardHeaders,
  }
}

const fallbackReply = (path: string): HttpReply =>
  path === '/'
    ? {
        status: 200,
        body: ['/healthz', '/readyz', '/readyz?verbose', '/metrics', ...reportPaths, ''].join('\n'),
      }
    : {
        status: 404,
        body: `not found; available paths: /healthz, /readyz?verbose, /metrics, ${reportPaths.join(', ')}\n`,
      }

/** Builds the `/readyz` response: one line per check if `verbose` is set, followed by the verdict. */
export function readiness(checks: readonly ReadinessCheck[], verbose: boolean): HttpReply {
  const failing = checks.filter(({ ok }) => !ok)
  const lines = checks.map(({ name, ok, detail }) => `[${ok ? '+' : '-'}] ${name}: ${detail}\n`)
  const verdict = failing.length === 0 ? 'ready' : `not ready: ${failing.map(({ name }) => name).join(', ')}`
  return { status: failing.length === 0 ? 200 : 503, body: `${verbose ? lines.join('') : ''}${verdict}\n` }
}
