// Goes through all entries whose keys begin with a prefix, page by page.
import { limits, type Page, type Result, type ScannedEntry, type ScanSection } from '@quorate/protocol'
import type { Topology } from '../route/topology.ts'
import type { ScanPageRequest } from './page-call.ts'
import { type SlotRange, SlotsLeft } from './slots-left.ts'

/** A page, with the request that it answers. */
export interface ShownPage {
  readonly page: Page
  readonly section: ScanSection
  /** Time of the log clock when the page was read, ms. */
  readonly t: number
  /** The shard's version counter at that moment. */
  readonly version: number
}

export interface ScanWalk<Shown> {
  readonly prefix: Uint8Array
  /** Missing: all slots. */
  readonly slots?: SlotRange | undefined
  /** How many entries to show at most. */
  readonly limit: number
  readonly topology: Topology
  readonly fetchPage: (request: ScanPageRequest) => Promise<ShownPage>
  /** Returns what the user sees of an entry that was read at `t`; undefined if it is not one of the user's entries. */
  readonly show: (entry: ScannedEntry, t: number) => Shown | undefined
}

/** Shows the entries. The next page is asked for when the entries of the last one have been taken, so a user who stops causes no more. */
export async function* scanEntries<Shown>({
  prefix,
  slots,
  limit: entriesMax,
  topology,
  fetchPage,
  show,
}: ScanWalk<Shown>): AsyncGenerator<Shown, void, undefined> {
  const left = new SlotsLeft(prefix, slots)
  let wanted = entriesMax
  for (let { place } = left; place !== null && wanted > 0; { place } = left) {
    const { slot, after } = place
    const limit = Math.min(wanted, limits.scanEntries)
    const sectionFor = (group: number): ScanSection => {
      return { group, slots: left.of(group, topology), after, prefix, limit }
    }
    const { page, section, t } = await fetchPage({ prefix, slot, sectionFor })
    left.shown(section.slots, page.next)
    for (const entry of page.entries) {
      const shown = show(entry, t)
      if (shown === undefined) continue
      wanted -= 1
      yield shown
    }
  }
}

/** Returns the page that a scan was answered with. The link lets no other result through. */
export function pageIn(result: Result): Page {
  if (result.type === 'page') return result
  throw new Error(`expected a scan page, got ${result.type}`)
}
