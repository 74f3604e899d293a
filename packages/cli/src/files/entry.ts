// The parsed content of one line of a JSON lines or CSV file (docs/operations/files.md).
import { assertKey, encodeKey, QuorateError } from '@quorate/protocol'

/** A value in the form that the cluster stores and the `raw` codec returns: an integer, or the bytes produced by a codec. */
export type StoredValue = number | Uint8Array

export interface FileEntry {
  readonly key: Uint8Array
  readonly stored: StoredValue
  /** The entry's version in the source cluster. An import needs it only for Keyv generations. */
  readonly version?: number | undefined
  /** The expiry time in ms on the log clock, which follows the nodes' wall clocks. It takes precedence over `ttl`. */
  readonly expiresAt?: number | undefined
  /** The time to live in ms, measured from the write. */
  readonly ttl?: number | undefined
  /** False if the cluster must never evict the entry. */
  readonly evict?: false | undefined
}

export interface ExportedEntry extends FileEntry {
  readonly version: number
}

/** `line` is 1-based, as in an editor. A multi-line CSV row has the number of its first line. */
export type Line = { readonly line: number } & (
  | ({ readonly type: 'entry' } & FileEntry)
  | { readonly type: 'lock'; readonly key: Uint8Array }
  /** `key` is null if not even the key could be read. `hint` is that of an `AmbiguousEntryError`. */
  | {
      readonly type: 'invalid'
      readonly key: Uint8Array | null
      readonly reason: string
      readonly hint?: string
    }
)

/** Serializes entries in one export format. */
export interface Format {
  readonly head: string
  /**
   * Returns the entry's line. An interrupted export ends after the first character of a line, so that character alone must not be a valid
   * line.
   * @throws InvalidEntryError
   */
  lineOf(entry: ExportedEntry): string
}

/** A single line is not a valid entry, or a single entry cannot be represented as a line. The rest of the file is unaffected. */
export class InvalidEntryError extends Error {
  constructor(message: string) {
    // Only the message is shown, and a stack trace would take most of the time for a file with millions of invalid lines.
    const { stackTraceLimit } = Error
    Error.stackTraceLimit = 0
    super(message)
    Error.stackTraceLimit = stackTraceLimit
  }
}

/**
 * A line shows that the import would not store what the file means. Unless `--prefix` or `--except` excludes the line, the import stops
 * before its first write, because the user must correct the whole file or the flags.
 */
export class AmbiguousEntryError extends InvalidEntryError {
  readonly hint: string
  constructor(message: string, hint: string) {
    super(message)
    this.hint = hint
  }
}

/** 32 MiB. No entry needs a longer line, because base64 expands the largest value to 22 MiB. */
export const LINE_CHARACTERS_MAX = 33_554_432
/** The longest value in an exported row of CSV. The rest of the row holds the key, with up to two characters a byte, and a few fields. */
export const CSV_VALUE_BYTES_MAX: number = LINE_CHARACTERS_MAX - 65_536
/** The same for a line of JSON, whose key takes up to six characters a byte. */
export const JSON_VALUE_CHARACTERS_MAX: number = LINE_CHARACTERS_MAX - 131_072

/** Error messages are truncated, because they may include a path within a value, which can be as long as the line. */
const REASON_MAX = 400

/** Parses the key first, so that an invalid line still supersedes earlier lines with the same key. */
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
    const reason = shortened(error.message, REASON_MAX)
    return {
      type: 'invalid',
      line,
      key,
      reason,
      ...(error instanceof AmbiguousEntryError && { hint: error.hint }),
    }
  }
}

const QUOTED_MAX = 40

/** Quotes a string for an error message, truncating it if it is long. */
export const quoted = (text: string): string => JSON.stringify(shortened(text, QUOTED_MAX))

const shortened = (text: string, max: number): string => (text.length > max ? `${text.slice(0, max)}…` : text)
