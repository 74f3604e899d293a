// The JSON reports of the operator port. They are listed in docs/operations/monitoring.md and fields may only be added.
import { busiestFirst, escapeJson } from '@quorate/inspection'
import type { QuorateNode } from '@quorate/node'
import type { RedisServer } from '@quorate/redis'
import { logLevels } from '../log/log-options.ts'
import type { RecentEvents } from '../log/recent-events.ts'

export interface ReportDeps {
  readonly name: string
  readonly node: Pick<QuorateNode, 'admits' | 'clients' | 'hotKeys' | 'meters' | 'status' | 'tokenName'>
  readonly events: Pick<RecentEvents, 'answer'>
  /** Returns the clients connected to the Redis ports. */
  readonly redisClients: () => readonly RedisClient[]
  readonly hot: { answer(request: ReportRequest, deps: ReportDeps): Promise<Report> }
}

type RedisClient = ReturnType<RedisServer['clients']>[number]

/** The maximum number of clients listed in one response. A node may have twenty thousand. */
const clientsMax = 1000

export interface ReportRequest {
  readonly query: URLSearchParams
  readonly token: string | undefined
  /** Whether the request came from the local machine. */
  readonly isLocal: boolean
}

export interface Report {
  readonly status: number
  readonly body: string
  readonly type?: string
}

type ReportHandler = (request: ReportRequest, deps: ReportDeps) => Report | Promise<Report>

const handlers: Readonly<Record<string, ReportHandler>> = {
  '/events': eventsReport,
  '/clients': clientsReport,
  '/hot': (request, deps) => deps.hot.answer(request, deps),
}

export const reportPaths: readonly string[] = Object.keys(handlers)

/** Returns null if `path` is not a report. */
export function handleReport(
  path: string,
  request: ReportRequest,
  deps: ReportDeps,
): ReturnType<ReportHandler> | null {
  const handler = Object.hasOwn(handlers, path) ? handlers[path] : undefined
  if (handler === undefined) return null
  if (!deps.node.admits(request.token)) return unauthorizedReply
  return localOnlyPaths.has(path) && !maySeeDetails(request, deps) ? localOnlyReply : handler(request, deps)
}

/** These reports expose keys and client addresses, so they are restricted to local requests if tokens are disabled. */
const localOnlyPaths: ReadonlySet<string> = new Set(['/clients', '/hot'])

const maySeeDetails = ({ isLocal }: ReportRequest, { node }: ReportDeps): boolean =>
  isLocal || !node.admits(undefined)

const localOnlyReply: Report = {
  status: 403,
  body: 'without --tokens, this report is available only from localhost; for a container, run the command inside it\n',
}

export const unauthorizedReply: Report = {
  status: 401,
  body: 'a token is required: Authorization: Bearer TOKEN\n',
}

export const json = (body: string): Report => ({
  status: 200,
  body: `${body}\n`,
  type: 'application/json; charset=utf-8',
})

function eventsReport(request: ReportRequest, deps: ReportDeps): Report {
  const { query, token } = request
  const { node, events } = deps
  const after = parseSince(query.get('since') ?? '')
  const level = logLevels.find((one) => one === (query.get('level') ?? 'debug'))
  if (after === null)
    return {
      status: 400,
      body: 'since must be a time such as 2026-12-22T12:00:00Z, or the `next` value of an earlier response\n',
    }
  if (level === undefined) return { status: 400, body: `level must be one of ${logLevels.join(', ')}\n` }
  return json(
    events.answer({ after, level, withCallers: maySeeDetails(request, deps) && node.admits(token, 'admin') }),
  )
}

/** @json GET /clients */
function clientsReport({ token }: ReportRequest, { name, node, redisClients }: ReportDeps): Report {
  if (!node.admits(token, 'admin')) return { status: 403, body: 'a token with the admin right is required\n' }
  const now = Date.now()
  const clients = [
    ...node.clients().map((client) => ({ protocol: 'quorate', ...client })),
    ...redisClients().map(({ address, since, token: secret, underWay, done, heldMs, ...load }) => ({
      protocol: 'redis',
      address,
      token: secret === null ? null : node.tokenName(secret),
      connectedMsAgo: Math.max(0, now - since),
      underWay,
      done,
      heldMs,
      operations: done,
      workMsPerSecond: load.workMsPerSecond,
      unreadBytes: load.unreadBytes,
      name: load.name,
      link: null,
    })),
  ]
  const shown = firstOf(clients.toSorted(busiestFirst), ({ unreadBytes }) => unreadBytes)
  return json(
    escapeJson(
      JSON.stringify({
        node: name,
        /** Total number of connected clients. */
        connections: clients.length,
        /** Up to 1,000 clients, those with the most recent work first, and the nodes' links last. */
        clients: shown,
        /** Up to 1,000 groups of connections that seem to be one application, the busiest first. */
        groups: firstOf(node.meters.groups(), ({ connections }) => connections),
      }),
    ),
  )
}

/** Cuts a ranking by work, but keeps the largest item by another measure: a client that only holds memory or connections does no work. */
function firstOf<Item>(ranked: readonly Item[], sizeOf: (item: Item) => number): readonly Item[] {
  if (ranked.length <= clientsMax) return ranked
  const largest = ranked
    .slice(clientsMax - 1)
    .reduce((one, other) => (sizeOf(other) > sizeOf(one) ? other : one))
  return [...ranked.slice(0, clientsMax - 1), largest]
}

/** Parses a timestamp into Unix ms, or returns the `next` cursor of an earlier response unchanged. Returns null for anything else. */
function parseSince(text: string): number | string | null {
  if (text === '') return 0
  if (/^\d+-\d+$/.test(text) && text.length > '2026-12'.length) return text
  const time = /^\d{4}-\d\d/.test(text) ? Date.parse(text) : Number.NaN
  return Number.isNaN(time) ? null : time
}
