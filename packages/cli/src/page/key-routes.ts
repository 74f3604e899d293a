// Handles the status page's key lookup and search requests.
import { limits } from '@quorate/protocol'
import { messageOf } from '@quorate/runtime'
import type { Reply } from '../serve/http-port.ts'
import { pageHeaders } from './files.ts'
import { inspectKey, searchKeys } from './keys.ts'
import type { PageClusterMonitor } from './cluster-monitor.ts'

/** The monitors with a search in progress. Only one search runs at a time, because each one queries all shards. */
const searched = new WeakSet<PageClusterMonitor>()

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
    default:
      return null
  }
}

async function search(query: URLSearchParams, monitor: PageClusterMonitor): Promise<Reply> {
  const prefix = query.get('prefix') ?? ''
  const slot = Number(query.get('slot') ?? 0)
  if (!Number.isInteger(slot) || slot < 0 || slot >= limits.slots)
    return textReply(400, 'there is no such slot')
  if (searched.has(monitor)) return textReply(503, 'another search is in progress; try again in a second')
  searched.add(monitor)
  const found = monitor.withClient((cache, call) => searchKeys(cache, call, { prefix, slot }))
  return toReply(found.finally(() => searched.delete(monitor)))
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
