// What a line of a file says, in either format (docs/operations/files.md).
import { assertKey, encodeKey, limits, QuorateError } from '@quorate/protocol'

/** A value as the cluster keeps it, and as a client with the codec `raw` sees it: an integer, or the bytes that a codec made. */
export type StoredValue = number | Uint8Array

export interface FileEntry {
  readonly key: Uint8Array
  readonly stored: StoredValue
  /** The version in the cluster that was exported. An import needs it only for Keyv's generations. */
  readonly version?: number | undefined
  /** Ms of the log clock, which follows the nodes' wall clocks. It outranks `ttl`. */
  readonly expiresAt?: number | undefined
  /** Ms from the write on. */
  readonly ttl?: number | undefined
  /** False if the cluster must never evict the entry. */
  readonly evict?: false | undefined
}

export interface ExportedEntry extends FileEntry {
  readonly version: number
}

/** `line` counts from 1, as an editor does. A row of CSV with line breaks has the number of its first line. */
export type Line = { readonly line: number } & (
  | ({ readonly type: 'entry' } & FileEntry)
  | { readonly type: 'lock'; readonly key: Uint8Array }
  /** `key` is null if not even the key could be read. */
  | { readonly type: 'invalid'; readonly key: Uint8Array | null; readonly reason: string }
)

/** Makes the text of a file. */
export interface Format {
  readonly head: string
  /** Returns the entry's line. Its first character alone is no valid line. @throws UnfitError */
  lineOf(entry: ExportedEntry): string
}

/** One line is no entry, or one entry fits in no line. The rest of the file is not affected. */
export class InvalidEntryError extends Error {}

/** No entry needs a longer line: escapes and base64 make at most seven characters of a stored byte. */
export const LINE_CHARACTERS_MAX: number = 16 * limits.valueBytes

/** A reason may name the path within a value, which can be as long as its line. */
const REASON_MAX = 400

/** Reads the key first, so that a refused line still outranks the earlier lines of its key. */
export function readLine(
  line: number,
  readKey: () => string | Uint8Array,
  readRest: () => Omit<FileEntry, 'key'> | 'lock',
): Line {
  let key: Uint8Array | null = null
  try {
    const given = readKey()
    key = typeof given === 'string' ? encodeKey(given) : given
    assertKey(key)
    const rest = readRest()
    return rest === 'lock' ? { type: 'lock', line, key } : { type: 'entry', line, key, ...rest }
  } catch (error) {
    if (!(error instanceof InvalidEntryError || error instanceof QuorateError)) throw error
    return { type: 'invalid', line, key, reason: shortened(error.message, REASON_MAX) }
  }
}

const QUOTED_MAX = 40

/** Quotes the beginning of a text for a message. */
export const quoted = (text: string): string => JSON.stringify(shortened(text, QUOTED_MAX))

const shortened = (text: string, max: number): string => (text.length > max ? `${text.slice(0, max)}…` : text)
