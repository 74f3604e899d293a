// Iterates page by page over all entries whose keys begin with a prefix.
import {
  compareBytes,
  limits,
  type Page,
  type PageRequest,
  type Result,
  type ScannedEntry,
  type ScanSection,
} from '@quorate/protocol'
import { prefixBytes } from '../api/key.ts'
import type { Topology } from '../route/topology.ts'
import { isLargeHead } from '../values/large-value.ts'
import type { ScanPageRequest } from './page-call.ts'
import { type SlotSpan, ScanProgress } from './scan-progress.ts'

/** A page, with the request that it answers. */
export interface FetchedPage {
  readonly page: Page
  readonly section: ScanSection
  /** The log clock time at which the page was read, in ms. */
  readonly t: number
  /** The shard's version counter when the page was read. */
  readonly version: number
  /** The number of entries that were removed from the page, because they belong to other stores. */
  readonly omitted?: number
}

export interface ScanSpec<Item> {
  readonly prefix: Uint8Array
  /** Default: all slots. */
  readonly slots?: SlotSpan | undefined
  /** Keys that begin with the prefix, which must then have only one slot. Neither is included. */
  readonly after?: Uint8Array | undefined
  readonly before?: Uint8Array | undefined
  /** The maximum number of entries to yield. */
  readonly limit: number
  readonly readAhead?: boolean | undefined
  readonly topology: Topology
  readonly fetchPage: (request: ScanPageRequest) => Promise<FetchedPage>
  /** Reads the entry of a large value again, with that value. Resolves with null if the scan must skip it. */
  readonly fetchLarge?: (
    head: ScannedEntry,
  ) => Promise<{ readonly entry: ScannedEntry; readonly t: number } | null>
  /** Converts an entry read at log time `t` to the item for the user. Returns undefined to skip the entry. */
  readonly toItem: (entry: ScannedEntry, t: number) => Item | undefined
}

/**
 * Yields the entries. Without `readAhead`, a page is fetched only after the previous page has been consumed, so stopping early causes no
 * extra requests.
 */
export async function* scanEntries<Item>({
  prefix,
  slots,
  after: afterKey,
  before,
  limit: entriesMax,
  readAhead = false,
  topology,
  fetchPage,
  fetchLarge,
  toItem,
}: ScanSpec<Item>): AsyncGenerator<Item, void, undefined> {
  const progress = ScanProgress.within(prefix, slots, afterKey)
  const isPastEnd = (key: Uint8Array): boolean => before !== undefined && compareBytes(key, before) >= 0
  let wanted = entriesMax
  // Pages grow with the omitted entries, or a scan with a small limit would need a request for each of them.
  let omittedSoFar = 0
  const fetchNext = (isFirst = false): Promise<FetchedPage> | null => {
    if (progress.position === null || wanted <= 0) return null
    const { slot, after } = progress.position
    // An empty range sends its first request too, so that it fails like any scan, for example after `close`.
    if (!isFirst && isPastEnd(after)) return null
    const limit = isPastEnd(after) ? 1 : Math.min(wanted + omittedSoFar, limits.scanEntries)
    const sectionFor = (group: number): ScanSection => {
      return { group, slots: progress.of(group, topology), after, prefix, limit }
    }
    return fetchPage({ prefix, slot, sectionFor })
  }
  let fetching = fetchNext(true)
  while (fetching !== null) {
    const { page, section, t, omitted = 0 } = await fetching
    omittedSoFar += omitted
    progress.advance(section.slots, page.next)
    const ahead = readAhead && wanted === Infinity ? fetchNext() : null
    // A failure is thrown when the page has its turn, which never comes if the caller stops.
    ahead?.catch(() => undefined)
    for (const entry of page.entries) {
      if (isPastEnd(entry.key)) return
      // Large values are fetched one at a time, because a page can have a thousand heads.
      const large = isLargeHead(entry.value) ? await fetchLarge?.(entry) : undefined
      if (large === null) continue
      const item = toItem(large?.entry ?? entry, large?.t ?? t)
      if (item === undefined) continue
      wanted -= 1
      yield item
      if (wanted === 0) return
    }
    fetching = ahead ?? fetchNext()
  }
}

/** Fetches a single page of stored entries. */
export async function scanPage(
  { prefix, slots, after, limit }: PageRequest,
  topology: Topology,
  fetchPage: ScanSpec<unknown>['fetchPage'],
): Promise<Page & { readonly t: number }> {
  const progress = ScanProgress.within(prefixBytes(prefix), slots)
  const { page, t } = await fetchPage({
    prefix,
    slot: slots[0],
    sectionFor: (group) => ({ group, slots: progress.of(group, topology), after, prefix, limit }),
  })
  return { entries: page.entries, next: page.next, t }
}

/** Narrows a scan's result to a page. The link has already rejected any other result type. */
export function pageIn(result: Result): Page {
  if (result.type === 'page') return result
  throw new Error(`expected a scan page, got ${result.type}`)
}
