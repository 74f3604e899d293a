// HTTP client for the page's server. The token is kept in session storage, so closing the tab discards it.
import type { ClientsReport, EventsReport, HotResponse } from '@quorate/inspection/browser'
import type { EntryDetails, EntryPage, StoreCount } from './entries.ts'
import type { ClusterOverview } from './overview.ts'
import type { Query } from './route.ts'

const TOKEN = 'quorate-token'
const REQUEST_TIMEOUT_MS = 10_000
/** The server takes 8 KiB for the URL and all headers, and so do common proxies. */
const QUERY_LENGTH_MAX = 4_096

export type OverviewResponse =
  | { readonly kind: 'picture'; readonly picture: ClusterOverview }
  | { readonly kind: 'token'; readonly isWrong: boolean }
  | { readonly kind: 'fault'; readonly reason: string }

const notResponding = (): string => `${location.host} is not responding`

export const saveToken = (token: string): void => sessionStorage.setItem(TOKEN, token)

export async function fetchOverview(): Promise<OverviewResponse> {
  try {
    const response = await send('GET', 'picture')
    if (response.ok) return { kind: 'picture', picture: (await response.json()) as ClusterOverview }
    if (response.status === 401) return { kind: 'token', isWrong: sessionStorage.getItem(TOKEN) !== null }
    return { kind: 'fault', reason: await response.text() }
  } catch {
    return { kind: 'fault', reason: notResponding() }
  }
}

let lastSearch: Promise<unknown> = Promise.resolve()

/** Waits for this tab's previous search, because the server runs only one at a time. Rejects with the server's error message. */
export function fetchEntries(search: Query): Promise<EntryPage> {
  const page = lastSearch.then(() => fetchWithKey<EntryPage>('entries', search))
  lastSearch = page.catch(() => undefined)
  return page
}

/** Resolves with null if there is no such key. `from` is the cursor in a collection. */
export const fetchEntry = (id: string, from: string): Promise<EntryDetails | null> =>
  fetchWithKey('entry', { id, from })

/** Sends the parameters in the body if a long key makes them too long for a URL. */
function fetchWithKey<T>(path: string, parameters: Query): Promise<T> {
  const query = new URLSearchParams(parameters).toString()
  return query.length <= QUERY_LENGTH_MAX ? fetchJson(`${path}?${query}`) : fetchJson(path, query)
}

/** Resolves with the stores that hold keys, or with null while a shard is still counting. */
export const fetchStores = (): Promise<readonly StoreCount[] | null> => fetchJson('stores')

export const fetchClients = (): Promise<readonly ClientsReport[]> => fetchJson('clients')

/** Fetches all events that the nodes have retained, so that the list does not depend on what this tab has seen. */
export const fetchEvents = (): Promise<readonly EventsReport[]> => fetchJson('events?level=info')

/** Requests the hot key reports, for which the nodes sample key accesses for the given number of seconds. */
export const fetchHot = (seconds: number, prefix: string): Promise<readonly HotResponse[]> =>
  fetchJson(`hot?seconds=${seconds}${prefix === '' ? '' : `&${new URLSearchParams({ prefix }).toString()}`}`)

async function fetchJson<T>(path: string, body: string | null = null): Promise<T> {
  const response = await send(body === null ? 'GET' : 'POST', path, body).catch((cause: unknown) => {
    throw new Error(notResponding(), { cause })
  })
  if (!response.ok) throw new Error(await response.text())
  return (await response.json()) as T
}

/** Sends an action to `quorate dev`. Resolves with null on success, or with the reason for the failure. */
export async function postAction(path: string): Promise<string | null> {
  try {
    const response = await send('POST', path)
    return response.ok ? null : await response.text()
  } catch {
    return notResponding()
  }
}

function send(method: string, path: string, body: string | null = null): Promise<Response> {
  const token = sessionStorage.getItem(TOKEN)
  const secret = document.querySelector<HTMLMetaElement>('meta[name=quorate-orders]')?.content
  // The URL is relative, because a proxy may serve the page under a path of its own.
  return fetch(`page/${path}`, {
    method,
    body,
    cache: 'no-store',
    signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
    headers: {
      ...(token === null ? {} : { authorization: `Bearer ${token}` }),
      ...(method === 'GET' || secret === undefined ? {} : { 'x-quorate-orders': secret }),
    },
  })
}
