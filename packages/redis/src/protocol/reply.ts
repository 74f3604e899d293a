// Encodes replies in the protocol version that each client has selected. RESP3 has more types, so a RESP2 client gets the closest
// equivalent, as in Redis.
import assert from 'node:assert/strict'
import { STRING_BYTES_MAX } from '@quorate/redis-commands'
import {
  BigNumberReply,
  DoubleReply,
  ErrorReply,
  fillsItsBuffer,
  flatten,
  MapReply,
  NestedMapReply,
  NULL_ARRAY,
  OK,
  PackedReply,
  PairsReply,
  type Reply,
  SetReply,
  StatusReply,
  VerbatimReply,
} from '@quorate/protocol'
import { BULK, CR, headerBytes, LF, writeHeader } from './header-line.ts'

export type RespVersion = 2 | 3

/** The reply to one command of a program. */
export type CommandReply = Reply | TranscodedReply

/** What the port can send: the reply of a command or of EXEC, or one of the port's own forms. */
export type PortReply =
  | CommandReply
  | readonly CommandReply[]
  | PushReply
  | Confirmations
  | EncodedReply
  | typeof NO_REPLY

/** A list, set or map from a long reply of a leader, already encoded in the client's protocol version. */
export class TranscodedReply {
  readonly parts: readonly Buffer[]
  /** The size of the strings in it, as `ReplySize` would count them. */
  readonly contentBytes: number

  constructor(parts: readonly Buffer[], contentBytes: number) {
    this.parts = parts
    this.contentBytes = contentBytes
  }
}

/** Pub/sub messages or subscription confirmations. Each list is encoded as a push in RESP3, and as an array in RESP2. */
export class PushReply {
  readonly lists: readonly (readonly Reply[])[]

  constructor(lists: readonly (readonly Reply[])[]) {
    this.lists = lists
  }
}

/** The pre-encoded reply to a subscribe or unsubscribe command. It is sent even if the client has turned replies off. */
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

/** Indicates that nothing is sent, because the client has suppressed the reply. */
export const NO_REPLY: unique symbol = Symbol('no reply')

const ENCODED_OK = Buffer.from('+OK\r\n')

/** The returned buffer may be shared, so the caller must not modify it. */
export function encodeReply(reply: PortReply, version: RespVersion): Buffer {
  if (reply === OK) return ENCODED_OK
  if (reply instanceof EncodedReply) return reply.bytes
  if (Buffer.isBuffer(reply)) return encodeBulk(reply, 0)
  const pieces: (string | Buffer)[] = []
  write(reply, version, pieces)
  return join(pieces)
}

/** From this size on, a piece of a reply goes to the socket without being copied. */
export const UNCOPIED_BYTES_MIN = 65_536

/** Encodes a reply that may be very long, because a single copy of 64 MiB would hold up the event loop. */
export function encodeInParts(reply: PortReply, version: RespVersion): Buffer[] {
  const pieces: (string | Buffer)[] = []
  write(reply, version, pieces)
  const parts: Buffer[] = []
  let from = 0
  for (const [at, piece] of pieces.entries()) {
    if (typeof piece === 'string' || piece.length < UNCOPIED_BYTES_MIN) continue
    if (at > from) parts.push(join(pieces.slice(from, at)))
    parts.push(piece)
    from = at + 1
  }
  if (from < pieces.length) parts.push(join(from === 0 ? pieces : pieces.slice(from)))
  return parts
}

/** From this size on, writing a string and its header as separate buffers costs less than joining them. */
export const LONG_BULK_BYTES = 16_384
const LINE_END = Buffer.from('\r\n')

/** Encodes a reply whole or in parts. The parts may refer to the reply's buffers, so the caller must not modify those afterwards. */
export function encodeForSocket(reply: PortReply, version: RespVersion): Buffer | Buffer[] {
  if (Array.isArray(reply) || reply instanceof TranscodedReply) return encodeInParts(reply, version)
  // A slice of a larger buffer would keep more memory alive than the limits on unread replies count.
  if (
    reply instanceof Buffer &&
    reply.length >= LONG_BULK_BYTES &&
    (fillsItsBuffer(reply) || reply.length > STRING_BYTES_MAX)
  )
    return [Buffer.from(`$${reply.length}\r\n`, 'latin1'), reply, LINE_END]
  return encodeReply(reply, version)
}

/**
 * Encodes the bytes from `start` on as a bulk string. `start` must be at most 4, because the skipped bytes are copied too and then
 * overwritten by the header.
 */
export function encodeBulk(source: Uint8Array, start: number): Buffer {
  const length = source.length - start
  const textAt = headerBytes(length)
  const bytes = Buffer.allocUnsafe(textAt + length + 2)
  bytes.set(source, textAt - start)
  writeHeader(bytes, 0, BULK, length)
  bytes[textAt + length] = CR
  bytes[textAt + length + 1] = LF
  return bytes
}

/**
 * Writes all pieces into one buffer. Allocating a buffer per piece would take seconds for a million values. The strings are short and
 * ASCII, so a loop is faster than calling `Buffer.write`.
 */
function join(pieces: readonly (string | Buffer)[]): Buffer {
  let length = 0
  for (const piece of pieces) length += piece.length
  const bytes = Buffer.allocUnsafe(length)
  let at = 0
  for (const piece of pieces) {
    if (typeof piece !== 'string') bytes.set(piece, at)
    else for (let index = 0; index < piece.length; index += 1) bytes[at + index] = piece.charCodeAt(index)
    at += piece.length
  }
  return bytes
}

function write(reply: PortReply, version: RespVersion, pieces: (string | Buffer)[]): void {
  if (reply === NO_REPLY) return
  if (reply === null) pieces.push(version === 3 ? '_\r\n' : '$-1\r\n')
  else if (typeof reply === 'string') writeBulkString(Buffer.from(reply), pieces)
  else if (Buffer.isBuffer(reply)) writeBulkString(reply, pieces)
  else if (typeof reply === 'number' || typeof reply === 'bigint') pieces.push(integerLine(reply))
  else if (typeof reply === 'boolean')
    pieces.push(version === 3 ? `#${reply ? 't' : 'f'}\r\n` : `:${Number(reply)}\r\n`)
  else if (reply === NULL_ARRAY) pieces.push(version === 3 ? '_\r\n' : '*-1\r\n')
  else if ('length' in reply) writeList('*', reply, version, pieces)
  else if (reply instanceof StatusReply) pieces.push(lineOf('+', reply.text))
  else if (reply instanceof ErrorReply) pieces.push(lineOf('-', reply.text))
  else if (reply instanceof Confirmations || reply instanceof TranscodedReply) pieces.push(...reply.parts)
  else if (reply instanceof EncodedReply) pieces.push(reply.bytes)
  else if (reply instanceof PushReply)
    for (const list of reply.lists) writeList(version === 3 ? '>' : '*', list, version, pieces)
  else if (reply instanceof PackedReply) assert.fail('a run at the port has read pages')
  else if (version === 3) writeResp3(reply, pieces)
  else write(resp2FormOf(reply), version, pieces)
}

type Resp3Reply = MapReply | SetReply | PairsReply | DoubleReply | BigNumberReply | VerbatimReply

function writeResp3(reply: Resp3Reply, pieces: (string | Buffer)[]): void {
  if (reply instanceof SetReply) writeList('~', reply.members, 3, pieces)
  else if (reply instanceof PairsReply) writeList('*', reply.pairs, 3, pieces)
  else if (reply instanceof DoubleReply) pieces.push(`,${reply.printed}\r\n`)
  else if (reply instanceof BigNumberReply) pieces.push(lineOf('(', reply.digits))
  else if (reply instanceof VerbatimReply)
    pieces.push(`=${reply.formatted.length}\r\n`, reply.formatted, '\r\n')
  else {
    pieces.push(`%${reply.entries.length}\r\n`)
    for (const each of flatten(reply.entries)) write(each, 3, pieces)
  }
}

function resp2FormOf(reply: Resp3Reply): Reply {
  if (reply instanceof NestedMapReply) return reply.entries
  if (reply instanceof SetReply) return reply.members
  if (reply instanceof PairsReply) return flatten(reply.pairs)
  if (reply instanceof DoubleReply) return reply.printed
  if (reply instanceof BigNumberReply) return Buffer.from(reply.digits, 'latin1')
  return reply instanceof VerbatimReply ? reply.formatted.subarray(4) : flatten(reply.entries)
}

/**
 * Encodes an integer reply, or an error if the value is not a 64-bit integer. Sending `:1e+21` would break the client's parser and close
 * the connection, whereas an error keeps the other replies in order.
 */
function integerLine(value: number | bigint): string {
  if (Number.isSafeInteger(value)) return `:${value}\r\n`
  const exact = typeof value === 'bigint' || Number.isInteger(value) ? BigInt(value) : null
  if (exact !== null && BigInt.asIntN(64, exact) === exact) return `:${exact}\r\n`
  return `-ERR the command was executed, but its result ${value} is not a 64-bit integer\r\n`
}

function writeList(
  type: string,
  list: readonly CommandReply[],
  version: RespVersion,
  pieces: (string | Buffer)[],
): void {
  pieces.push(`${type}${list.length}\r\n`)
  if (list.every(isShortBulk)) pieces.push(encodeShortBulks(list))
  else for (const each of list) write(each, version, pieces)
}

const isShortBulk = (reply: CommandReply): reply is Buffer =>
  reply instanceof Buffer && reply.length < UNCOPIED_BYTES_MIN

/** Writes the strings straight into one buffer, because three pieces for each string would cost more than reading them. */
function encodeShortBulks(list: readonly Buffer[]): Buffer {
  let size = 0
  for (const { length } of list) size += headerBytes(length) + length + 2
  const bytes = Buffer.allocUnsafe(size)
  let at = 0
  for (const text of list) {
    at = writeHeader(bytes, at, BULK, text.length)
    bytes.set(text, at)
    at += text.length + 2
    bytes[at - 2] = CR
    bytes[at - 1] = LF
  }
  return bytes
}

function writeBulkString(text: Buffer, pieces: (string | Buffer)[]): void {
  pieces.push(`$${text.length}\r\n`, text, '\r\n')
}

/**
 * Encodes a one-line reply. The text may contain user input, so line breaks are replaced, or they would end the reply early. Each character
 * becomes one byte, unless the text has wider characters, as an error message from the Quorate client may.
 */
const lineOf = (type: string, text: string): Buffer =>
  Buffer.from(
    `${type}${text.replaceAll(/[\r\n]/g, ' ')}\r\n`,
    /[\u0100-\uFFFF]/.test(text) ? 'utf8' : 'latin1',
  )
