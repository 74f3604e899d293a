// Handles the status page's key lookup and search requests.
import { limits } from '@quorate/protocol'
import { messageOf } from '@quorate/runtime'
import type { Reply } from '../serve/http-port.ts'
import type { Cache, CallOptions } from '../context.ts'
import { databasePrefixes } from './databases.ts'
import { type EntryClient, listEntries, openEntry, parseCursor } from './entries.ts'
import { pageHeaders } from './files.ts'
import { inspectKey, searchKeys } from './keys.ts'
import type { PageClusterMonitor } from './cluster-monitor.ts'

/** The monitors with a search in progress. Only one search runs at a time, because each one queries all shards. */
const searched = new WeakSet<PageClusterMonitor>()

export const keyPaths: readonly string[] = ['/page/key', '/page/keys', '/page/entry', '/page/entries']

/** Returns null if `path` is not a key route. */
export async function handleKeyRequest(
  path: string,
  query: URLSearchParams,
  monitor: PageClusterMonitor,
): Promise<Reply | null> {
  switch (path) {
    case '/page/key':
      return toReply(monitor.withClient((cache, call) => inspectKey(cache, call, query.get('key') ?? '')))
    case '/page/keys':
      return search(query, monitor)
    case '/page/entries':
      return list(query, monitor)
    case '/page/entry':
      return open(query, monitor)
    default:
      return null
  }
}

async function search(query: URLSearchParams, monitor: PageClusterMonitor): Promise<Reply> {
  const prefix = query.get('prefix') ?? ''
  const slot = Number(query.get('slot') ?? 0)
  if (!Number.isInteger(slot) || slot < 0 || slot >= limits.slots)
    return textReply(400, 'there is no such slot')
  return searchAlone(monitor, (cache, call) => searchKeys(cache, call, { prefix, slot }))
}

async function list(query: URLSearchParams, monitor: PageClusterMonitor): Promise<Reply> {
  const [db, pattern, from] = [query.get('db') || '0', query.get('match') ?? '', query.get('cursor') ?? '']
  const database = db === 'all' ? null : Number(db)
  if (database !== null && databasePrefixes[database] === undefined)
    return textReply(400, 'db must be a number from 0 to 31, or all')
  if (Buffer.byteLength(pattern) > limits.keyBytes)
    return textReply(400, `a search may have at most ${limits.keyBytes} bytes`)
  const cursor = parseCursor(from, { database, pattern })
  if (cursor === null && from !== '') return textReply(400, 'the cursor does not belong to this search')
  return searchAlone(monitor, (cache, call) =>
    listEntries(entryClient(cache), call, { database, pattern, cursor }),
  )
}

async function open(query: URLSearchParams, monitor: PageClusterMonitor): Promise<Reply> {
  const id = query.get('id') ?? ''
  if (!/^(?:[\da-f]{2})+$/.test(id) || id.length > 2 * limits.keyBytes)
    return textReply(400, 'id must be a key in hexadecimal')
  const from = query.get('from') || '0'
  if (!/^\d{1,20}(?:-\d{1,20})?$/.test(from))
    return textReply(400, 'from must be the cursor of an earlier page')
  return toReply(
    monitor.withClient((cache, call) => openEntry(entryClient(cache), call, Buffer.from(id, 'hex'), from)),
  )
}

/** Every client that `connect` returns has the low-level methods. Its public type hides them, because users must not depend on them. */
const entryClient = (cache: Cache): EntryClient => cache as Cache & EntryClient

async function searchAlone(
  monitor: PageClusterMonitor,
  work: (cache: Cache, call: CallOptions) => Promise<unknown>,
): Promise<Reply> {
  if (searched.has(monitor)) return textReply(503, 'another search is in progress; try again in a second')
  searched.add(monitor)
  return toReply(monitor.withClient(work).finally(() => searched.delete(monitor)))
}

const toReply = (answer: Promise<unknown>): Promise<Reply> =>
  answer.then(jsonReply, (error: unknown) => textReply(503, messageOf(error)))

export const jsonReply = (document: unknown): Reply => ({
  status: 200,
  body: JSON.stringify(document),
  type: 'application/json',
  headers: pageHeaders,
})

export const textReply = (status: number, text: string): Reply => ({
  status,
  body: `${text}\n`,
  headers: pageHeaders,
})
