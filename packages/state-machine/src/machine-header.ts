// The header that a checkpoint stores alongside a shard's rows. It repeats the totals of the rows, so that a missing row is detected.
import { NOEVICTION_LEVEL } from '@quorate/protocol'
import { BadStateError } from './rows/bad-state-error.ts'
import type { HashValue } from './hash.ts'
import { rowReader } from './rows/row-reader.ts'
import { rowWriter } from './rows/row-writer.ts'

export interface MachineHeader {
  readonly group: number
  /** The log clock, in ms. */
  readonly clock: number
  readonly lastVersion: number
  readonly sessions: number
  readonly answerBytes: number
  readonly entries: number
  readonly entryBytes: number
  readonly slotHash: HashValue
  readonly sessionHash: HashValue
  /** Whether near caches may hold keys of this shard (`ShardState.isTracked`). */
  readonly isTracked: boolean
  readonly isWatched: boolean
  readonly hasHadPages: boolean
  /** `ShardState.noevictionEpoch`. It is stored last, and only unless it is 0, so that older releases read all other headers. */
  readonly noevictionEpoch: number
}

/**
 * All header formats have the same fields, and differ only in which of the shard's flags are set:
 * - 1: neither flag (readable by every release)
 * - 2: `isTracked`
 * - 4: `isWatched`
 * - 7: both
 * - 8, 11, 13, 14: the same, and `hasHadPages`
 *
 * The numbers are chosen so that a single bit flip never yields another valid format.
 */
const MACHINE_FORMATS: readonly number[] = [1, 2, 4, 7, 8, 11, 13, 14]
const TRACKED = 1
const WATCHED = 2
const PAGES = 4
const MACHINE_BYTES = 69
const EPOCH_BYTES = 8

/** Returns the level that an encoded header needs, or 0 if every supported release reads it. */
export const levelOfMachineHeader = ({ length }: Uint8Array): number =>
  length > MACHINE_BYTES ? NOEVICTION_LEVEL : 0

export function encodeMachineHeader(head: MachineHeader): Uint8Array {
  const row = rowWriter(MACHINE_BYTES + (head.noevictionEpoch > 0 ? EPOCH_BYTES : 0))
  const bits =
    (head.isTracked ? TRACKED : 0) + (head.isWatched ? WATCHED : 0) + (head.hasHadPages ? PAGES : 0)
  row.u8(MACHINE_FORMATS[bits] ?? 0)
  row.u32(head.group)
  row.number(head.clock)
  row.number(head.lastVersion)
  row.number(head.sessions)
  row.number(head.answerBytes)
  row.number(head.entries)
  row.number(head.entryBytes)
  for (const hash of [head.slotHash, head.sessionHash]) {
    row.u32(hash.low)
    row.u32(hash.high)
  }
  if (head.noevictionEpoch > 0) row.number(head.noevictionEpoch)
  return row.finish()
}

export function decodeMachineHeader(bytes: Uint8Array): MachineHeader {
  const row = rowReader(bytes, 'checkpoint header')
  const format = row.u8()
  const bits = MACHINE_FORMATS.indexOf(format)
  if (bits < 0) throw new BadStateError(`checkpoint header: unknown format ${format}`)
  const head = {
    group: row.u32(),
    clock: row.number(),
    lastVersion: row.number(),
    sessions: row.number(),
    answerBytes: row.number(),
    entries: row.number(),
    entryBytes: row.number(),
    slotHash: { low: row.u32(), high: row.u32() },
    sessionHash: { low: row.u32(), high: row.u32() },
    isTracked: (bits & TRACKED) !== 0,
    isWatched: (bits & WATCHED) !== 0,
    hasHadPages: (bits & PAGES) !== 0,
    noevictionEpoch: row.remaining > 0 ? row.number(1) : 0,
  }
  row.end()
  return head
}
