// Checks a frozen view of a shard's rows for internal consistency, page by page, because LevelDB is not trusted
// (docs/internals/storage.md). A checkpoint writes the header, slot rows, sessions and entries in one atomic batch, so they must always
// agree.
import { compareBytes, slotOf } from '@quorate/protocol'
import { assert } from './assert.ts'
import { BadStateError } from './rows/bad-state-error.ts'
import { decodeDeadlineRow } from './deadlines/deadline-index.ts'
import { deadlineSortKey, deadlineRowKey } from './deadlines/deadline-name.ts'
import { decodeEntryRow, entryBytes, pinnedBytes } from './entries/entry.ts'
import { addHash, emptySum, hashOf, hashToHex } from './hash.ts'
import { keyName } from './entries/key-name.ts'
import { decodeMachineHeader, encodeMachineHeader } from './machine-header.ts'
import { isFlushRow, rowKind } from './rows/row-kind.ts'
import { decodeSessionRow, hashSession } from './sessions/session.ts'
import type { CheckpointRow } from './shard-state.ts'
import { Flushes } from './slots/flushes.ts'
import { decodeContentRow, hashContent, noContent, type SlotContent } from './slots/slot-content.ts'
import { SlotOwnership } from './slots/slot-ownership.ts'

/** Consumes all rows of one store snapshot. Its memory use grows with the number of slots, not the number of entries. */
export interface Scrub {
  /**
   * Checks the next rows, in (kind, slot, key) order. Returns a description of the first inconsistency found so far, or null. Rows after an
   * inconsistency are ignored.
   */
  rows(page: Iterable<CheckpointRow>): string | null
  /** Call after the last row. Returns a description of the first inconsistency, or null if the rows are consistent. */
  finish(): string | null
}

/**
 * Creates a scrub, a consistency check of a store snapshot's rows.
 *
 * `machine` must be the header (`Frozen.machine`) of the exact checkpoint that the snapshot contains. Its totals reveal the loss of rows
 * that no other row refers to, such as a session or a slot without entries. If `machine` is null, the rows are only compared with each
 * other.
 */
export function createScrub(group: number, machine: Uint8Array | null = null): Scrub {
  return new ShardScrub(group, machine)
}

class ShardScrub implements Scrub {
  readonly #group: number
  readonly #machine: Uint8Array | null
  /** The ownership row sorts first, so ownership is known by the time the slot rows are checked. */
  readonly #ownership: SlotOwnership = new SlotOwnership()
  readonly #flushes: Flushes = new Flushes()
  /** The totals declared by slot rows that have not been compared with their entries yet. */
  readonly #declared = new Map<number, SlotContent>()
  /** Running totals of the rows, for comparison with the checkpoint header. */
  readonly #totals = {
    sessions: 0,
    answerBytes: 0,
    entries: 0,
    entryBytes: 0,
    slotHash: emptySum(),
    sessionHash: emptySum(),
  }
  /** Hash sums of all (deadline, key) pairs, computed separately from the entries and from the deadline index. The two sums must match. */
  readonly #deadlines = { ofEntries: emptySum(), ofIndex: emptySum() }
  /** The running totals of the slot whose entries are being read. */
  #counted: SlotContent | null = null
  #previous: CheckpointRow | null = null
  #found: string | null = null
  #finished = false

  constructor(group: number, machine: Uint8Array | null) {
    this.#group = group
    this.#machine = machine
  }

  rows(page: Iterable<CheckpointRow>): string | null {
    assert(!this.#finished, `group ${this.#group}: scrub received rows after finish()`)
    return this.#check(() => {
      for (const row of page) this.#row(row)
    })
  }

  finish(): string | null {
    this.#finished = true
    return this.#check(() => {
      this.#endSlot()
      for (const declared of this.#declared.values()) compare(noContent(declared.slot), declared)
      const { ofEntries, ofIndex } = this.#deadlines
      if (hashToHex(ofEntries) !== hashToHex(ofIndex))
        throw new BadStateError('the deadline index does not match the entries')
      if (this.#machine !== null) this.#compareHead(this.#machine)
    })
  }

  #check(work: () => void): string | null {
    if (this.#found !== null) return this.#found
    try {
      work()
    } catch (error) {
      if (!(error instanceof BadStateError)) throw error
      this.#found = error.message
    }
    return this.#found
  }

  #row(row: CheckpointRow): void {
    if (this.#previous !== null && !follows(this.#previous, row))
      throw new BadStateError(`a row of kind ${row.kind} in slot ${row.slot} is out of order`)
    this.#previous = row
    switch (row.kind) {
      case rowKind.ownership:
        return this.#ownershipRow(row)
      case rowKind.slot:
        return isFlushRow(row) ? this.#flushRow(row) : this.#slotRow(row)
      case rowKind.session:
        return this.#sessionRow(row)
      case rowKind.entry:
        return this.#entryRow(row)
      case rowKind.deadline:
        return this.#deadlineRow(row)
      default:
        throw new BadStateError(`unexpected row kind ${row.kind}`)
    }
  }

  #ownershipRow({ slot, key, value }: CheckpointRow): void {
    this.#ownership.restore(slot, key, value)
    addHash(this.#totals.slotHash, this.#ownership.hash)
  }

  #slotRow({ slot, key, value }: CheckpointRow): void {
    const content = decodeContentRow(slot, key, value)
    if (this.#ownership.ownerOf(slot).state === 'none')
      throw new BadStateError(
        `slot ${slot}: found ${describeContent(content)}, but this shard does not hold the slot`,
      )
    this.#declared.set(slot, content)
    this.#totals.entries += content.count
    this.#totals.entryBytes += content.bytes
    addHash(this.#totals.slotHash, hashContent(content))
  }

  #flushRow({ slot, value }: CheckpointRow): void {
    if (!this.#declared.has(slot)) throw new BadStateError(`slot ${slot}: found a flush, but no slot row`)
    this.#flushes.restore(slot, value)
  }

  #sessionRow({ slot, key, value }: CheckpointRow): void {
    if (slot !== 0) throw new BadStateError(`session row is in slot ${slot}, expected slot 0`)
    const session = decodeSessionRow(key, value)
    this.#totals.sessions += 1
    this.#totals.answerBytes += session.answers.bytes
    addHash(this.#totals.sessionHash, hashSession(session))
  }

  #entryRow({ slot, key, value }: CheckpointRow): void {
    if (slotOf(key) !== slot)
      throw new BadStateError(`an entry of slot ${slotOf(key)} is stored in slot ${slot}`)
    if (this.#counted?.slot !== slot) this.#endSlot()
    this.#counted ??= noContent(slot)
    const entry = decodeEntryRow(key, value)
    this.#counted.count += 1
    this.#counted.bytes += entryBytes(key, entry)
    this.#counted.pinnedBytes += pinnedBytes(key, entry)
    addHash(this.#counted, entry)
    if (entry.deadline === 0) return
    const indexed = deadlineRowKey(deadlineSortKey(entry.deadline, keyName(key)))
    addHash(this.#deadlines.ofEntries, hashOf([], [indexed]))
  }

  #deadlineRow({ slot, key, value }: CheckpointRow): void {
    if (slot !== 0) throw new BadStateError(`deadline row is in slot ${slot}, expected slot 0`)
    decodeDeadlineRow(key, value)
    addHash(this.#deadlines.ofIndex, hashOf([], [key]))
  }

  /** Compares the current slot's totals with its slot row. Entries are sorted by slot, so the totals are final once another slot begins. */
  #endSlot(): void {
    const counted = this.#counted
    this.#counted = null
    if (counted === null) return
    const declared = this.#declared.get(counted.slot)
    if (declared === undefined)
      throw new BadStateError(`slot ${counted.slot}: found ${describeContent(counted)}, but no slot row`)
    compare(counted, declared)
    this.#declared.delete(counted.slot)
  }

  #compareHead(machine: Uint8Array): void {
    const slotHash = { ...this.#totals.slotHash }
    addHash(slotHash, this.#flushes.hash())
    // The header's encoding is canonical, so comparing bytes is equivalent to comparing fields.
    const rebuilt = encodeMachineHeader({
      ...decodeMachineHeader(machine),
      group: this.#group,
      ...this.#totals,
      slotHash,
    })
    if (rebuilt.some((byte, at) => byte !== machine[at]))
      throw new BadStateError('slot and session rows do not add up to the totals in the checkpoint header')
  }
}

function compare(counted: SlotContent, declared: SlotContent): void {
  const [found, expected] = [describeContent(counted), describeContent(declared)]
  if (found !== expected)
    throw new BadStateError(`slot ${declared.slot}: found ${found}, but its row says ${expected}`)
}

function describeContent(slot: SlotContent): string {
  return `${slot.count} entries of ${slot.bytes} bytes (${slot.pinnedBytes} pinned) with hash ${hashToHex(slot)}`
}

function follows(before: CheckpointRow, row: CheckpointRow): boolean {
  if (before.kind !== row.kind) return before.kind < row.kind
  if (before.slot !== row.slot) return before.slot < row.slot
  return compareBytes(before.key, row.key) < 0
}
