// Goes through all entries whose keys begin with a prefix, page by page.
import { limits, type Page, type Result, type ScannedEntry, type ScanSection } from '@quorate/protocol'
import type { Topology } from '../route/topology.ts'
import type { ScanPageRequest } from './page-call.ts'
import { type SlotRange, ScanProgress } from './scan-progress.ts'

/** A page, with the request that it answers. */
export interface FetchedPage {
  readonly page: Page
  readonly section: ScanSection
  /** Time of the log clock when the page was read, ms. */
  readonly t: number
  /** The shard's version counter at that moment. */
  readonly version: number
}

export interface ScanSpec<Item> {
  readonly prefix: Uint8Array
  /** Missing: all slots. */
  readonly slots?: SlotRange | undefined
  /** How many entries to show at most. */
  readonly limit: number
  readonly topology: Topology
  readonly fetchPage: (request: ScanPageRequest) => Promise<FetchedPage>
  /** Returns what the user sees of an entry that was read at `t`; undefined if it is not one of the user's entries. */
  readonly toItem: (entry: ScannedEntry, t: number) => Item | undefined
}

/** Shows the entries. The next page is asked for when the entries of the last one have been taken, so a user who stops causes no more. */
export async function* scanEntries<Item>({
  prefix,
  slots,
  limit: entriesMax,
  topology,
  fetchPage,
  toItem,
}: ScanSpec<Item>): AsyncGenerator<Item, void, undefined> {
  const progress = new ScanProgress(prefix, slots)
  let wanted = entriesMax
  for (let { position } = progress; position !== null && wanted > 0; { position } = progress) {
    const { slot, after } = position
    const limit = Math.min(wanted, limits.scanEntries)
    const sectionFor = (group: number): ScanSection => {
      return { group, slots: progress.of(group, topology), after, prefix, limit }
    }
    const { page, section, t } = await fetchPage({ prefix, slot, sectionFor })
    progress.advance(section.slots, page.next)
    for (const entry of page.entries) {
      const item = toItem(entry, t)
      if (item === undefined) continue
      wanted -= 1
      yield item
    }
  }
}

/** Returns the page that a scan was answered with. The link lets no other result through. */
export function pageIn(result: Result): Page {
  if (result.type === 'page') return result
  throw new Error(`expected a scan page, got ${result.type}`)
}
