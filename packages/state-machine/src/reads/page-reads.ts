// Runs scans and copies page by page, using rows fetched from the store (rule 27). shard-scan.ts and shard-copy.ts describe how the host
// drives them.
import type { CountPage, Position, Result, ScanSection } from '@quorate/protocol'
import { assert } from '../assert.ts'
import type { InMemoryEntries } from '../entries/in-memory-entries.ts'
import type { SlotTable } from '../slots/slot-table.ts'
import type { ReadState } from './read-state.ts'
import { KeySearch } from './key-search.ts'
import { cursorAt, firstSlot, PageReader } from './page-reader.ts'
import type { CopyRequest, CopyStep, CopyTicket } from './shard-copy.ts'
import type { ScanStep, ScanTicket, SearchBudget, WalkedEntries } from './shard-scan.ts'

/** Counts the keys in the section's slots below `end`, at time `t`. */
type CountDatabases = (section: ScanSection, end: number, t: number) => CountPage['databases']

export class PageReads {
  readonly #now: ReadState
  readonly #entries: InMemoryEntries
  readonly #slots: SlotTable
  readonly #pages: PageReader
  readonly #countDatabases: CountDatabases

  constructor(now: ReadState, entries: InMemoryEntries, slots: SlotTable, countDatabases: CountDatabases) {
    this.#countDatabases = countDatabases
    this.#now = now
    this.#slots = slots
    this.#entries = entries
    this.#pages = new PageReader(entries.overlay, slots)
  }

  beginScan(section: ScanSection, t: number, budget?: SearchBudget): ScanStep {
    const plan = this.#pages.plan(section)
    if (plan === null) {
      const position = this.#positionOf(section, Math.max(t, this.#now.clock))
      return { type: 'answers', answers: [{ type: 'refused', code: 'MOVED', position }] }
    }
    if (section.returns === 'counts') return this.#count(section, Math.max(t, this.#now.clock))
    if (plan.walk !== null && budget !== undefined) {
      const search = KeySearch.plan(this.#entries, this.#slots, section, budget)
      if (search !== null) return this.#nextStep(search, section, t)
    }
    const ticket: ScanTicket = {
      owner: this,
      section,
      t,
      end: plan.end,
      releases: this.#now.releases,
    }
    if (plan.walk !== null) return { type: 'fetch', ticket, walk: plan.walk }
    return this.completeScan(ticket, { rows: [], isWhole: true })
  }

  completeScan(ticket: ScanTicket, walked: WalkedEntries): ScanStep {
    assert(ticket.owner === this, 'scan ticket belongs to another state object')
    const { section, end } = ticket
    const { clock, releases } = this.#now
    const isCurrent = ticket.releases === releases && this.#pages.serves(section, end)
    if (!isCurrent) return this.beginScan(section, ticket.t)
    // As in a single-key read, the log clock may have advanced past the scan's time `t` while the rows were fetched.
    const t = Math.max(ticket.t, clock)
    if (section.returns === 'keys') {
      const keys = this.#pages.readKeys({ section, end, t }, walked, clock)
      return keys === null ? { type: 'tick', t } : this.#answer(section, t, { type: 'keys', ...keys })
    }
    const page = this.#pages.read({ section, end, t }, walked, clock)
    return page === null ? { type: 'tick', t } : this.#answer(section, t, { type: 'page', ...page })
  }

  #nextStep(search: KeySearch, section: ScanSection, t: number): ScanStep {
    const next = (): ScanStep => this.#search(search, section, t)
    return { type: 'search', work: search.stepWork, next, cancel: () => search.cancel() }
  }

  #search(search: KeySearch, section: ScanSection, wanted: number): ScanStep {
    const progress = search.step()
    if (progress === 'more') return this.#nextStep(search, section, wanted)
    const end = this.#slots.firstUnserved(section.slots)
    if (progress === 'failed' || end === firstSlot(section.slots)) return this.beginScan(section, wanted)
    const t = Math.max(wanted, this.#now.clock)
    if (section.returns === 'keys') {
      const keys = search.page(end, t, this.#now.clock)
      return keys === null ? { type: 'tick', t } : this.#answer(section, t, { type: 'keys', ...keys })
    }
    const { found, next } = search.entries(end)
    const page = this.#pages.pageOf({ section, t }, found, next, this.#now.clock)
    return page === null ? { type: 'tick', t } : this.#answer(section, t, { type: 'page', ...page })
  }

  #count(section: ScanSection, t: number): ScanStep {
    const end = this.#slots.firstUnserved(section.slots)
    const databases = this.#countDatabases(section, end, t)
    return this.#answer(section, t, { type: 'counts', databases, next: cursorAt(end) })
  }

  #answer(section: ScanSection, t: number, result: Result): ScanStep {
    return { type: 'answers', answers: [{ type: 'applied', position: this.#positionOf(section, t), result }] }
  }

  beginCopy(request: CopyRequest): CopyStep {
    const walk = this.#pages.planCopy(request)
    const ticket: CopyTicket = { owner: this, request, releases: this.#now.releases }
    if (walk !== null) return { type: 'fetch', ticket, walk }
    return this.completeCopy(ticket, { rows: [], isWhole: true })
  }

  completeCopy(ticket: CopyTicket, walked: WalkedEntries): CopyStep {
    assert(ticket.owner === this, 'copy ticket belongs to another state object')
    const { request, releases } = ticket
    if (releases !== this.#now.releases) return this.beginCopy(request)
    const page = this.#pages.copy(request, walked)
    const { next } = page
    if (page.entries.length > 0 || next === null) return { type: 'page', page }
    // Continue past an empty page instead of returning it. Deleted rows stay in the store until the next checkpoint, so a caller that
    // deletes each page's entries would otherwise keep getting the same empty page.
    const slots = request.slots.filter((slot) => slot >= next.slot)
    return this.beginCopy({ ...request, slots, after: next.after })
  }

  /** Returns the position of a page, with the epoch of its first slot. */
  #positionOf({ slots }: ScanSection, t: number): Position {
    return { epoch: this.#slots.epoch(firstSlot(slots)), version: this.#now.lastVersion, t }
  }
}
