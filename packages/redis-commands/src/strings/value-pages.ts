// One command's view of the pages of a large value. It reads and writes only the pages that hold the bytes in question
// (docs/internals/collections.md, "Large values").
import {
  bufferOf,
  type LargeValueHead,
  OVERFLOW_ROW,
  pageKey,
  STORED_VALUE_BYTES_MAX,
} from '@quorate/protocol'
import { CollectionHost } from '../collections/host.ts'
import { entryBytes, isOwner } from '../collections/owner.ts'
import type { CommandContext } from '../command.ts'
import { draftEntry } from '../draft.ts'
import { CommandError } from '../errors.ts'
import { ChunkedBytes } from '../formats/chunked-bytes.ts'
import { EditedValue } from '../formats/edited-value.ts'

export const PAGE_MARK: Buffer = Buffer.of(OVERFLOW_ROW)
/** Bounds the reads for a head that a client has made up. */
export const PAGES_MAX = 4_096
/** A script in a loop that misses a page asks for all pages of the same 1 MiB, so that it does not wait for each of them. */
const READ_AHEAD_BYTES = 1_048_576

/** The bytes `[from, to)`. */
export type ByteRange = readonly [from: number, to: number]

export const damaged = (): CommandError =>
  new CommandError(
    'ERR the value is damaged: a page is missing or malformed, or belongs to another key. DEL removes it',
  )

export const pageCountOf = ({ length, pageLength }: Pick<LargeValueHead, 'length' | 'pageLength'>): number =>
  Math.ceil(length / pageLength)

export const isPlausible = (head: LargeValueHead): boolean =>
  head.length <= STORED_VALUE_BYTES_MAX && head.textAt <= head.length && pageCountOf(head) <= PAGES_MAX

export class ValuePages {
  /** Follows the growth of the value. */
  head: LargeValueHead
  readonly #context: CommandContext
  readonly #host: CollectionHost
  /** The pages that the command has used, with their marks. Null stands for a page that is missing or has the wrong length. */
  readonly #pages = new Map<number, ChunkedBytes | null>()
  readonly #changed = new Set<number>()
  #isIntact: boolean

  constructor(context: CommandContext, key: Buffer, head: LargeValueHead) {
    if (!isPlausible(head)) throw damaged()
    this.head = head
    this.#context = context
    this.#host = new CollectionHost(context)
    this.#isIntact = isOwner(this.#host, key, head.id)
  }

  /** Asks for all pages of the ranges before it fails, so that the leader fetches them together. The ranges may lie beyond the end. */
  load(ranges: readonly ByteRange[]): void {
    const { length, pageLength } = this.head
    for (const [from, to] of ranges) {
      const end = Math.min(to, length)
      if (from >= end) continue
      for (let number = Math.floor(from / pageLength); number * pageLength < end; number += 1)
        if (!this.#pages.has(number)) this.#pages.set(number, this.#readPage(number))
    }
    if (!this.#isIntact) throw damaged()
  }

  /** Returns a copy of the bytes `[from, to)`, which must exist. */
  read(from: number, to: number): Buffer {
    this.load([[from, to]])
    const { pageLength } = this.head
    const bytes = Buffer.allocUnsafe(to - from)
    for (let at = from; at < to;) {
      const start = PAGE_MARK.length + (at % pageLength)
      const count = Math.min(to - at, pageLength - (at % pageLength))
      this.#page(Math.floor(at / pageLength)).copy(bytes, at - from, start, start + count)
      at += count
    }
    return bytes
  }

  /** The bytes must end within the value. */
  write(from: number, bytes: Buffer): void {
    this.load([[from, from + bytes.length]])
    const { pageLength } = this.head
    for (let done = 0; done < bytes.length;) {
      const [number, offset] = [Math.floor((from + done) / pageLength), (from + done) % pageLength]
      const part = bytes.subarray(done, done + pageLength - offset)
      const [page, start] = [this.#page(number), PAGE_MARK.length + offset]
      if (!part.equals(page.subarray(start, start + part.length)))
        this.#change(number, page.with(start, part))
      done += part.length
    }
  }

  /** Pads the value with zeros. */
  growTo(length: number): void {
    const { head } = this
    if (length <= head.length) return
    const { id, pageLength } = head
    this.load([[head.length - 1, head.length]])
    let pageBytes = head.pageBytes + length - head.length
    for (let number = Math.floor(head.length / pageLength); number * pageLength < length; number += 1) {
      const isNew = number * pageLength >= head.length
      if (isNew) pageBytes += entryBytes(pageKey(this.#host.slot, id, number), PAGE_MARK)
      const page = isNew ? new ChunkedBytes(PAGE_MARK) : this.#page(number)
      this.#change(
        number,
        page.grownTo(PAGE_MARK.length + Math.min(pageLength, length - number * pageLength)),
      )
    }
    this.head = { ...head, length, pageBytes }
  }

  /** Writes the changed pages to the draft. The caller must then write the head. */
  save(pinned: boolean): void {
    for (const number of this.#changed) {
      const value = new EditedValue('page', this.#page(number))
      this.#context.draft.setInternal(this.#keyOf(number), draftEntry(value, 0, pinned))
    }
  }

  #keyOf(number: number): Buffer {
    return bufferOf(pageKey(this.#host.slot, this.head.id, number))
  }

  #page(number: number): ChunkedBytes {
    const page = this.#pages.get(number)
    if (page === undefined || page === null) throw damaged()
    return page
  }

  #change(number: number, page: ChunkedBytes): void {
    this.#pages.set(number, page)
    this.#changed.add(number)
  }

  #readPage(number: number): ChunkedBytes | null {
    const { length, pageLength } = this.head
    const value = this.#context.draft.getInternal(this.#keyOf(number))?.value
    let page: ChunkedBytes | null = null
    if (value instanceof EditedValue) page = value.content
    else if (value?.type === 'bytes') page = new ChunkedBytes(bufferOf(value.bytes))
    if (page?.length === PAGE_MARK.length + Math.min(pageLength, length - number * pageLength)) return page
    if (this.#isIntact && this.#host.readsAhead) this.#readAround(number)
    this.#isIntact = false
    return null
  }

  #readAround(number: number): void {
    const count = Math.floor(READ_AHEAD_BYTES / this.head.pageLength)
    const first = number - (number % count)
    const end = Math.min(first + count, pageCountOf(this.head))
    for (let other = first; other < end; other += 1) this.#context.draft.getInternal(this.#keyOf(other))
  }
}
