// BITCOUNT, BITPOS and BITOP, which count, find and combine the bits of strings.
import { type Commands, type Context, keyOf } from '../context.ts'
import type { Reply } from '../protocol/reply.ts'
import { checkSlots } from '../cluster/slots.ts'
import { atomically } from '../multi/atomically.ts'
import { toRedisString, valueOf } from '../keyspace/values.ts'
import { bitAt } from './bits.ts'
import { integerOf, CommandError, syntaxError, keywordOf } from './arguments.ts'

const EMPTY_BUFFER = Buffer.alloc(0)
/** 256 MiB: the limit on the total size of a BITOP's sources, which may list the same key many times. */
const SOURCE_BYTES_MAX = 268_435_456
/** The number of set bits in each byte value. */
const POPCOUNT = Uint8Array.from({ length: 256 }, (_, byte) => byte.toString(2).replaceAll('0', '').length)

/** An inclusive range of bit offsets. It is empty if `last` is less than `first`. */
interface BitRange {
  readonly first: number
  readonly last: number
}

async function getString(context: Context, name: Buffer): Promise<Buffer | null> {
  const value = await context.cache.get(keyOf(context, name))
  return value === undefined ? null : toRedisString(value)
}

/** Parses `start end [BYTE | BIT]`. Negative indexes are relative to the end of the string. */
function parseBitRange(text: Buffer, [start, end, unit]: readonly Buffer[]): BitRange {
  const [first, last] = [start, end].map((given) => (given === undefined ? null : integerOf(given)))
  const word = unit === undefined ? 'BYTE' : keywordOf(unit)
  if (word !== 'BYTE' && word !== 'BIT') return syntaxError()
  const width = word === 'BIT' ? 1 : 8
  const length = (8 * text.length) / width
  const resolveIndex = (at: number): number => Math.max(0, at < 0 ? length + at : at)
  const to = Math.min(last === null || last === undefined ? length - 1 : resolveIndex(last), length - 1)
  return { first: resolveIndex(first ?? 0) * width, last: (to + 1) * width - 1 }
}

function countOf(text: Buffer, { first, last }: BitRange): number {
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
function findBit(text: Buffer, wanted: number, { first, last }: BitRange): number {
  const other = wanted === 1 ? 0 : 0xff
  for (let at = first; at <= last;) {
    if ((at & 7) === 0 && at + 7 <= last && text[at >> 3] === other) at += 8
    else if (bitAt(text, at) === wanted) return at
    else at += 1
  }
  return -1
}

async function bitcount([key = EMPTY_BUFFER, ...range]: readonly Buffer[], context: Context): Promise<Reply> {
  const text = await getString(context, key)
  if (text === null) return 0
  if (range.length === 1) return syntaxError()
  const bits = parseBitRange(text, range)
  // Redis returns 0 if both indexes are negative and start > end, even if both would be clamped to the start of the string.
  const [start = 0, end = 0] = range.slice(0, 2).map(integerOf)
  return start < 0 && end < 0 && start > end ? 0 : countOf(text, bits)
}

async function bitpos(
  [key = EMPTY_BUFFER, bit, ...range]: readonly Buffer[],
  context: Context,
): Promise<Reply> {
  const wanted = integerOf(bit)
  if (wanted !== 0 && wanted !== 1) throw new CommandError('ERR The bit argument must be 1 or 0.')
  const text = await getString(context, key)
  // Strings are treated as padded with infinite zeros, so a missing key is all zeros.
  if (text === null) return wanted === 0 ? 0 : -1
  const bits = parseBitRange(text, range)
  const found = findBit(text, wanted, bits)
  const isOpen = wanted === 0 && range.length < 2 && bits.first <= bits.last
  return found === -1 && isOpen ? 8 * text.length : found
}

const operations: Readonly<Record<string, (one: number, other: number) => number>> = {
  AND: (one, other) => one & other,
  OR: (one, other) => one | other,
  XOR: (one, other) => one ^ other,
  NOT: (_, other) => ~other,
}

function bitop(
  [name = EMPTY_BUFFER, target = EMPTY_BUFFER, ...sources]: readonly Buffer[],
  context: Context,
): Promise<Reply> {
  const word = keywordOf(name)
  if (!Object.hasOwn(operations, word)) return syntaxError()
  if (word === 'NOT' && sources.length !== 1)
    throw new CommandError('ERR BITOP NOT must be called with a single source key.')
  checkSlots([target, ...sources].map((key) => keyOf(context, key)))
  return atomically<Reply>(context, async (own) => {
    const strings = await sourcesOf(own, sources)
    const length = strings.reduce((longest, text) => Math.max(longest, text.length), 0)
    const key = keyOf(own, target)
    if (length === 0) await own.cache.del(key)
    else await own.cache.set(key, valueOf(await combined(own, strings, length, word)))
    return length
  })
}

async function sourcesOf(context: Context, names: readonly Buffer[]): Promise<Buffer[]> {
  const strings: Buffer[] = []
  let bytes = 0
  for (const name of names) {
    await context.client.slice.yieldIfOver()
    const text = (await getString(context, name)) ?? EMPTY_BUFFER
    bytes += text.length
    if (bytes > SOURCE_BYTES_MAX)
      throw new CommandError(`ERR the source values exceed ${SOURCE_BYTES_MAX} bytes in total`)
    strings.push(text)
  }
  return strings
}

/**
 * Combines the strings as if the shorter ones were zero-padded. The padding is not processed for each string, so combining many short
 * strings with one long string stays fast.
 */
async function combined(
  { client }: Context,
  strings: readonly Buffer[],
  length: number,
  word: string,
): Promise<Buffer> {
  const operation = operations[word] ?? syntaxError()
  const result = Buffer.alloc(length)
  if (word === 'AND')
    result.fill(
      0xff,
      0,
      strings.reduce((shortest, text) => Math.min(shortest, text.length), length),
    )
  for (const text of strings) {
    await client.slice.yieldIfOver()
    for (let at = 0; at < text.length; at += 1) result[at] = operation(result[at] ?? 0, text[at] ?? 0)
  }
  return result
}

export const bitCountCommands: Commands = {
  bitcount: { keyAt: 0, arguments: [1, 4], run: bitcount },
  bitpos: { keyAt: 0, arguments: [2, 5], run: bitpos },
  bitop: { keys: 'all but the first', arguments: [3, Infinity], run: bitop },
}
