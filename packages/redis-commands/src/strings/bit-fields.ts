// BITFIELD, which operates on integers of arbitrary width packed into a string.
import type { Reply } from '@quorate/protocol'
import { EMPTY_BUFFER, keywordOf, parseInt64, syntaxError } from '../arguments.ts'
import { type CommandContext, type KeyCommands, keyOf } from '../command.ts'
import { CommandError } from '../errors.ts'
import { openString, type StringRanges } from './access.ts'
import { checkWrittenBit, parseBitOffset } from './bits.ts'
import { editString, type StringEditor } from './edit.ts'
import type { ByteRange } from './value-pages.ts'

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
  return { isSigned, bits, at: isCounted ? parseBitOffset(text.subarray(1), bits) : parseBitOffset(text) }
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
      if (isWrite) checkWrittenBit(field.at + field.bits - 1)
      operations.push({ name, field, by: isWrite ? parseInt64(args[at + 3]) : 0n, overflow })
    } else return syntaxError()
    if (operations.length > OPERATIONS_MAX)
      throw new CommandError(`ERR BITFIELD takes at most ${OPERATIONS_MAX} operations`)
    at += count
  }
  return operations
}

const rangeOf = ({ bits, at }: Field): ByteRange => [Math.floor(at / 8), Math.ceil((at + bits) / 8)]

/** The bytes that contain a field as one bigint, and the number of trailing bits after the field. */
interface FieldBytes {
  readonly bytes: bigint
  readonly after: bigint
}

function bytesAround(text: StringRanges, field: Field): FieldBytes {
  const [from, to] = rangeOf(field)
  // A view of a short string would take longer than the read itself.
  const isWhole = Buffer.isBuffer(text)
  const part = isWhole ? text : text.subarray(from, to)
  const skipped = isWhole ? 0 : from
  let bytes = 0n
  for (let index = from; index < to; index += 1) bytes = (bytes << 8n) | BigInt(part[index - skipped] ?? 0)
  return { bytes, after: BigInt(8 * to - field.at - field.bits) }
}

const valueOf = ({ bytes, after }: FieldBytes, { isSigned, bits }: Field): bigint =>
  isSigned ? BigInt.asIntN(bits, bytes >> after) : BigInt.asUintN(bits, bytes >> after)

function write(text: StringEditor, field: Field, { bytes, after }: FieldBytes, value: bigint): void {
  const [from, to] = rangeOf(field)
  const part = Buffer.allocUnsafe(to - from)
  let changed = bytes ^ (BigInt.asUintN(field.bits, (bytes >> after) ^ value) << after)
  for (let index = part.length - 1; index >= 0; index -= 1) {
    part[index] = Number(changed & 0xffn)
    changed >>= 8n
  }
  text.write(from, part)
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

/** Applies one operation, and returns its reply. `onWrite` learns of a write, and whether it has changed the field. */
function applyOperation(
  text: StringEditor,
  { name, field, by, overflow }: Operation,
  onWrite: (isChanged: boolean) => void,
): bigint | null {
  const around = bytesAround(text, field)
  const before = valueOf(around, field)
  if (name === 'GET') return before
  // When setting an unsigned field, Redis reinterprets a negative value as an unsigned 64-bit integer.
  const wanted = name === 'INCRBY' ? before + by : field.isSigned ? by : BigInt.asUintN(64, by)
  const next = applyOverflow(wanted, field, overflow)
  if (next === null) return null
  write(text, field, around, next)
  onWrite(next !== before)
  return name === 'SET' ? before : next
}

function bitfield([name = EMPTY_BUFFER, ...args]: readonly Buffer[], context: CommandContext): Reply {
  const operations = parseOperations(args)
  const ranges = operations.map(({ field }) => rangeOf(field))
  const end = operations.reduce(
    (last, one) => (one.name === 'GET' ? last : Math.max(last, rangeOf(one.field)[1])),
    0,
  )
  const key = keyOf(context, name)
  context.budget.charge(OPERATION_WORK * operations.length)
  if (end === 0) {
    const text = openString(context, key, ranges)
    return operations.map(({ field }) => valueOf(bytesAround(text, field), field))
  }
  let [hasGrown, hasEvent] = [false, false]
  const text = editString(context, key, (length) => {
    hasGrown = end > length
    return { ranges, end }
  })
  // As in Redis, the string's growth counts only if one of the writes has not overflowed.
  const onWrite = (isChanged: boolean): void => void (hasEvent ||= isChanged || hasGrown)
  const replies = operations.map((operation) => applyOperation(text, operation, onWrite))
  text.save()
  if (hasEvent) context.draft.events?.add('setbit', key)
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
