// What a draft knows of each key, and what it keeps to undo a command.
import { type EntryClass, isFlushedWith, type Value } from '@quorate/protocol'
import { type DraftEntry, sampleOf } from './draft-entry.ts'
import type { ListedAccess } from './listed-access.ts'

export interface Row {
  readonly key: Buffer
  readonly name: string
  /** The host's entry, or undefined until it is read. A plain write skips the read. */
  stored: DraftEntry | null | undefined
  /** Undefined while the program has not changed the key. Invariant: null only if `stored` is known. */
  written: DraftEntry | null | undefined
  /** The class that the written entry gets. A rollback leaves it as it is, which at worst keeps a key that needs no keeping. */
  entryClass: EntryClass | 'keptIfSmall' | undefined
  /** The number of the last program of the lane that has used the row. */
  program: number
  /** What the earlier programs of the lane have written. Undefined if they have not, and null after a deletion. */
  earlierValue: Value | null | undefined
  /** The class that the key had before that last program, if it is known. */
  earlierClass: EntryClass | undefined
  /** The last value that `INCR` or a relative gave the key. It counts only while `written` has this very object. */
  counted: Value | null
  /** False while only commands that protect nothing from eviction have read `stored`. */
  isTouched: boolean
  /** The number of the last command that has looked the key up, and whether its first lookup found it. */
  lookedUpBy: number
  wasFound: boolean
  /** The innermost open savepoint that can restore the row. */
  savedIn: Savepoint | null
}

export const newRow = (key: Buffer, name: string, program: number): Row => ({
  key,
  name,
  stored: undefined,
  written: undefined,
  entryClass: undefined,
  program,
  earlierValue: undefined,
  earlierClass: undefined,
  counted: null,
  isTouched: false,
  lookedUpBy: 0,
  wasFound: false,
  savedIn: null,
})

/** Returns true if a flush of the database with the prefix `flushed` removes this entry of the row. */
export const isFlushed = ({ key }: Row, entry: DraftEntry | null, flushed: Buffer | null): boolean =>
  flushed !== null && entry !== null && isFlushedWith(flushed, key, sampleOf(entry.value))

/** The state of a row before its first change under a savepoint. */
type SavedRow = { readonly row: Row } & Readonly<Pick<Row, 'written' | 'savedIn'>>

export interface Savepoint {
  /** Each row at most once, so a loop that rewrites a large value holds just two copies. */
  readonly rows: SavedRow[]
  readonly changed: number
  readonly messages: number
  readonly messageBytes: number
  readonly events: number
  readonly removesFirst: boolean | null
  readonly flushed: Buffer | null
}

/** What `retractAttempt` restores beside the writes. */
export interface Attempt {
  readonly hits: number
  readonly misses: number
  readonly lastAccess: ListedAccess | null
  readonly accesses: number
  readonly freeableBytes: number
  readonly foundBytes: number
  readonly writtenBytesPeak: number
  readonly listedKeys: number
  readonly newListings: string[]
  readonly newRows: Row[]
  /** The rows whose `stored` was undefined before the attempt. */
  readonly readRows: Row[]
  readonly checkedValues: Value[]
}
