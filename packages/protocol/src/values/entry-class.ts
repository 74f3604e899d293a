// The class of an entry, which says whether a loader can bring it back (docs/internals/eviction.md, "Classes"), and its encoding.
import type { ByteReader } from '../bytes/byte-reader.ts'
import type { Value } from './value.ts'

/**
 * A `loaded` entry is a copy that its writer can load again. A `kept` entry, such as a session, is evicted last. An entry without a class
 * is *plain*. No log has a class below `ENTRY_CLASSES_LEVEL`.
 */
export type EntryClass = 'loaded' | 'kept'

/** The key of an internal option of `set`, `setMany`, `touch`, `update` and a transaction's `set`. The adapters may load another copy of the client. */
export const ENTRY_CLASS: unique symbol = Symbol.for('quorate.entryClass')

export interface EntryClassOption {
  readonly [ENTRY_CLASS]?: EntryClass | undefined
}

export const AS_LOADED: EntryClassOption = { [ENTRY_CLASS]: 'loaded' }
export const AS_KEPT: EntryClassOption = { [ENTRY_CLASS]: 'kept' }
/** Keeps a write from getting the class of `keptIfSmall` by default. */
export const AS_PLAIN: object = { [ENTRY_CLASS]: undefined }

/** Locks, claims, counters and records fit into this size. Most cached pages and rows do not. */
export const KEPT_BYTES_MAX = 1_024

/** Returns the class of a value whose write depends on what was stored, and which therefore is probably no copy of something else. */
export const keptIfSmall = (value: Value): EntryClass | undefined =>
  value.type === 'integer' || value.bytes.length <= KEPT_BYTES_MAX ? 'kept' : undefined

/** Like `keptIfSmall`, unless the options of the write ask for a class, or for none. */
export const classOrKept = (options: object, value: Value): EntryClass | undefined =>
  ENTRY_CLASS in options ? classOption(options) : keptIfSmall(value)

/** Returns the class that the options of a write ask for. */
export const classOption = (options: object): EntryClass | undefined =>
  (options as EntryClassOption)[ENTRY_CLASS]

/** Returns the part of the options that asks for a class, to pass it on to another write. */
export const onlyClassOf = (options: object): EntryClassOption =>
  ENTRY_CLASS in options ? { [ENTRY_CLASS]: classOption(options) } : {}

/** Returns the class of an entry whose value is changed in place. It is no longer what a loader has returned, so only `kept` lasts. */
export const classAfterEdit = (before: EntryClass | undefined): EntryClass | undefined =>
  before === 'kept' ? before : undefined

/** The codes are stored, so they must never change. A plain entry has 0. */
export const classCodeOf = (entryClass: EntryClass | undefined): number =>
  entryClass === undefined ? 0 : entryClass === 'loaded' ? 1 : 2

export const CLASS_CODE_MAX = 2

export const classOfCode = (code: number): EntryClass | undefined =>
  code === 0 ? undefined : code === 1 ? 'loaded' : 'kept'

/** What decides when an entry is evicted. */
export interface EntryRetention {
  /** Written with `evict: false`. */
  readonly pinned: boolean
  readonly entryClass: EntryClass | undefined
}

/** Returns an entry's *flags*, which rows, logs, frames and backups hold: 1 if it is pinned, plus twice the code of its class. */
export const entryFlagsOf = (pinned: boolean, entryClass: EntryClass | undefined): number =>
  (pinned ? 1 : 0) | (classCodeOf(entryClass) << 1)

/** The highest flags of a plain entry, and of any entry. */
export const PLAIN_FLAGS_MAX = 1
export const ENTRY_FLAGS_MAX: number = entryFlagsOf(true, 'kept')

export const isPinnedIn = (flags: number): boolean => (flags & 1) !== 0
export const classIn = (flags: number): EntryClass | undefined => classOfCode(flags >> 1)

/** @throws BadFrameError */
export function readEntryFlags(reader: ByteReader, hasClasses: boolean): number {
  const flags = reader.u8()
  return flags > (hasClasses ? ENTRY_FLAGS_MAX : PLAIN_FLAGS_MAX) ? reader.fail('unknown flag') : flags
}
