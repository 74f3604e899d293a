// Handles the dashboard's key lookup and search requests.
import type { IncomingMessage } from 'node:http'
import { text as readText } from 'node:stream/consumers'
import type { InspectedClient } from '@quorate/inspection'
import { defaultRedisSettings, exceedsKeyLimit, limits } from '@quorate/protocol'
import { messageOf } from '@quorate/runtime'
import { type HttpReply, dashboardHeaders } from './files.ts'
import { SEARCH_ORDER } from './databases.ts'
import { type EntryClient, listEntries, openEntry, parseCursor, refusalOfSearch } from './entries.ts'
import type { ClusterMonitor } from './cluster-monitor.ts'

/** The monitors with a search in progress. Only one search runs at a time, because each one queries all shards. */
const searched = new WeakSet<ClusterMonitor>()

export const keyPaths: readonly string[] = ['/page/entry', '/page/entries', '/page/stores']

const ALL_KEYS = { prefix: new Uint8Array(0), slots: [{ first: 0, last: limits.slots - 1 }] }

/** 256 KiB. A search takes up to six characters for a byte of a key, and its cursor two more. */
const BODY_BYTES_MAX = 262_144

/** The page sends its parameters in the body of a POST if they hold a long key, because servers and proxies limit the length of a URL. */
export const isKeyPost = ({ method, url = '' }: IncomingMessage): boolean =>
  method === 'POST' && keyPaths.includes(url)

/** Returns null if the path is not a key route. Call it only for a caller who may see keys, because it reads the body. */
export async function handleKeyRequest(
  request: IncomingMessage,
  monitor: ClusterMonitor,
): Promise<HttpReply | null> {
  const [path = '/', text = ''] = (request.url ?? '/').split('?', 2)
  const isPost = isKeyPost(request)
  // Node ends the body at the announced length. A body without a length fails this comparison.
  if (isPost && !(Number(request.headers['content-length']) <= BODY_BYTES_MAX))
    return textReply(413, `the body must have a length of at most ${BODY_BYTES_MAX} bytes`)
  const query = new URLSearchParams(isPost ? await readText(request) : text)
  switch (path) {
    case '/page/entries':
      return list(query, monitor)
    case '/page/entry':
      return open(query, monitor)
    case '/page/stores':
      return toReply(
        monitor.withClient((cache, { timeout }) => entryClient(cache).countKeys(ALL_KEYS, timeout)),
      )
    default:
      return null
  }
}

async function list(query: URLSearchParams, monitor: ClusterMonitor): Promise<HttpReply> {
  const [db, pattern, from] = [query.get('db') || '0', query.get('match') ?? '', query.get('cursor') ?? '']
  const database = db === 'all' ? null : Number(db)
  if (database !== null && !SEARCH_ORDER.includes(database))
    return textReply(400, 'db must be a number from 0 to 31, or all')
  const refusal = refusalOfSearch({ database, pattern })
  if (refusal !== null) return textReply(400, refusal)
  const cursor = parseCursor(from, { database, pattern })
  if (cursor === null && from !== '') return textReply(400, 'the cursor does not belong to this search')
  if (searched.has(monitor)) return textReply(503, 'another search is in progress; try again in a second')
  searched.add(monitor)
  const page = monitor.withClient((cache, call) =>
    listEntries(entryClient(cache), call, { database, pattern, cursor }),
  )
  return toReply(page.finally(() => searched.delete(monitor)))
}

async function open(query: URLSearchParams, monitor: ClusterMonitor): Promise<HttpReply> {
  const id = query.get('id') ?? ''
  const key = Buffer.from(id, 'hex')
  if (!/^(?:[\da-f]{2})+$/.test(id) || exceedsKeyLimit(key))
    return textReply(400, 'id must be a key in hexadecimal')
  const from = query.get('from') || '0_0'
  if (!/^\d{1,20}(?:-\d{1,20})?_\d{1,15}$/.test(from))
    return textReply(400, 'from must be the cursor of an earlier page')
  // The settings come from a node's status, because a token that may only read cannot view the plan.
  const [redis = defaultRedisSettings] = monitor.nodes.flatMap((node) =>
    node.state === 'serving' ? (node.redis ?? []) : [],
  )
  return toReply(monitor.withClient((cache, call) => openEntry(entryClient(cache), call, key, from, redis)))
}

/** Every client that `connect` returns has the low-level methods. Its public type hides them, because users must not depend on them. */
const entryClient = (cache: InspectedClient): EntryClient => cache as InspectedClient & EntryClient

const toReply = (answer: Promise<unknown>): Promise<HttpReply> =>
  answer.then(jsonReply, (error: unknown) => textReply(503, messageOf(error)))

export const jsonReply = (document: unknown): HttpReply => ({
  status: 200,
  body: JSON.stringify(document),
  type: 'application/json',
  headers: dashboardHeaders,
})

export const textReply = (status: number, text: string): HttpReply => ({
  status,
  body: `${text}\n`,
  headers: dashboardHeaders,
})
