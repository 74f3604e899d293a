// Reads and writes JSON lines in the format of `quorate scan -o jsonl` (docs/operations/files.md, "JSON lines").
//
// An export uses the codec `raw` for values that JSON would change, such as a BigInt, a `Date` or a `Map`, and for a value that would
// exceed the limits of a line.
//
// The output of `quorate scan -o jsonl` imports too, but it names no codec, shows BigInts, `NaN` and infinities as strings, loses the
// types of dates, maps and sets, and shows an object whose only member is `base64` as it shows bytes. Use `export` when you can.
import { isUtf8 } from 'node:buffer'
import { toJson } from '@quorate/inspection'
import { limits } from '@quorate/protocol'
import { messageOf } from '@quorate/runtime'
import { HintedError } from '../exit-code.ts'
import {
  AmbiguousEntryError,
  type Format,
  type Line,
  LINE_CHARACTERS_MAX,
  quoted,
  readLine,
  InvalidEntryError,
  JSON_VALUE_CHARACTERS_MAX,
} from './entry.ts'
import { parseExpiry } from './expiry.ts'
import { codecOf, evictOf, fieldOf, type RawFields, EXPIRY_FIELDS, resemblesExpiryField } from './fields.ts'
import { hasMoreElementsThan, isInteger, roundedNumbersIn } from './json-tokens.ts'
import { ConsulExportDetector, refuseLease, translateRecord } from './kv-exports.ts'
import { TextLineSplitter } from './line-splitter.ts'
import { refuseDumpedCollection, refuseOtherDatabase } from './redis-dumps.ts'
import { type FileCodec, formatLossless, type ValueSerializer, encodeStored } from './stored-value.ts'
import type { TimeZone } from './time-zone.ts'
import { declaredBytesOf, decodeBase64 } from './value-encoding.ts'

const notation: ValueSerializer<string> = {
  write: toJson,
  read: (json, codec) => {
    // An import would refuse such a line, so the export writes the stored bytes instead.
    if (json.length > JSON_VALUE_CHARACTERS_MAX || hasMoreElementsThan(json, limits.valueBytes))
      return undefined
    const parsed: unknown = JSON.parse(json)
    return isLock(parsed) || isCollectionSummary(parsed) ? undefined : reviveValue(parsed, codec, json)
  },
}

export const jsonLines: Format = {
  head: '',
  lineOf: ({ key, stored, version, expiresAt, evict }) => {
    const { written, codec } = formatLossless(stored, notation) ?? {
      written: notation.write(plain(stored)),
      codec: 'raw',
    }
    const name = notation.write(isUtf8(key) ? Buffer.from(key).toString() : plain(key))
    const deadline = expiresAt === undefined ? '' : `,"expiresAt":${expiresAt}`
    const pinned = evict === false ? ',"evict":false' : ''
    const named = codec === 'msgpack' ? '' : `,"codec":"${codec}"`
    return `{"key":${name},"value":${written},"version":${version}${deadline}${pinned}${named}}\n`
  },
}

/** Converts a `Buffer` to a plain `Uint8Array`, because JSON serialization would first expand a `Buffer` into an array of numbers. */
const plain = (bytes: Uint8Array | number): Uint8Array | number =>
  typeof bytes === 'number' ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)

export interface JsonReadOptions {
  /** The default codec for lines that do not specify one. */
  readonly codec: FileCodec
  /** If true, no line counts as a dump of Redis. */
  readonly ignoreType?: boolean | undefined
  /** The time to live that every entry gets, if any. */
  readonly ttl?: number | undefined
  /** The time zone for timestamps without an offset. */
  readonly timeZone?: TimeZone | undefined
  /** Reports a warning to the user, for example about an ignored field. */
  readonly note: (text: string) => void
}

/**
 * Yields the lines of each text chunk.
 * @throws HintedError if the file is truncated or a line is too long.
 */
export async function* readJsonLines(
  chunks: AsyncIterable<string>,
  options: JsonReadOptions,
): AsyncGenerator<Line[]> {
  const splitter = new TextLineSplitter()
  let count = 0
  const consul = new ConsulExportDetector()
  const read = (text: string): Line[] => {
    count += 1
    // `trim` also removes the byte-order mark of a file that was appended to another one.
    const json = text.trim()
    return json === '' ? [] : [parseLine(json, count, options, consul)]
  }
  for await (const text of chunks) {
    yield splitter.push(text).flatMap(read)
    if (splitter.rest.length > LINE_CHARACTERS_MAX)
      throw new HintedError(`line ${count + 1} exceeds the limit of ${LINE_CHARACTERS_MAX} characters`)
  }
  const rest = splitter.rest.trim()
  if (rest.startsWith('{') && isTruncated(rest))
    throw new HintedError(
      `the file is cut off in line ${count + 1}`,
      'export or copy it again; to import only the preceding lines, delete this line',
    )
  yield read(rest)
  consul.end()
}

/**
 * Enough for any value of 1 MiB, because each element takes at least one stored byte. The limit is checked before `JSON.parse`, which would
 * need gigabytes for millions of elements.
 */
const ELEMENTS_MAX = limits.valueBytes + 1_000

function isTruncated(json: string): boolean {
  if (hasMoreElementsThan(json, ELEMENTS_MAX)) return !json.endsWith('}')
  try {
    JSON.parse(json)
    return false
  } catch {
    return true
  }
}

function parseLine(json: string, line: number, options: JsonReadOptions, consul: ConsulExportDetector): Line {
  const given: RawFields = {}
  let members: Record<string, unknown> = {}
  let fault: string | null = null
  return readLine(
    line,
    () => {
      members = parseObject(json)
      // This refusal comes before the key is read, or the line would supersede the key of the same name in database 0.
      if (!options.ignoreType) refuseOtherDatabase(members)
      const translated = translateRecord(members)
      consul.add(translated)
      fault = collectFields(translated, given, options)
      // Accept integer keys, because databases export numeric IDs as JSON numbers.
      if (Number.isSafeInteger(given.key)) return String(given.key)
      const key = typeof given.key === 'string' ? given.key : parseBase64(given.key)
      if (key === null)
        throw new InvalidEntryError(
          'the line needs a "key": a string, an integer of up to 15 digits, or {"base64":"..."}',
        )
      return key
    },
    () => {
      if (!options.ignoreType) refuseDumpedCollection(members)
      if (options.ttl === undefined) refuseLease(members)
      if (fault !== null) throw new InvalidEntryError(fault)
      if (given.value === undefined) throw new InvalidEntryError('the line has no "value"')
      const codec = codecOf(given, options.codec)
      if (isLock(given.value)) return 'lock'
      if (isCollectionSummary(given.value))
        throw new InvalidEntryError('the line only describes a Redis collection; use backup and restore')
      const value = declaredBytesOf(given, options.note) ?? reviveValue(given.value, codec, json)
      return {
        stored: encodeStored(value, codec),
        version: typeof given.version === 'number' ? given.version : undefined,
        ...parseExpiry(given, options.timeZone),
        ...evictOf(given, options.note),
      }
    },
  )
}

function parseObject(json: string): Record<string, unknown> {
  if (hasMoreElementsThan(json, ELEMENTS_MAX))
    throw new InvalidEntryError(
      `the line has more elements than fit in a value of ${limits.valueBytes} bytes; write a larger value as base64`,
    )
  let parsed: unknown
  try {
    parsed = JSON.parse(json)
  } catch (error) {
    throw new InvalidEntryError(`expected one complete JSON object per line: ${messageOf(error)}`)
  }
  if (!isRecord(parsed)) throw new InvalidEntryError('not an object with "key" and "value"')
  if (Object.keys(parsed).length > MEMBERS_MAX)
    throw new InvalidEntryError(`the line has more than ${MEMBERS_MAX} fields`)
  return parsed
}

/** Limits the fields per line. An entry needs only a few, but a line could have a million, and each unknown field triggers a warning. */
const MEMBERS_MAX = 16_384

/** Copies the known fields into `given`. Returns why the line is invalid, or null if its fields are acceptable. */
function collectFields(members: object, given: RawFields, { note }: JsonReadOptions): string | null {
  let fault: string | null = null
  for (const [name, member] of Object.entries(members)) {
    const field = fieldOf(name)
    if (field === undefined && resemblesExpiryField(name))
      fault = `${quoted(name)} is not a known field: use ${EXPIRY_FIELDS}`
    else if (field === undefined || field === 'type') note(`the field ${quoted(name)} is ignored`)
    else if (field in given) fault = `the line has "${field}" twice`
    else given[field] = member
  }
  return fault
}

const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** Returns whether the value has the form in which `scan` prints a lock. */
const isLock = (value: unknown): boolean =>
  isRecord(value) && 'quorateLock' in value && Object.keys(value).join() === 'quorateLock,ttl,holder'

/** Returns whether the value has the form in which `scan` prints a Redis collection. */
const isCollectionSummary = (value: unknown): boolean =>
  isRecord(value) && 'quorateCollection' in value && Object.keys(value).join() === 'quorateCollection,length'

/**
 * Decodes `{"base64":"..."}` to bytes, or returns null for any other value.
 * @throws InvalidEntryError
 */
function parseBase64(value: unknown): Uint8Array | null {
  if (!isRecord(value) || typeof value['base64'] !== 'string' || Object.keys(value).length > 1) return null
  const bytes = decodeBase64(value['base64'])
  if (bytes === null) throw new InvalidEntryError(`${quoted(value['base64'])} is not base64 with padding`)
  return bytes
}

/** The codecs reject values that are nested more deeply. */
const DEPTH_MAX = 100

/**
 * Converts the base64 objects in a parsed value to bytes, unless the codec is `json`, which has no binary type.
 *
 * The `json` parameter is the source text.
 * @throws InvalidEntryError
 */
function reviveValue(parsed: unknown, codec: FileCodec, json: string): unknown {
  let hasNumber = false
  const revive = (part: unknown, depth: number): unknown => {
    hasNumber ||= typeof part === 'number'
    if (typeof part !== 'object' || part === null || depth > DEPTH_MAX) return part
    const bytes = codec === 'json' ? null : parseBase64(part)
    if (bytes !== null) return bytes
    const container = part as Record<string, unknown>
    for (const name of Array.isArray(part) ? part.keys() : Object.keys(container))
      container[name] = revive(container[name], depth + 1)
    return part
  }
  const value = revive(parsed, 0)
  if (hasNumber) refuseRoundedNumbers(value, json)
  return value
}

/** `JSON.parse` silently rounds the 64-bit IDs and the exact decimals that databases and programs in other languages write. */
function refuseRoundedNumbers(value: unknown, json: string): void {
  let numbers: ReadonlySet<number> | undefined
  for (const token of roundedNumbersIn(json)) {
    // The token may belong to another member of the line, such as a deadline with nanoseconds.
    numbers ??= new Set(numbersIn(value, 0))
    if (!numbers.has(Number(token))) continue
    if (isInteger(token) || !Number.isFinite(Number(token)))
      throw new InvalidEntryError(`the number ${quoted(token)} would lose digits: write it as a string`)
    throw new AmbiguousEntryError(
      `the number ${quoted(token)} would be rounded to ${Number(token)}`,
      'write such numbers as strings to keep their digits, or round them to 15 digits',
    )
  }
}

function* numbersIn(part: unknown, depth: number): Generator<number> {
  if (typeof part === 'number') yield part
  else if (typeof part === 'object' && part !== null && !(part instanceof Uint8Array) && depth <= DEPTH_MAX)
    for (const member of Object.values(part)) yield* numbersIn(member, depth + 1)
}
