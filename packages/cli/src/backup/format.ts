// The file of a backup: what its records say. docs/operations/backup.md, "The file" specifies it, and every later version has to read it.
import type { CopiedEntry } from '@quorate/protocol'
import { HintedError } from '../exit-code.ts'

/** The beginning of every file, which people can read, too. */
export const MAGIC_LINE: Buffer = Buffer.from('quorate backup\n')
/** A reader refuses files with a higher number. New fields and records that may be skipped need no new one. */
export const FORMAT_VERSION = 1
/** `type u8 | length u32`. */
export const RECORD_HEAD_BYTES = 5
export const CHECKSUM_BYTES = 4
/** 16 MiB: the longest payload. So a damaged length asks for no memory that is not there. */
export const PAYLOAD_BYTES_MAX = 16_777_216

export const recordTypes = { header: 1, part: 2, entries: 3, partEnd: 4, abandoned: 5, end: 6 } as const
/** A reader skips records of these types, from 128 on, if it does not know them. */
export const OPTIONAL_RECORD_TYPE_MIN = 128

/** What an entry counts besides key and value, as in the memory limit of a cluster. */
export const ENTRY_OVERHEAD_BYTES = 64

export interface BackupHeader {
  readonly format: number
  readonly cluster: string
  /** ISO 8601. */
  readonly createdAt: string
  /** Version of the program that wrote the file. */
  readonly quorate: string
  /** Only these keys are in the file; missing if all are. */
  readonly prefixes?: readonly string[]
  readonly except?: readonly string[]
}

/** A shard as it was at one moment. */
export interface BackupPart {
  readonly shard: number
  readonly index: number
  /** The log clock of that moment, ms. */
  readonly clock: number
  readonly lastVersion: number
  /** A bit for each slot. */
  readonly slots: Uint8Array
}

export interface BackupTotals {
  readonly entries: number
  /** Size of the entries: key, value and 64 bytes each. */
  readonly bytes: number
}

export type BackupItem =
  | { readonly type: 'header'; readonly header: BackupHeader }
  | { readonly type: 'part'; readonly part: BackupPart }
  | { readonly type: 'entries'; readonly entries: readonly CopiedEntry[] }
  | { readonly type: 'partEnd'; readonly totals: BackupTotals }
  /** The part that had begun counts for nothing: its leader was lost. Its slots come again. */
  | { readonly type: 'abandoned' }
  | { readonly type: 'end'; readonly totals: BackupTotals }

/** The file is no whole backup. */
export class BackupFileError extends HintedError {
  override readonly name = 'BackupFileError'
}

export const sizeOf = ({ key, value }: CopiedEntry): number =>
  key.length + value.length + ENTRY_OVERHEAD_BYTES

export const addToTotals = (totals: BackupTotals, entries: readonly CopiedEntry[]): BackupTotals => ({
  entries: totals.entries + entries.length,
  bytes: entries.reduce((bytes, entry) => bytes + sizeOf(entry), totals.bytes),
})

export const EMPTY_TOTALS: BackupTotals = { entries: 0, bytes: 0 }
