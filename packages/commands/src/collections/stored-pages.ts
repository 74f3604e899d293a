// The pages of one collection during one command. Changes wait here until `save`, so a page that changes often is written once.
import { ownerKey, pageKey } from '@quorate/protocol'
import { NO_PAGES, type PageSummary } from './head.ts'
import type { CollectionHost } from './host.ts'
import { checkPageSize } from './limits.ts'
import { entryBytes, isOwner, ownerRecordOf, unusedId } from './owner.ts'
import type { PageStore } from './tree/page-store.ts'
import { UNREADABLE_PAGE } from './tree/page.ts'

export class StoredPages implements PageStore {
  readonly pageBytes: number
  readonly #host: CollectionHost
  readonly #key: Buffer
  readonly #summary: PageSummary
  readonly #memberBytes: number
  readonly #pages = new Map<number, { readonly stored: Buffer | null; current: Buffer | null }>()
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
    const stored = this.#host.readPage(pageKey(this.#host.slot, this.#summary.id, number), this.#memberBytes)
    this.#checkOwner()
    this.#pages.set(number, { stored, current: stored })
    return stored
  }

  add(page: Buffer): number {
    this.#pages.set(this.#nextNumber, { stored: null, current: page })
    this.#nextNumber += 1
    return this.#nextNumber - 1
  }

  write(number: number, page: Buffer | null): void {
    this.#pages.set(number, { stored: this.#pages.get(number)?.stored ?? null, current: page })
  }

  charge(work: number): void {
    this.#host.charge(work)
  }

  /** Writes the changed pages, and adds or deletes the owner record. Call it at most once. */
  save(): PageSummary {
    if (this.#pages.size === 0) return this.#summary
    const host = this.#host
    let { bytes } = this.#summary
    const wasPaged = bytes > 0
    if (wasPaged) this.#checkOwner()
    const id = wasPaged ? this.#summary.id : unusedId(host)
    for (const [number, { stored, current }] of this.#pages) {
      if (current === stored || (stored !== null && current?.equals(stored) === true)) continue
      if (current !== null) checkPageSize(current)
      const key = pageKey(host.slot, id, number)
      bytes += entryBytes(key, current) - entryBytes(key, stored)
      host.writeInternal(this.#key, key, current)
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
