// The page of `quorate dev`, on a port of the process that starts the nodes: it goes on when nodes die, and takes orders.
import { randomBytes, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { messageOf } from '@quorate/runtime'
import { bearerOf, PageGuard } from '@quorate/transport'
import type { Cache } from '../context.ts'
import { pageFile } from '../page/files.ts'
import { json, keyAnswer, line } from '../page/key-answers.ts'
import { unreachableOverview } from '../page/overview.ts'
import { Watch } from '../page/watch.ts'
import { HostGuard } from '../serve/host-guard.ts'
import { type HttpPort, openHttpPort, type Reply } from '../serve/http-port.ts'
import { withProcesses } from './demo-overview.ts'
import type { DevNodes } from './nodes.ts'
import { SmallLoad } from './small-load.ts'

export interface DevPageDeps {
  /** `127.0.0.1:port`. */
  readonly address: string
  readonly allowHosts: readonly string[]
  readonly nodes: Pick<DevNodes, 'processStates' | 'kills' | 'kill' | 'start'>
  readonly connect: () => Promise<Cache>
  /** Resolves with what the nodes that answer tell at this path of their ports for operators. */
  readonly queryNodes: (path: string) => Promise<readonly unknown[]>
  /** Where the cluster has tokens, the one that lets people in; else null. */
  readonly token: string | null
}

/** Rejects with the error of the network, `EADDRINUSE` for instance. */
export async function openDevPage(deps: DevPageDeps): Promise<HttpPort> {
  const { address, connect } = deps
  const watch = new Watch(connect)
  const load = new SmallLoad(connect, () => watch.isWatched)
  const secret = randomBytes(24).toString('base64url')
  const server = await openHttpPort({
    address,
    pages: new PageGuard([], () => undefined),
    hosts: new HostGuard([address], deps.allowHosts, () => undefined),
    tls: null,
    answer: (request) => answer(request, { ...deps, watch, load, secret }),
  })
  return {
    address: server.address,
    close: async () => {
      load.switchOff()
      await Promise.all([server.close(), watch.close()])
    },
  }
}

interface Known extends DevPageDeps {
  readonly watch: Watch
  readonly load: SmallLoad
  readonly secret: string
}

async function answer(request: IncomingMessage, known: Known): Promise<Reply> {
  const { method, headers } = request
  const [path = '/', query = ''] = (request.url ?? '/').split('?', 2)
  const isOrder = method === 'POST'
  if (!isOrder && method !== 'GET' && method !== 'HEAD')
    return line(405, 'only GET, HEAD and POST are allowed')
  if (!isOrder && path === '/' && known.token === null) known.watch.prefetch()
  const file = isOrder ? null : await pageFile(path, known.secret)
  if (file !== null) return file
  if (known.token !== null && !isSame(bearerOf(headers), known.token)) return line(401, 'a token is required')
  if (!isOrder) {
    if (path === '/page/picture') return overview(known)
    if (path === '/page/events') return events(query, known)
    if (path === '/page/hot') return json(await known.queryNodes(`/hot?${query}`))
    const keys = await keyAnswer(path, new URLSearchParams(query), known.watch)
    return keys ?? line(404, 'not found; the status page is at /')
  }
  if (!isSame(headers['x-quorate-orders'], known.secret))
    return line(
      403,
      'actions are accepted only from the status page; reload it if "quorate dev" was restarted',
    )
  const refusal = await carryOut(path, new URLSearchParams(query), known)
  return refusal === null ? line(200, 'done') : line(409, refusal)
}

async function overview({ watch, nodes, load }: Known): Promise<Reply> {
  const processes = nodes.processStates()
  const names = processes.map(({ name }) => name)
  const seen = await watch.poll().catch((error: unknown) => unreachableOverview(names, messageOf(error)))
  return json({ ...withProcesses(seen, processes), showsKeys: true, demo: { processes, load: load.stats } })
}

/** A node cannot log that it was killed, so `dev` adds its own events. They are all that there is while no node answers. */
async function events(query: string, { queryNodes, nodes }: Known): Promise<Reply> {
  const reports = await queryNodes(`/events?${query}`).catch(() => [])
  return json([...reports, { node: 'dev', events: nodes.kills }])
}

/** Returns why the order was not carried out; null if it was. */
async function carryOut(
  path: string,
  query: URLSearchParams,
  { nodes, load }: Known,
): Promise<string | null> {
  switch (path) {
    case '/page/kill':
      return nodes.kill(query.get('node') ?? '')
    case '/page/start':
      return nodes.start(query.get('node') ?? '')
    case '/page/load':
      if (query.get('on') === 'true') await load.switchOn()
      else load.switchOff()
      return null
    default:
      return 'unknown action'
  }
}

function isSame(given: string | string[] | undefined, secret: string): boolean {
  const [one, other] = [Buffer.from(String(given)), Buffer.from(secret)]
  return one.length === other.length && timingSafeEqual(one, other)
}
