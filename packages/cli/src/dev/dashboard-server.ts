// The dashboard of `quorate dev`. It is served by the parent process, so it stays up when nodes die and can kill or restart them.
import { randomBytes, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { messageOf } from '@quorate/runtime'
import {
  ClusterMonitor,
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
  unreachableOverview,
} from '@quorate/server'
import { bearerOf, OriginGuard } from '@quorate/transport'
import type { CliCache } from '../context.ts'
import { withProcesses } from './demo-overview.ts'
import type { DevNodes } from './nodes.ts'
import { DemoLoad } from './demo-load.ts'

export interface DevDashboardDeps {
  /** The address to listen on, `127.0.0.1:port`. */
  readonly address: string
  readonly allowHosts: readonly string[]
  readonly nodes: Pick<DevNodes, 'processStates' | 'kills' | 'kill' | 'start'>
  readonly connect: () => Promise<CliCache>
  /** Requests `path` from each node's operator port, and resolves with the responses of the reachable nodes. */
  readonly queryNodes: (path: string) => Promise<readonly unknown[]>
  /** The token that users must present, or null if the cluster does not use tokens. */
  readonly token: string | null
}

/** Rejects with the underlying network error, such as `EADDRINUSE`. */
export async function openDevDashboard(deps: DevDashboardDeps): Promise<HttpPort> {
  const { address, connect } = deps
  const monitor = new ClusterMonitor(connect)
  const load = new DemoLoad(connect, () => monitor.hasViewers)
  const secret = randomBytes(24).toString('base64url')
  const server = await openHttpPort({
    address,
    pages: new OriginGuard([], () => undefined),
    hosts: new HostGuard([address], deps.allowHosts, () => undefined),
    tls: null,
    answer: (request) => handleRequest(request, { ...deps, monitor, load, secret }),
  })
  return {
    ...server,
    close: async () => {
      load.stop()
      await Promise.all([server.close(), monitor.close()])
    },
  }
}

interface HandlerContext extends DevDashboardDeps {
  readonly monitor: ClusterMonitor
  readonly load: DemoLoad
  readonly secret: string
}

async function handleRequest(request: IncomingMessage, context: HandlerContext): Promise<HttpReply> {
  const { method, headers } = request
  const [path = '/', query = ''] = (request.url ?? '/').split('?', 2)
  const isAction = method === 'POST' && !isKeyPost(request)
  if (method !== 'POST' && method !== 'GET' && method !== 'HEAD')
    return textReply(405, 'only GET, HEAD and POST are allowed')
  if (!isAction && path === '/' && context.token === null) context.monitor.prefetch()
  const file = isAction ? null : await dashboardFile(path, context.secret)
  if (file !== null) return file
  if (context.token !== null && !matchesSecret(bearerOf(headers), context.token))
    return textReply(401, 'a token is required')
  if (!isAction) {
    if (path === '/page/picture') return gzipReply(await overview(context), headers)
    if (path === '/page/events') return events(query, context)
    if (path === '/page/hot') return jsonReply(await context.queryNodes(`/hot?${query}`))
    if (path === '/page/clients') return jsonReply(await context.queryNodes('/clients'))
    const keys = await handleKeyRequest(request, context.monitor)
    return keys ?? textReply(404, 'not found; the status page is at /')
  }
  if (!matchesSecret(headers['x-quorate-orders'], context.secret))
    return textReply(
      403,
      'actions are accepted only from the status page; reload it if "quorate dev" was restarted',
    )
  const refusal = await executeAction(path, new URLSearchParams(query), context)
  return refusal === null ? textReply(200, 'done') : textReply(409, refusal)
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

/** A node cannot log that it was killed, so `dev` adds its own kill events. They are returned even if no node responds. */
async function events(query: string, { queryNodes, nodes }: HandlerContext): Promise<HttpReply> {
  const reports = await queryNodes(`/events?${query}`).catch(() => [])
  return jsonReply([...reports, { node: 'dev', events: nodes.kills }])
}

/** Returns an error message, or null on success. */
async function executeAction(
  path: string,
  query: URLSearchParams,
  { nodes, load, monitor }: HandlerContext,
): Promise<string | null> {
  switch (path) {
    case '/page/kill':
      return nodes.kill(query.get('node') ?? '')
    case '/page/start':
      return nodes.start(query.get('node') ?? '')
    case '/page/add-shard':
      return monitor
        .withClient(({ admin }, call) => admin.apply({ shards: { do: 'add' } }, call))
        .then(() => null, messageOf)
    case '/page/load':
      if (query.get('on') === 'true') await load.start()
      else load.stop()
      return null
    default:
      return 'unknown action'
  }
}

function matchesSecret(given: string | string[] | undefined, secret: string): boolean {
  const [one, other] = [Buffer.from(String(given)), Buffer.from(secret)]
  return one.length === other.length && timingSafeEqual(one, other)
}
