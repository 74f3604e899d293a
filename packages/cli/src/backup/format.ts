// The records of a backup file. The format is specified in docs/reference/backup-format.md. All future versions must be able to
// read it.
import type { CopiedEntry } from '@quorate/protocol'
import { HintedError } from '../exit-code.ts'

/** The human-readable first line of every backup file. */
export const MAGIC_LINE: Buffer = Buffer.from('quorate backup\n')
/** The format in the header. Readers reject a higher one. Adding fields or skippable records does not require a new version. */
export const FORMAT_VERSION = 1
/**
 * The format of a file with Redis collections or databases 16 to 31, which a reader of format 1 would restore wrongly. The header is written
 * before the content is known, so a `format` record announces this version before the first such entry.
 */
export const COLLECTIONS_FORMAT_VERSION = 2
/** The format of a file with keys of over 1 KiB, which a reader of format 2 would report as damaged. It is announced in the same way. */
export const LONG_KEYS_FORMAT_VERSION = 3
/** The format of a file in which an entry has a class. It is announced in the same way. */
export const CLASSES_FORMAT_VERSION = 4
/** The format of a file in which a hash's field has a deadline, which a reader of format 4 would ignore. It is the highest format. */
export const FIELD_EXPIRY_FORMAT_VERSION = 5
/** `type u8 | length u32`. */
export const RECORD_HEAD_BYTES = 5
export const CHECKSUM_BYTES = 4
/** The maximum payload size, 16 MiB. It prevents a corrupt length field from exhausting memory. */
export const PAYLOAD_BYTES_MAX = 16_777_216

export const recordTypes = {
  header: 1,
  part: 2,
  entries: 3,
  partEnd: 4,
  abandoned: 5,
  end: 6,
  format: 7,
} as const
/** Record types from 128 up are optional: a reader skips them if it does not know them. */
export const OPTIONAL_RECORD_TYPE_MIN = 128

/** The size charged per entry in addition to its key and value. The cluster's memory limit uses the same overhead. */
export const ENTRY_OVERHEAD_BYTES = 64

export interface BackupHeader {
  readonly format: number
  readonly cluster: string
  /** ISO 8601. */
  readonly createdAt: string
  /** Version of the program that wrote the file. */
  readonly quorate: string
  /** If set, the file contains only keys with these prefixes. */
  readonly prefixes?: readonly string[]
  readonly except?: readonly string[]
  /** The settings of the cluster's Redis port, unless they were the defaults. A reader must validate them. */
  readonly redis?: unknown
}

/** The header of a point-in-time copy of one shard. */
export interface BackupPart {
  readonly shard: number
  readonly index: number
  /** The shard's log clock when the copy was taken, in ms. */
  readonly clock: number
  readonly lastVersion: number
  /** A bitmap of the slots in this copy. */
  readonly slots: Uint8Array
}

export interface BackupTotals {
  readonly entries: number
  /** The total size of the entries: keys, values and 64 bytes per entry. */
  readonly bytes: number
}

export type BackupItem =
  | { readonly type: 'header'; readonly header: BackupHeader }
  | { readonly type: 'part'; readonly part: BackupPart }
  | { readonly type: 'entries'; readonly entries: readonly CopiedEntry[] }
  | { readonly type: 'partEnd'; readonly totals: BackupTotals }
  /** The shard copy in progress must be discarded, because its leader was lost. Its slots appear again later in the file. */
  | { readonly type: 'abandoned' }
  | { readonly type: 'end'; readonly totals: BackupTotals }

/** The file is not a complete, valid backup. */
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
