// BITCOUNT, BITPOS and BITOP, which count, find and combine the bits of strings.
import type { Reply } from '@quorate/protocol'
import { EMPTY_BUFFER, integerOf, keywordOf, offsetOf, syntaxError } from '../arguments.ts'
import { type CommandContext, type KeyCommands, keyOf } from '../command.ts'
import { CommandError, TooLarge } from '../errors.ts'
import { deleteKey } from '../key-removal.ts'
import { limitError } from '../limit-errors.ts'
import { findString, readString, type StringRanges, writeString } from './access.ts'
import { bitAt } from './bits.ts'

/** 256 MiB: the limit on the total size of a BITOP's sources, which may list the same key many times. */
const SOURCE_BYTES_MAX = 268_435_456
const SCANNED_BITS_PER_WORK = 4_096
/** BITPOS looks at this many bits (16 KiB) before it reads the rest of its range, which may be large. */
const FIRST_SEARCHED_BITS = 131_072
const COMBINED_BYTES_PER_WORK = 2_048
/** The number of set bits in each byte value. */
const POPCOUNT = Uint8Array.from({ length: 256 }, (_, byte) => byte.toString(2).replaceAll('0', '').length)

/** An inclusive range of bit offsets. It is empty if `last` is less than `first`. */
interface BitRange {
  readonly first: number
  readonly last: number
}

/** Inclusive indexes, which count from the end of the string if they are negative. */
interface IndexRange {
  readonly start: number
  readonly end: number
  /** The bits that an index stands for. */
  readonly width: 1 | 8
}

/** Parses `[start [end [BYTE | BIT]]]`. */
function parseRange([start, end, unit, extra]: readonly Buffer[]): IndexRange {
  if (extra !== undefined) return syntaxError()
  const indexes = {
    start: start === undefined ? 0 : offsetOf(start),
    end: end === undefined ? -1 : offsetOf(end),
  }
  const word = unit === undefined ? 'BYTE' : keywordOf(unit)
  return word === 'BYTE' || word === 'BIT' ? { ...indexes, width: word === 'BIT' ? 1 : 8 } : syntaxError()
}

function bitRangeIn(text: StringRanges, { start, end, width }: IndexRange): BitRange {
  const length = (8 * text.length) / width
  const resolveIndex = (at: number): number => Math.max(0, at < 0 ? length + at : at)
  const to = Math.min(resolveIndex(end), length - 1)
  return { first: resolveIndex(start) * width, last: (to + 1) * width - 1 }
}

/** Reads the bytes that hold a range, and returns them with the range's offsets in them. */
function readBits(
  context: CommandContext,
  whole: StringRanges,
  { first, last }: BitRange,
): BitRange & { text: Buffer } {
  if (last < first) return { text: EMPTY_BUFFER, first: 0, last: -1 }
  context.budget.charge((last - first) / SCANNED_BITS_PER_WORK)
  if (Buffer.isBuffer(whole)) return { text: whole, first, last }
  return { text: whole.subarray(first >> 3, (last >> 3) + 1), first: first & 7, last: last - (first & ~7) }
}

function countOf(context: CommandContext, whole: StringRanges, range: BitRange): number {
  const { text, first, last } = readBits(context, whole, range)
  let count = 0
  for (let at = first; at <= last;) {
    if ((at & 7) === 0 && at + 7 <= last) {
      count += POPCOUNT[text[at >> 3] ?? 0] ?? 0
      at += 8
    } else {
      count += bitAt(text, at)
      at += 1
    }
  }
  return count
}

/** Returns the offset of the first bit in the range that equals `wanted`, or -1 if there is none. */
function findBit(context: CommandContext, whole: StringRanges, wanted: number, range: BitRange): number {
  const { text, first, last } = readBits(context, whole, range)
  const other = wanted === 1 ? 0 : 0xff
  for (let at = first; at <= last;) {
    if ((at & 7) === 0 && at + 7 <= last && text[at >> 3] === other) at += 8
    else if (bitAt(text, at) === wanted) return range.first + at - first
    else at += 1
  }
  return -1
}

function bitcount([key = EMPTY_BUFFER, ...range]: readonly Buffer[], context: CommandContext): Reply {
  const indexes = range.length === 1 ? syntaxError() : parseRange(range)
  const text = findString(context, keyOf(context, key))
  if (text === null) return 0
  // Redis returns 0 if both indexes are negative and start > end, even if both would be clamped to the start of the string.
  return indexes.end < indexes.start && indexes.start < 0
    ? 0
    : countOf(context, text, bitRangeIn(text, indexes))
}

function bitpos([key = EMPTY_BUFFER, bit, ...range]: readonly Buffer[], context: CommandContext): Reply {
  const wanted = integerOf(bit)
  if (wanted !== 0 && wanted !== 1) throw new CommandError('ERR The bit argument must be 1 or 0.')
  const indexes = parseRange(range)
  const text = findString(context, keyOf(context, key))
  // Strings are treated as padded with infinite zeros, so a missing key is all zeros.
  if (text === null) return wanted === 0 ? 0 : -1
  const bits = bitRangeIn(text, indexes)
  const rest = { first: bits.first + FIRST_SEARCHED_BITS, last: bits.last }
  const early = findBit(context, text, wanted, {
    first: bits.first,
    last: Math.min(bits.last, rest.first - 1),
  })
  const found = early === -1 ? findBit(context, text, wanted, rest) : early
  const isOpen = wanted === 0 && range.length < 2 && bits.first <= bits.last
  return found === -1 && isOpen ? 8 * text.length : found
}

const operations = new Set(['AND', 'OR', 'XOR', 'NOT'])

function bitop(
  [name = EMPTY_BUFFER, target = EMPTY_BUFFER, ...sources]: readonly Buffer[],
  context: CommandContext,
): Reply {
  const word = keywordOf(name)
  if (!operations.has(word)) return syntaxError()
  if (word === 'NOT' && sources.length !== 1)
    throw new CommandError('ERR BITOP NOT must be called with a single source key.')
  const strings = sourcesOf(context, sources)
  const length = strings.reduce((longest, text) => Math.max(longest, text.length), 0)
  const key = keyOf(context, target)
  if (length === 0) deleteKey(context.draft, key)
  else writeString(context, key, combined(strings, length, word))
  return length
}

function sourcesOf(context: CommandContext, names: readonly Buffer[]): Buffer[] {
  let bytes = 0
  return names.map((name) => {
    const text = readString(context, keyOf(context, name)) ?? EMPTY_BUFFER
    bytes += text.length
    if (bytes > SOURCE_BYTES_MAX)
      throw new CommandError(`ERR the source values exceed ${SOURCE_BYTES_MAX} bytes in total`)
    context.budget.charge(text.length / COMBINED_BYTES_PER_WORK)
    // The objects of native clients are slow to decode, and the command cannot yield.
    if (context.budget.isExhausted)
      throw new TooLarge(limitError('command_work', 'ERR the source values take too long to read'))
    return text
  })
}

/**
 * Combines the strings as if the shorter ones were zero-padded. The padding is not processed for each string, so combining many short
 * strings with one long string stays fast.
 */
function combined(strings: readonly Buffer[], length: number, word: string): Buffer {
  // A command cannot yield, so it works on 32 bits at a time, which need an aligned copy of each source.
  const result = new Int32Array(Math.ceil(length / 4))
  const source = new Int32Array(result.length)
  const [resultBytes, sourceBytes] = [Buffer.from(result.buffer, 0, length), Buffer.from(source.buffer)]
  // NOT is XOR with ones.
  if (word === 'AND' || word === 'NOT')
    resultBytes.fill(
      0xff,
      0,
      strings.reduce((shortest, text) => Math.min(shortest, text.length), length),
    )
  for (const text of strings) {
    const count = Math.ceil(text.length / 4)
    if (count === 0) continue
    source[count - 1] = 0
    sourceBytes.set(text)
    if (word === 'AND')
      for (let at = 0; at < count; at += 1) result[at] = (result[at] ?? 0) & (source[at] ?? 0)
    else if (word === 'OR')
      for (let at = 0; at < count; at += 1) result[at] = (result[at] ?? 0) | (source[at] ?? 0)
    else for (let at = 0; at < count; at += 1) result[at] = (result[at] ?? 0) ^ (source[at] ?? 0)
  }
  return resultBytes
}

export const bitCountCommands: KeyCommands = {
  bitcount: { isReadOnly: true, keyAt: 0, arguments: [1, Infinity], run: bitcount },
  bitpos: { isReadOnly: true, keyAt: 0, arguments: [2, Infinity], run: bitpos },
  bitop: { keys: 'all but the first', arguments: [3, Infinity], run: bitop },
}
