// The pages of one collection during one command. Changes wait here until `save`, so a page that changes often is written once.
import { ownerKey, pageKey } from '@quorate/protocol'
import { joinRows, type Overflow, overflowCountOf, overflowOf, splitIntoRows } from './continued-page.ts'
import { NO_PAGES, type PageSummary } from '../formats/head.ts'
import type { CollectionHost } from './host.ts'
import { checkPageSize, needsOverflowRows } from './limits.ts'
import { entryBytes, isOwner, ownerRecordOf, unusedId } from './owner.ts'
import type { PageStore } from './tree/page-store.ts'
import { UNREADABLE_PAGE } from '../formats/page.ts'

interface Page {
  /** The key of the row, if it was read. */
  readonly key: Uint8Array | null
  readonly stored: Buffer | null
  /** Set if `stored` takes several rows. */
  readonly continued: { readonly overflow: Overflow; readonly rows: readonly Buffer[] } | null
  current: Buffer | null
}

const absent = (current: Buffer | null): Page => ({ key: null, stored: null, continued: null, current })

/** The rows of one page, by their numbers. */
type Rows = ReadonlyMap<number, Buffer | null>

const numbered = (rows: readonly (Buffer | null)[], number: number, firstOverflow: number): Rows =>
  new Map(rows.map((row, index) => [index === 0 ? number : firstOverflow + index - 1, row]))

export class StoredPages implements PageStore {
  readonly pageBytes: number
  readonly #host: CollectionHost
  readonly #key: Buffer
  readonly #summary: PageSummary
  readonly #memberBytes: number
  readonly #pages = new Map<number, Page>()
  #nextNumber: number
  #isOwnerChecked = false

  constructor(host: CollectionHost, key: Buffer, summary: PageSummary, memberBytes: number) {
    this.pageBytes = host.pageBytes
    this.#host = host
    this.#key = key
    this.#summary = summary
    this.#memberBytes = memberBytes
    this.#nextNumber = summary.nextNumber
  }

  get readsAhead(): boolean {
    return this.#host.readsAhead && this.#memberBytes < this.pageBytes
  }

  read(number: number): Buffer | null {
    const known = this.#pages.get(number)
    if (known !== undefined) return known.current
    const key = this.#keyOf(number)
    const row = this.#readRow(key, this.#memberBytes)
    const overflow = row === null ? null : overflowOf(row)
    const page =
      row === null || overflow === null
        ? { key, stored: row, continued: null, current: row }
        : this.#readContinued(row, overflow)
    this.#pages.set(number, page)
    return page.current
  }

  /** Deletes a row, which may be a page, a part of one, or absent. Do not mix this with `read` and `write`. */
  deleteRow(number: number): void {
    const key = this.#keyOf(number)
    this.#pages.set(number, { key, stored: this.#readRow(key, 0), continued: null, current: null })
  }

  add(page: Buffer): number {
    this.#pages.set(this.#nextNumber, absent(page))
    this.#nextNumber += 1
    return this.#nextNumber - 1
  }

  write(number: number, page: Buffer | null): void {
    const known = this.#pages.get(number)
    if (known === undefined) this.#pages.set(number, absent(page))
    else known.current = page
  }

  charge(work: number): void {
    this.#host.charge(work)
  }

  reserveMembers(count: number): void {
    this.#host.reserveMembers(count)
  }

  /** Writes the changed pages, and adds or deletes the owner record. Call it at most once. */
  save(): PageSummary {
    if (this.#pages.size === 0) return this.#summary
    const host = this.#host
    let { bytes } = this.#summary
    const wasPaged = bytes > 0
    if (wasPaged) this.#checkOwner()
    const id = wasPaged ? this.#summary.id : unusedId(host)
    for (const [number, page] of this.#pages) {
      const { stored, continued, current } = page
      if (current === stored || (stored !== null && current?.equals(stored) === true)) continue
      const isOneRow = continued === null && (current?.length ?? 0) <= host.rowBytes
      bytes += isOneRow
        ? this.#writeRow(page.key ?? pageKey(host.slot, id, number), stored, current)
        : this.#writeRows(id, number, page)
    }
    if (wasPaged !== bytes > 0) this.#writeOwner(id, wasPaged ? null : this.#key)
    return bytes > 0 ? { id, bytes, nextNumber: this.#nextNumber } : NO_PAGES
  }

  /** Hands the pages to the head at another key. */
  transferTo(key: Buffer): void {
    if (this.#summary.bytes === 0) return
    this.#checkOwner()
    this.#writeOwner(this.#summary.id, key)
  }

  #keyOf(number: number): Uint8Array {
    return pageKey(this.#host.slot, this.#summary.id, number)
  }

  #readRow(key: Uint8Array, expectedBytes: number): Buffer | null {
    const row = this.#host.readPage(key, expectedBytes)
    this.#checkOwner()
    return row
  }

  /** Asks for all overflow rows, also after a missing one, so that the leader fetches them together. */
  #readContinued(firstRow: Buffer, overflow: Overflow): Page {
    const { first, count } = overflow
    if (first + count > this.#summary.nextNumber) throw UNREADABLE_PAGE
    const rows = [firstRow]
    for (let number = first; number < first + count; number += 1) {
      const row = this.#readRow(this.#keyOf(number), firstRow.length)
      if (row !== null) rows.push(row)
    }
    if (rows.length <= count) return absent(null)
    const stored = joinRows(rows)
    return { key: null, stored, continued: { overflow, rows }, current: stored }
  }

  /** Returns the growth in bytes. */
  #writeRow(key: Uint8Array, before: Buffer | null, after: Buffer | null): number {
    this.#host.writeInternal(this.#key, key, after)
    return entryBytes(key, after) - entryBytes(key, before)
  }

  /** Writes a page that had or needs overflow rows, and returns the growth in bytes. */
  #writeRows(id: Uint8Array, number: number, { stored, continued, current }: Page): number {
    const old = continued?.overflow ?? { first: 0, count: 0 }
    const before = numbered(continued?.rows ?? [stored], number, old.first)
    const after = this.#rowsOf(number, current, old)
    let growth = 0
    for (const at of new Set([...before.keys(), ...after.keys()])) {
      const [was, is] = [before.get(at) ?? null, after.get(at) ?? null]
      if (was === null || is?.equals(was) !== true)
        growth += this.#writeRow(pageKey(this.#host.slot, id, at), was, is)
    }
    return growth
  }

  /** The page keeps the numbers of its overflow rows unless it needs more of them. */
  #rowsOf(number: number, page: Buffer | null, old: Overflow): Rows {
    const { rowBytes, isLarge } = this.#host
    if (page === null || page.length <= rowBytes) return numbered([page], number, 0)
    checkPageSize(page)
    if (!isLarge) throw needsOverflowRows()
    const count = overflowCountOf(page, rowBytes)
    const first = count <= old.count ? old.first : this.#nextNumber
    if (count > old.count) this.#nextNumber += count
    return numbered(splitIntoRows(page, rowBytes, { first, count }), number, first)
  }

  #checkOwner(): void {
    this.#isOwnerChecked ||= isOwner(this.#host, this.#key, this.#summary.id)
    if (!this.#isOwnerChecked) throw UNREADABLE_PAGE
  }

  #writeOwner(id: Uint8Array, key: Buffer | null): void {
    this.#host.writeInternal(
      this.#key,
      ownerKey(this.#host.slot, id),
      key === null ? null : ownerRecordOf(key),
    )
  }
}
