// Changes parts of a string that has pages, and keeps its MessagePack header true without reading the other pages
// (docs/internals/collections.md, "Changes of long strings").
//
// A string becomes bytes if the characters around a change are invalid. Bytes become a string only if an addition at the end completes a
// character, and a scan then finds the whole value valid. The scan stops at the first invalid part, and a program does not repeat it.
import { isUtf8 } from 'node:buffer'
import { encodeLargeValueHead, type LargeValueHead, limits, type Value } from '@quorate/protocol'
import type { CommandContext } from '../command.ts'
import { type DraftEntry, draftEntry } from '../draft.ts'
import { isBinary } from '../values.ts'
import { headerLengthOf, headerOf } from '../formats/edited-value.ts'
import { chargeBytes, checkEvictableSize } from './large-value.ts'
import { type ByteRange, pageCountOf, PAGES_MAX, ValuePages } from './value-pages.ts'

/** The longest character of UTF-8. */
const CHARACTER_BYTES = 4
const SCANNED_BYTES = 65_536
const WRITE_WORK = 4

const isContinuation = (byte: number | undefined): boolean => ((byte ?? 0) & 0xc0) === 0x80

/** Returns false if a string of this length needs another header or longer pages, or if a client has made up the head. */
export const isEditable = ({ textAt, pageLength }: LargeValueHead, length: number): boolean =>
  textAt === headerLengthOf(length) &&
  pageLength < limits.valueBytes &&
  pageCountOf({ length: textAt + length, pageLength }) <= PAGES_MAX

export class LargeStringEditor {
  readonly length: number
  readonly #context: CommandContext
  readonly #key: Buffer
  readonly #entry: DraftEntry
  readonly #pages: ValuePages
  readonly #textAt: number
  readonly #lengthBefore: number
  readonly #wasText: boolean
  /** True while native clients get a string, and not bytes. Invariant: the whole string is then valid UTF-8. */
  #isText: boolean
  /** While `#isText` is false, the length of a prefix that is known to be valid UTF-8. */
  #validBytes: number

  /** Pads the string to `length`. `ranges` are the parts that the command will use. */
  constructor(
    context: CommandContext,
    key: Buffer,
    { entry, head }: { readonly entry: DraftEntry; readonly head: LargeValueHead },
    length: number,
    ranges: readonly ByteRange[],
  ) {
    const { textAt } = head
    this.length = length
    this.#context = context
    this.#key = key
    this.#entry = entry
    this.#textAt = textAt
    this.#lengthBefore = head.length - textAt
    if (!entry.pinned) checkEvictableSize(textAt + length, context.host.collectionBytesMax)
    chargeBytes(context, length - this.#lengthBefore)
    this.#pages = new ValuePages(context, key, head)
    const used = ranges.map(([from, to]): ByteRange => [textAt + from, textAt + to])
    if (length > this.#lengthBefore) used.push([head.length - 1, head.length])
    this.#pages.load([[0, textAt], ...used])
    this.#pages.growTo(textAt + length)
    this.#isText = this.#wasText = !isBinary(this.#pages.read(0, 1))
    this.#validBytes = context.draft.validUtf8Bytes(entry.value)
  }

  subarray(from: number, to: number): Buffer {
    const offsetOf = (at: number): number => this.#textAt + Math.min(at, this.length)
    return this.#pages.read(offsetOf(from), offsetOf(to))
  }

  write(at: number, bytes: Buffer): void {
    chargeBytes(this.#context, bytes.length)
    this.#context.budget.charge(WRITE_WORK)
    this.#pages.write(this.#textAt + at, bytes)
    if (this.#isText) {
      const start = this.#startOfCharacterBefore(at)
      this.#isText = isUtf8(this.#charactersOf(start, at + bytes.length))
      this.#validBytes = start
    } else if (at < this.#validBytes) this.#validBytes = 0
    // A text that is appended in pieces is invalid while a piece ends within a character. No other change pays for a scan.
    else if (at === this.#lengthBefore && isContinuation(bytes[0]))
      this.#isText = isUtf8(this.subarray(this.#startOfCharacterBefore(at), this.length)) && this.#scan()
  }

  save(): void {
    const { draft } = this.#context
    const { expiresAt, pinned } = this.#entry
    if (this.length > this.#lengthBefore || this.#isText !== this.#wasText)
      this.#pages.write(0, headerOf(this.length, this.#isText))
    this.#pages.save(pinned)
    // The head is written even if its bytes stay the same, because WATCH, watches and near caches see only the head (docs/correctness.md, rule 37).
    const value: Value = { type: 'bytes', bytes: encodeLargeValueHead(this.#pages.head) }
    draft.put(this.#key, draftEntry(value, expiresAt, pinned))
    if (!this.#isText && this.#validBytes > 0) draft.noteValidUtf8(value, this.#validBytes)
  }

  #startOfCharacterBefore(at: number): number {
    const from = Math.max(0, at - CHARACTER_BYTES)
    const index = this.subarray(from, at).findLastIndex((byte) => !isContinuation(byte))
    return from + Math.max(0, index)
  }

  /** Returns the bytes `[from, to)`, and the rest of a character that goes on after them. */
  #charactersOf(from: number, to: number): Buffer {
    const bytes = this.subarray(from, to + CHARACTER_BYTES - 1)
    let end = to - from
    while (isContinuation(bytes[end])) end += 1
    return bytes.subarray(0, end)
  }

  /** Returns true if the whole string is valid UTF-8. It stops at the first part that is not. */
  #scan(): boolean {
    while (this.#validBytes < this.length) {
      // The parts double, because a missing page makes the command start over.
      const end = Math.min(this.length, this.#validBytes + Math.max(SCANNED_BYTES, this.#validBytes))
      chargeBytes(this.#context, end - this.#validBytes)
      this.#pages.load([[this.#textAt + this.#validBytes, this.#textAt + end]])
      const part = this.#charactersOf(this.#validBytes, end)
      if (!isUtf8(part)) return false
      this.#validBytes += part.length
    }
    return true
  }
}
