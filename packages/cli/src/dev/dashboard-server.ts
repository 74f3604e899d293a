// The dashboard of `quorate dev`. It is served by the parent process, so it stays up when nodes die and can kill or restart them.
import { randomBytes, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { type CallOptions, type InspectedClient, pluralize } from '@quorate/inspection'
import { messageOf } from '@quorate/runtime'
import {
  type ClusterMonitor,
  dashboardFile,
  gzipReply,
  handleKeyRequest,
  HostGuard,
  type HttpPort,
  type HttpReply,
  isKeyPost,
  jsonReply,
  openHttpPort,
  textReply,
  tooManyTokensReply,
  unreachableOverview,
  ViewerMonitors,
} from '@quorate/server'
import { bearerOf, canBeBearer, OriginGuard } from '@quorate/transport'
import type { CliCache } from '../context.ts'
import { withProcesses } from './demo-overview.ts'
import type { NodeReports, TokenCheck } from './node-reports.ts'
import type { DevNodes } from './nodes.ts'
import { DemoLoad } from './demo-load.ts'

/** The plan is unreadable without a majority of the nodes, and the viewer should learn that soon. */
const PLAN_TIMEOUT_MS = 3000

export interface DevDashboardDeps {
  /** The address to listen on, `127.0.0.1:port`. */
  readonly address: string
  readonly allowHosts: readonly string[]
  readonly nodes: Pick<DevNodes, 'processStates' | 'kills' | 'kill' | 'start'>
  readonly connect: (token: string | null) => Promise<CliCache>
  readonly reports: Pick<NodeReports, 'query' | 'admits'>
  /** The token that `dev` has created, or null if the cluster does not use tokens. Viewers may also present another token of the cluster. */
  readonly token: string | null
}

/** Rejects with the underlying network error, such as `EADDRINUSE`. */
export async function openDevDashboard(deps: DevDashboardDeps): Promise<HttpPort> {
  const { address, connect, token } = deps
  const monitors = new ViewerMonitors(connect)
  const load = new DemoLoad(
    () => connect(token),
    () => monitors.hasViewers,
  )
  const secret = randomBytes(24).toString('base64url')
  const server = await openHttpPort({
    address,
    pages: new OriginGuard([], () => undefined),
    hosts: new HostGuard([address], deps.allowHosts, () => undefined),
    tls: null,
    answer: (request) => handleRequest(request, { ...deps, monitors, load, secret }),
  })
  return {
    ...server,
    close: async () => {
      load.stop()
      await Promise.all([server.close(), monitors.close()])
    },
  }
}

interface ServerContext extends DevDashboardDeps {
  readonly monitors: ViewerMonitors
  readonly load: DemoLoad
  readonly secret: string
}

interface HandlerContext extends ServerContext {
  /** The viewer's token, or null if the cluster does not use tokens. */
  readonly viewer: string | null
  readonly monitor: ClusterMonitor
}

async function handleRequest(request: IncomingMessage, server: ServerContext): Promise<HttpReply> {
  const { method, headers } = request
  const [path = '/', query = ''] = (request.url ?? '/').split('?', 2)
  const isAction = method === 'POST' && !isKeyPost(request)
  if (method !== 'POST' && method !== 'GET' && method !== 'HEAD')
    return textReply(405, 'only GET, HEAD and POST are allowed')
  if (!isAction && path === '/' && server.token === null) server.monitors.monitorFor(null)?.prefetch()
  const file = isAction ? null : await dashboardFile(path, server.secret)
  if (file !== null) return file
  const viewer = server.token === null ? null : (bearerOf(headers) ?? '')
  if (!(await admits(viewer, 'valid', server))) return textReply(401, 'a token is required')
  const monitor = server.monitors.monitorFor(viewer)
  if (monitor === null) return tooManyTokensReply()
  const context = { ...server, viewer, monitor }
  if (!isAction) {
    if (path === '/page/picture') return gzipReply(await overview(context), headers)
    if (path === '/page/events') return gzipReply(await events(query, context), headers)
    if (path === '/page/hot') return reportsReply(`/hot?${query}`, context)
    if (path === '/page/clients') return reportsReply('/clients', context)
    const keys = await handleKeyRequest(request, monitor)
    return keys ?? textReply(404, 'not found; the dashboard is at /')
  }
  if (!matchesSecret(headers['x-quorate-orders'], server.secret))
    return textReply(
      403,
      'actions are accepted only from the dashboard; reload it if "quorate dev" was restarted',
    )
  if (!(await admits(viewer, 'admin', server)))
    return textReply(403, 'a token with the admin right is required')
  const refusal = await executeAction(path, new URLSearchParams(query), context)
  return refusal === null ? textReply(200, 'done') : textReply(409, refusal)
}

/** The token of `dev` needs no node to confirm it, so it also works while all nodes are stopped. */
async function admits(
  viewer: string | null,
  check: TokenCheck,
  { token, reports }: ServerContext,
): Promise<boolean> {
  if (viewer === null || (token !== null && matchesSecret(viewer, token))) return true
  return canBeBearer(viewer) && reports.admits(viewer, check)
}

async function overview({ monitor, nodes, load }: HandlerContext): Promise<HttpReply> {
  const processes = nodes.processStates()
  const names = processes.map(({ name }) => name)
  const seen = await monitor.poll().catch((error: unknown) => unreachableOverview(names, messageOf(error)))
  return jsonReply({
    ...withProcesses(seen, processes),
    showsKeys: true,
    demo: { processes, load: load.stats },
  })
}

const reportsReply = (path: string, { reports, viewer, monitor }: HandlerContext): Promise<HttpReply> =>
  reports
    .query(path, viewer, monitor.nodes)
    .then(jsonReply, (error: unknown) => textReply(503, messageOf(error)))

/** A node cannot log that it was killed, so `dev` adds its own kill events. They are returned even if no node responds. */
async function events(
  query: string,
  { reports, viewer, monitor, nodes }: HandlerContext,
): Promise<HttpReply> {
  const logged = await reports.query(`/events?${query}`, viewer, monitor.nodes).catch(() => [])
  return jsonReply([...logged, { node: 'dev', events: nodes.kills }])
}

/** Returns an error message, or null on success. */
async function executeAction(
  path: string,
  query: URLSearchParams,
  { nodes, load, monitor, monitors }: HandlerContext,
): Promise<string | null> {
  const node = query.get('node') ?? ''
  switch (path) {
    case '/page/kill':
      // The charts would otherwise lose the time before the failover that the user wants to watch.
      monitors.keep(await monitor.historyOf(node).catch(() => []))
      return nodes.kill(node)
    case '/page/start':
      return nodes.start(node)
    case '/page/add-shard':
      return monitor
        .withClient((cache, call) => addShard(cache, call, Number(query.get('shards'))))
        .catch((error: unknown) => `while adding a shard: ${messageOf(error)}`)
    case '/page/load':
      if (query.get('on') === 'true') await load.start()
      else load.stop()
      return null
    default:
      return 'unknown action'
  }
}

/** Adds a shard only to the number of shards that the viewer has seen, so that a repeated request, or a second tab, adds no further one. */
async function addShard(cache: InspectedClient, call: CallOptions, seen: number): Promise<string | null> {
  const view = await cache.admin.view({ ...call, timeout: PLAN_TIMEOUT_MS }).catch(messageOf)
  if (typeof view === 'string')
    return `no shard was added, because the cluster did not answer; start its stopped nodes, and try again (${view})`
  const { basis, slots } = view
  const shards = slots?.shards.length ?? new Set(cache.shardMap().slots).size
  if (shards !== seen) return `no shard was added, because the cluster now has ${pluralize(shards, 'shard')}`
  await cache.admin.apply({ shards: { do: 'add' } }, { ...call, basis })
  return null
}

function matchesSecret(given: string | string[] | undefined, secret: string): boolean {
  const [one, other] = [Buffer.from(String(given)), Buffer.from(secret)]
  return one.length === other.length && timingSafeEqual(one, other)
}
