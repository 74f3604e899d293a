// Opens a string for SETBIT, BITFIELD, SETRANGE or APPEND, in the way that suits its size
// (docs/internals/collections.md, "Changes of long strings").
//
// A command copies the whole string if it has at most 1 KiB, needs decoding, or outgrows its row. In a longer row, a command copies only
// the chunks that it touches, and a program copies the row once. A string with pages is changed in the same way in each page, and its
// head is written too.
//
// The leader compares each written row with the stored one, and logs the ranges that differ.
import { limits, offHeap } from '@quorate/protocol'
import { EMPTY_BUFFER } from '../arguments.ts'
import type { CommandContext } from '../command.ts'
import { type DraftEntry, draftEntry } from '../draft.ts'
import { CommandError, valueTooLarge } from '../errors.ts'
import { storedValueOf } from '../values.ts'
import { longTextOf, stringOf, type StringRanges } from './access.ts'
import type { ChunkedBytes } from '../formats/chunked-bytes.ts'
import { EditedValue, headerLengthOf } from '../formats/edited-value.ts'
import { isEditable, LargeStringEditor } from './large-string-editor.ts'
import { largeHeadOf, writeValue } from './large-value.ts'
import { isUnderLockPrefix } from '../lock-prefixes.ts'
import type { ByteRange } from './value-pages.ts'

/** Each replica copies and hashes a changed page, so a string that is changed in places gets short ones (16 KiB). */
const EDITED_PAGE_BYTES = 16_384
const WRITE_WORK = 2
const WRITTEN_BYTES_PER_WORK = 1_024

export interface StringEditor extends StringRanges {
  /** The bytes must end within the string. A later write may change what `subarray` has returned. */
  write(at: number, bytes: Buffer): void
  /** Writes the string to the draft, with the deadline and the pin that it had. Call this once, at the end. */
  save(): void
}

/** `ranges` are the parts that the command will use. The string is padded with zeros to `end`, if it is shorter. */
export interface EditPlan {
  readonly ranges: readonly ByteRange[]
  readonly end: number
}

export const planOfWrite = (at: number, length: number): EditPlan => ({
  ranges: [[at, at + length]],
  end: at + length,
})

/** `planOf` gets the length of the string. A missing key is an empty string. */
export function editString(
  context: CommandContext,
  key: Buffer,
  planOf: (length: number) => EditPlan,
): StringEditor {
  const entry = context.draft.get(key)
  const editor = entry === null ? null : partialEditor(context, key, entry, planOf)
  if (editor !== null) return editor
  const before = entry === null ? EMPTY_BUFFER : stringOf(context, key, entry.value)
  const text = offHeap(Buffer.alloc(lengthAfter(before.length, planOf(before.length))))
  before.copy(text)
  return new WholeEditor(context, key, entry, text)
}

function lengthAfter(before: number, { end }: EditPlan): number {
  const length = Math.max(before, end)
  if (length > limits.largeValueBytes) throw new CommandError(valueTooLarge)
  return length
}

/** Returns null if the string is short, or if its rows change their form or their pin. Neither lasts for long in a loop over a long string. */
function partialEditor(
  context: CommandContext,
  key: Buffer,
  entry: DraftEntry,
  planOf: (length: number) => EditPlan,
): StringEditor | null {
  if (!entry.pinned && (isUnderLockPrefix(key, context.settings) || context.draft.isInPinnedDatabase(key)))
    return null
  const head = largeHeadOf(entry.value)
  if (head !== null) {
    const before = head.length - head.textAt
    const plan = planOf(before)
    const length = Math.max(before, plan.end)
    if (!isEditable(head, length)) return null
    return new LargeStringEditor(context, key, { entry, head }, lengthAfter(before, plan), plan.ranges)
  }
  const text = longTextOf(context, entry.value)
  if (text === null) return null
  const length = lengthAfter(text.length, planOf(text.length))
  if (headerLengthOf(length) + length > (context.host.rowBytes ?? limits.valueBytes)) return null
  return new RowEditor(context, key, entry, text.grownTo(length))
}

/** Changes a copy of the whole string. */
class WholeEditor implements StringEditor {
  readonly length: number
  readonly #context: CommandContext
  readonly #key: Buffer
  readonly #entry: DraftEntry | null
  readonly #text: Buffer

  constructor(context: CommandContext, key: Buffer, entry: DraftEntry | null, text: Buffer) {
    this.length = text.length
    this.#context = context
    this.#key = key
    this.#entry = entry
    this.#text = text
  }

  subarray(from: number, to: number): Buffer {
    return this.#text.subarray(from, to)
  }

  write(at: number, bytes: Buffer): void {
    this.#text.set(bytes, at)
  }

  save(): void {
    const { expiresAt = 0, pinned = false, isNewLock } = this.#entry ?? {}
    const entry = draftEntry(storedValueOf(this.#text), expiresAt, pinned, isNewLock)
    writeValue(this.#context, this.#key, entry, EDITED_PAGE_BYTES)
  }
}

/** Changes a long string that stays in one row. */
class RowEditor implements StringEditor {
  readonly length: number
  readonly #context: CommandContext
  readonly #key: Buffer
  readonly #entry: DraftEntry
  #text: ChunkedBytes

  constructor(context: CommandContext, key: Buffer, entry: DraftEntry, text: ChunkedBytes) {
    this.length = text.length
    this.#context = context
    this.#key = key
    this.#entry = entry
    this.#text = text
  }

  subarray(from: number, to: number): Buffer {
    return this.#text.subarray(from, to)
  }

  write(at: number, bytes: Buffer): void {
    this.#context.budget.charge(WRITE_WORK + bytes.length / WRITTEN_BYTES_PER_WORK)
    this.#text = this.#text.with(at, bytes)
  }

  save(): void {
    const { expiresAt, pinned, isNewLock } = this.#entry
    const value = new EditedValue('string', this.#text)
    this.#context.draft.put(this.#key, draftEntry(value, expiresAt, pinned, isNewLock))
  }
}
