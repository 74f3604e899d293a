// Keeps the entries of the Redis databases out of a scan of the whole cache. A node knows only stored prefixes, so it sends them too.
import { keyAfterDatabase, storeOfKey } from '@quorate/protocol'
import type { FetchedPage } from './scan.ts'

/** Returns the page with only the cache's entries. If it ends in a database that lies in one slot, the next page begins after that. */
export function cachePageOf(fetched: FetchedPage): FetchedPage {
  const { page } = fetched
  const entries = page.entries.filter(({ key }) => storeOfKey(key) === 0)
  const next = page.next && { ...page.next, after: keyAfterDatabase(page.next.after) ?? page.next.after }
  return { ...fetched, page: { ...page, entries, next }, omitted: page.entries.length - entries.length }
}
