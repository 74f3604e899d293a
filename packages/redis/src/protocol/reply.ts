// Writes the answers to Redis clients, in the version of the protocol that each of them has asked for. RESP3 has more types; a client of
// RESP2 gets the nearest of its own, as Redis does it.

export type RespVersion = 2 | 3

/** A Buffer is a text of any bytes, null stands for what is not there. */
export type Reply =
  | Buffer
  | string
  | number
  | bigint
  | boolean
  | null
  | readonly Reply[]
  | StatusReply
  | ErrorReply
  | MapReply
  | PushReply
  | Confirmations
  | DoubleReply
  | EncodedReply
  | typeof NULL_ARRAY
  | typeof NO_REPLY

/** A short word, as `OK`. */
export class StatusReply {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** Begins with a code, as `ERR` or `WRONGTYPE`. */
export class ErrorReply {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** Refuses something that Redis has and this server has not: a command, a part of one, or what a script is made of. */
export class UnsupportedReply extends ErrorReply {}

/** A map for a client of RESP3, and a list for another one. */
export class MapReply {
  readonly entries: readonly (readonly [Reply, Reply])[]

  constructor(entries: readonly (readonly [Reply, Reply])[]) {
    this.entries = entries
  }
}

/** Messages, or confirmations of subscriptions: a push each for a client of RESP3, and a list each for another one. */
export class PushReply {
  readonly lists: readonly (readonly Reply[])[]

  constructor(lists: readonly (readonly Reply[])[]) {
    this.lists = lists
  }
}

/** The answer to a command that changes subscriptions, encoded already. A client gets it even if it wants no answers. */
export class Confirmations {
  readonly parts: readonly Buffer[]

  constructor(parts: readonly Buffer[]) {
    this.parts = parts
  }
}

/** An already encoded reply, which is the same in RESP2 and RESP3. */
export class EncodedReply {
  readonly bytes: Buffer

  constructor(bytes: Buffer) {
    this.bytes = bytes
  }
}

/** Returns a view of the bytes. */
export const bufferOf = (bytes: Uint8Array): Buffer =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)

/** Stands in the place of a list that is not there. */
export const NULL_ARRAY: unique symbol = Symbol('no list')

/** The client wants no answer to its command. */
export const NO_REPLY: unique symbol = Symbol('no reply')

export class DoubleReply {
  readonly value: number

  constructor(value: number) {
    this.value = value
  }
}

/** Bytes of one answer. */
export const REPLY_BYTES_MAX = 67_108_864

/** Returns about how many bytes a reply takes. */
export function bytesOf(reply: Reply): number {
  if (typeof reply === 'string' || Buffer.isBuffer(reply)) return reply.length
  if (reply instanceof EncodedReply) return reply.bytes.length
  return Array.isArray(reply)
    ? (reply as readonly Reply[]).reduce<number>((sum, each) => sum + bytesOf(each), 0)
    : 1
}

export const OK: StatusReply = new StatusReply('OK')

const ENCODED_OK = Buffer.from('+OK\r\n')
const [CR, LF, BULK, ZERO] = [0x0d, 0x0a, 0x24, 0x30]

/** Returns bytes that the caller must not change. */
export function encodeReply(reply: Reply, version: RespVersion): Buffer {
  if (reply === OK) return ENCODED_OK
  if (reply instanceof EncodedReply) return reply.bytes
  if (typeof reply === 'number') return encodeShort(integerLine(reply))
  return Buffer.isBuffer(reply) ? encodeBulk(reply, 0) : encodePieces(reply, version)
}

/** Encodes the bytes from `start` on as a bulk string. `start` is at most 4: the bytes in front are copied too, and then overwritten. */
export function encodeBulk(source: Uint8Array, start: number): Buffer {
  const length = source.length - start
  let digits = 1
  for (let limit = 10; length >= limit; limit *= 10) digits += 1
  const textAt = digits + 3
  const bytes = Buffer.allocUnsafe(textAt + length + 2)
  bytes.set(source, textAt - start)
  bytes[0] = BULK
  for (let at = digits, rest = length; at > 0; at -= 1, rest = Math.floor(rest / 10))
    bytes[at] = ZERO + (rest % 10)
  bytes[textAt - 2] = bytes[textAt + length] = CR
  bytes[textAt - 1] = bytes[textAt + length + 1] = LF
  return bytes
}

/** Encodes a short ASCII text. A loop is faster here than a call of `Buffer.write`. */
function encodeShort(text: string): Buffer {
  const bytes = Buffer.allocUnsafe(text.length)
  for (let at = 0; at < text.length; at += 1) bytes[at] = text.codePointAt(at) ?? 0
  return bytes
}

/** Writes the pieces straight into one buffer: a buffer for each would take seconds for a million values. */
function encodePieces(reply: Reply, version: RespVersion): Buffer {
  const pieces: (string | Buffer)[] = []
  write(reply, version, pieces)
  const bytes = Buffer.allocUnsafe(pieces.reduce((sum, piece) => sum + Buffer.byteLength(piece), 0))
  let at = 0
  for (const piece of pieces) at += typeof piece === 'string' ? bytes.write(piece, at) : piece.copy(bytes, at)
  return bytes
}

function write(reply: Reply, version: RespVersion, pieces: (string | Buffer)[]): void {
  if (reply === NO_REPLY) return
  if (reply === null) pieces.push(version === 3 ? '_\r\n' : '$-1\r\n')
  else if (typeof reply === 'string') writeBulkString(Buffer.from(reply), pieces)
  else if (Buffer.isBuffer(reply)) writeBulkString(reply, pieces)
  else if (typeof reply === 'number' || typeof reply === 'bigint') pieces.push(integerLine(reply))
  else if (typeof reply === 'boolean')
    pieces.push(version === 3 ? `#${reply ? 't' : 'f'}\r\n` : `:${Number(reply)}\r\n`)
  else if (reply instanceof StatusReply) pieces.push(`+${oneLine(reply.text)}\r\n`)
  else if (reply instanceof ErrorReply) pieces.push(`-${oneLine(reply.text)}\r\n`)
  else if (reply === NULL_ARRAY) pieces.push(version === 3 ? '_\r\n' : '*-1\r\n')
  else if (reply instanceof Confirmations) pieces.push(...reply.parts)
  else if (reply instanceof EncodedReply) pieces.push(reply.bytes)
  else if (reply instanceof DoubleReply) writeDecimal(reply.value, version, pieces)
  else if (reply instanceof MapReply) {
    const { entries } = reply
    pieces.push(version === 3 ? `%${entries.length}\r\n` : `*${2 * entries.length}\r\n`)
    for (const each of entries.flat()) write(each, version, pieces)
  } else if (reply instanceof PushReply)
    for (const list of reply.lists) writeList(version === 3 ? '>' : '*', list, version, pieces)
  else writeList('*', reply, version, pieces)
}

/** A client's parser would fail on `:1e+21`, and end the connection. An error in its place keeps the other replies in order. */
function integerLine(value: number | bigint): string {
  if (Number.isSafeInteger(value)) return `:${value}\r\n`
  const exact = typeof value === 'bigint' || Number.isInteger(value) ? BigInt(value) : null
  if (exact !== null && BigInt.asIntN(64, exact) === exact) return `:${exact}\r\n`
  return `-ERR the command was executed, but its result ${value} is not a 64-bit integer\r\n`
}

function writeList(
  type: string,
  list: readonly Reply[],
  version: RespVersion,
  pieces: (string | Buffer)[],
): void {
  pieces.push(`${type}${list.length}\r\n`)
  for (const each of list) write(each, version, pieces)
}

function writeBulkString(text: Buffer, pieces: (string | Buffer)[]): void {
  pieces.push(`$${text.length}\r\n`, text, '\r\n')
}

function writeDecimal(value: number, version: RespVersion, pieces: (string | Buffer)[]): void {
  const text = Number.isFinite(value)
    ? String(value)
    : Number.isNaN(value)
      ? 'nan'
      : value < 0
        ? '-inf'
        : 'inf'
  if (version === 3) pieces.push(`,${text}\r\n`)
  else writeBulkString(Buffer.from(text), pieces)
}

/** A line ends the message: what a user typed may have some. */
const oneLine = (text: string): string => text.replaceAll(/[\r\n]/g, ' ')
