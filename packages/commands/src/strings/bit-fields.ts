// BITFIELD, which operates on integers of arbitrary width packed into a string.
import { EMPTY_BUFFER, keywordOf, parseInt64, syntaxError } from '../arguments.ts'
import { type CommandContext, type KeyCommands, keyOf } from '../command.ts'
import { CommandError } from '../errors.ts'
import type { Reply } from '../reply.ts'
import { parseInteger } from '../values.ts'
import { readString, replaceString } from './access.ts'
import { BITS_MAX } from './bits.ts'

/** Limits how long one BITFIELD can block the event loop. An operation on the widest field takes a few microseconds. */
const OPERATIONS_MAX = 50_000
const OPERATION_WORK = 2

interface Field {
  readonly isSigned: boolean
  readonly bits: number
  /** The offset of the field's first bit. */
  readonly at: number
}

type Overflow = 'WRAP' | 'SAT' | 'FAIL'
interface Operation {
  readonly name: 'GET' | 'SET' | 'INCRBY'
  readonly field: Field
  readonly by: bigint
  readonly overflow: Overflow
}

function parseField(type: Buffer | undefined, offset: Buffer | undefined): Field {
  const [, kind, width = ''] = /^([iu])([1-9]\d?)$/.exec((type ?? '').toString('latin1')) ?? []
  const bits = Number(width)
  const isSigned = kind === 'i'
  if (bits < 1 || bits > (isSigned ? 64 : 63))
    throw new CommandError(
      'ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.',
    )
  const text = offset ?? EMPTY_BUFFER
  const isCounted = text[0] === 0x23
  const index = parseInteger(isCounted ? text.subarray(1) : text)
  const at = index === null ? -1 : index * (isCounted ? bits : 1)
  if (at < 0 || at + bits > BITS_MAX)
    throw new CommandError('ERR bit offset is not an integer or out of range')
  return { isSigned, bits, at }
}

function parseOperations(args: readonly Buffer[]): Operation[] {
  const operations: Operation[] = []
  let overflow: Overflow = 'WRAP'
  for (let at = 0; at < args.length;) {
    const name = keywordOf(args[at])
    const isWrite = name === 'SET' || name === 'INCRBY'
    const count = name === 'OVERFLOW' ? 2 : isWrite ? 4 : 3
    if (at + count > args.length) return syntaxError()
    if (name === 'OVERFLOW') {
      const word = keywordOf(args[at + 1])
      if (word !== 'WRAP' && word !== 'SAT' && word !== 'FAIL')
        throw new CommandError('ERR Invalid OVERFLOW type specified')
      overflow = word
    } else if (name === 'GET' || isWrite) {
      const field = parseField(args[at + 1], args[at + 2])
      operations.push({ name, field, by: isWrite ? parseInt64(args[at + 3]) : 0n, overflow })
    } else return syntaxError()
    if (operations.length > OPERATIONS_MAX)
      throw new CommandError(`ERR BITFIELD takes at most ${OPERATIONS_MAX} operations`)
    at += count
  }
  return operations
}

/** Returns the bytes that contain the field as one bigint, and the number of trailing bits after the field. */
function bytesAround(text: Buffer, { bits, at }: Field): { readonly bytes: bigint; readonly after: bigint } {
  const end = (at + bits + 7) >> 3
  let bytes = 0n
  for (let index = at >> 3; index < end; index += 1) bytes = (bytes << 8n) | BigInt(text[index] ?? 0)
  return { bytes, after: BigInt(8 * end - at - bits) }
}

function read(text: Buffer, field: Field): bigint {
  const { bytes, after } = bytesAround(text, field)
  return field.isSigned
    ? BigInt.asIntN(field.bits, bytes >> after)
    : BigInt.asUintN(field.bits, bytes >> after)
}

function write(text: Buffer, field: Field, value: bigint): void {
  const { bits, at } = field
  const { bytes, after } = bytesAround(text, field)
  let changed = bytes ^ (BigInt.asUintN(bits, (bytes >> after) ^ value) << after)
  for (let index = (at + bits - 1) >> 3; index >= at >> 3; index -= 1) {
    text[index] = Number(changed & 0xffn)
    changed >>= 8n
  }
}

/** Wraps or saturates the value to fit the field. Returns null if it does not fit and the mode is FAIL. */
function applyOverflow(value: bigint, { isSigned, bits }: Field, overflow: Overflow): bigint | null {
  const width = BigInt(bits)
  const [min, max] = isSigned ? [-(1n << (width - 1n)), (1n << (width - 1n)) - 1n] : [0n, (1n << width) - 1n]
  if (value >= min && value <= max) return value
  if (overflow === 'FAIL') return null
  if (overflow === 'SAT') return value < min ? min : max
  return isSigned ? BigInt.asIntN(bits, value) : BigInt.asUintN(bits, value)
}

/** Applies one operation to `text` in place, and returns its reply. */
function applyOperation(text: Buffer, { name, field, by, overflow }: Operation): bigint | null {
  const before = read(text, field)
  if (name === 'GET') return before
  // When setting an unsigned field, Redis reinterprets a negative value as an unsigned 64-bit integer.
  const wanted = name === 'INCRBY' ? before + by : field.isSigned ? by : BigInt.asUintN(64, by)
  const next = applyOverflow(wanted, field, overflow)
  if (next === null) return null
  write(text, field, next)
  return name === 'SET' ? before : next
}

function bitfield([name = EMPTY_BUFFER, ...args]: readonly Buffer[], context: CommandContext): Reply {
  const operations = parseOperations(args)
  const written = operations.filter((one) => one.name !== 'GET').map(({ field }) => field.at + field.bits)
  const length = Math.ceil(written.reduce((last, end) => Math.max(last, end), 0) / 8)
  const key = keyOf(context, name)
  const before = readString(context, key) ?? EMPTY_BUFFER
  const text = length === 0 ? before : Buffer.concat([before], Math.max(before.length, length))
  context.budget.charge(OPERATION_WORK * operations.length)
  const replies = operations.map((operation) => applyOperation(text, operation))
  if (length > 0) replaceString(context, key, text)
  return replies
}

export const bitFieldCommands: KeyCommands = {
  bitfield: { keyAt: 0, arguments: [1, Infinity], run: bitfield },
  bitfield_ro: {
    isReadOnly: true,
    keyAt: 0,
    arguments: [1, Infinity],
    run: (args, context) => {
      if (parseOperations(args.slice(1)).some(({ name }) => name !== 'GET'))
        throw new CommandError('ERR BITFIELD_RO only supports the GET subcommand')
      return bitfield(args, context)
    },
  },
}
