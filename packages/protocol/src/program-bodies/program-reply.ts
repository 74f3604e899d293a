// The reply to a program, and its encoding.
import { ByteWriter } from '../bytes/byte-writer.ts'
import type { ChannelMessage } from '../pubsub/bus-message.ts'
import { replyTags as tags } from './reply-tags.ts'
import {
  BigNumberReply,
  DoubleReply,
  ErrorReply,
  flatten,
  MapReply,
  NestedMapReply,
  NULL_ARRAY,
  OK,
  PackedReply,
  pairsOf,
  PairsReply,
  type Reply,
  SetReply,
  StatusReply,
  UnsupportedReply,
  VerbatimReply,
} from './reply.ts'
import { FORMAT, ProgramReader, readBytes, readList, writeBytes, writeList } from './fields.ts'

export interface PublishedMessage {
  /** The position in the program of the command that published the message. */
  readonly commandIndex: number
  readonly message: ChannelMessage
}

/** With any type but `ran`, the program has no effects. */
export type ProgramReply =
  /** There is one reply for each command that ran. The caller sends the messages. */
  | {
      readonly type: 'ran'
      readonly replies: readonly Reply[]
      readonly messages: readonly PublishedMessage[]
    }
  | { readonly type: 'failed'; readonly error: ErrorReply }
  /** The transaction, or else the first command, belongs to the slot of this stored key. */
  | { readonly type: 'otherSlot'; readonly key: Buffer }
  | { readonly type: 'watchFailed' }
  | { readonly type: 'scriptMissing' }
  /** The transaction, or else the first command, exceeds a limit. A large program may be able to run it. */
  | { readonly type: 'tooLarge'; readonly error: ErrorReply }

/** The client's own refusal does not say which limit the program exceeded, nor does a result that 0.4.0 has stored. */
const unnamedLimit = new ErrorReply(
  'ERR the command, script or transaction sends, reads, changes or returns too much at once; use smaller ranges or batches; nothing was done',
)

/** Encodes the error that accompanies `tooLarge`. */
export const encodeLimitError = ({ text }: ErrorReply): Uint8Array => Buffer.from(text, 'latin1')

export const decodeLimitError = (bytes: Uint8Array): ErrorReply =>
  bytes.length === 0 ? unnamedLimit : new ErrorReply(Buffer.from(bytes).toString('latin1'))

// Only append to this table, because sessions store the numbers.
export const programReplyTypes = [
  'ran',
  'failed',
  'otherSlot',
  'watchFailed',
  'scriptMissing',
  'tooLarge',
] as const

export function encodeProgramReply(reply: ProgramReply): Uint8Array {
  const writer = new ByteWriter(0)
  writer.u8(FORMAT, 'format')
  writer.u8(programReplyTypes.indexOf(reply.type), 'type')
  if (reply.type === 'ran') {
    writeList(writer, reply.replies, writeReply)
    writeList(writer, reply.messages, writeMessage)
  } else if (reply.type === 'failed') writeBytes(writer, Buffer.from(reply.error.text, 'latin1'))
  else if (reply.type === 'otherSlot') writeBytes(writer, reply.key)
  else if (reply.type === 'tooLarge') writer.raw(encodeLimitError(reply.error))
  return writer.finish()
}

/**
 * The result holds views of `bytes`. Bulk strings are always Buffers.
 * @throws BadFrameError
 */
export function decodeProgramReply(bytes: Uint8Array): ProgramReply {
  const reader = new ProgramReader(bytes)
  const type = programReplyTypes[reader.u8()] ?? reader.fail('unknown type of reply')
  if (type === 'ran')
    return { type, replies: readList(reader, readReply), messages: readList(reader, readMessage) }
  if (type === 'failed') return { type, error: new ErrorReply(readText(reader)) }
  if (type === 'tooLarge') return { type, error: decodeLimitError(reader.view(reader.remaining)) }
  return type === 'otherSlot' ? { type, key: readBytes(reader) } : { type }
}

function writeMessage(writer: ByteWriter, { commandIndex, message }: PublishedMessage): void {
  writer.u32(commandIndex, 'command index')
  writer.flag(message.kind === 'sharded')
  writeBytes(writer, message.channel)
  writeBytes(writer, message.payload)
}

export const readMessage = (reader: ProgramReader): PublishedMessage => ({
  commandIndex: reader.u32(),
  message: {
    kind: reader.flag() ? 'sharded' : 'channel',
    channel: readBytes(reader),
    payload: readBytes(reader),
    key: null,
  },
})

function tagged(writer: ByteWriter, tag: number): ByteWriter {
  writer.u8(tag, 'tag')
  return writer
}

const writeText = (writer: ByteWriter, text: string): void => writeBytes(writer, Buffer.from(text, 'latin1'))
const readText = (reader: ProgramReader): string => readBytes(reader).toString('latin1')

function writeReply(writer: ByteWriter, reply: Reply): void {
  if (reply === null) tagged(writer, tags.null)
  else if (reply === NULL_ARRAY) tagged(writer, tags.nullArray)
  else if (typeof reply === 'object') writeObject(writer, reply)
  else if (typeof reply === 'string') writeObject(writer, Buffer.from(reply))
  else if (typeof reply === 'boolean') tagged(writer, tags.boolean).flag(reply)
  // Adding 0 turns -0 into 0.
  else if (typeof reply === 'number' && Number.isSafeInteger(reply))
    tagged(writer, tags.integer).integer(reply + 0, 'integer')
  else writeText(tagged(writer, tags.bigint), String(BigInt(reply)))
}

function writeObject(writer: ByteWriter, reply: Extract<Reply, object>): void {
  if (Buffer.isBuffer(reply)) writeBytes(tagged(writer, tags.bulk), reply)
  else if (reply === OK) tagged(writer, tags.ok)
  else if (reply instanceof StatusReply) writeText(tagged(writer, tags.status), reply.text)
  else if (reply instanceof ErrorReply)
    writeText(tagged(writer, reply instanceof UnsupportedReply ? tags.unsupported : tags.error), reply.text)
  else if (reply instanceof DoubleReply) writeText(tagged(writer, tags.double), reply.printed)
  else if (reply instanceof BigNumberReply) writeText(tagged(writer, tags.bigNumber), reply.digits)
  else if (reply instanceof VerbatimReply) writeBytes(tagged(writer, tags.verbatim), reply.formatted)
  else if (reply instanceof MapReply)
    writeList(
      tagged(writer, reply instanceof NestedMapReply ? tags.nestedMap : tags.map),
      flatten(reply.entries),
      writeReply,
    )
  else if (reply instanceof PairsReply)
    writeList(tagged(writer, tags.pairs), flatten(reply.pairs), writeReply)
  else if (reply instanceof SetReply) writeList(tagged(writer, tags.set), reply.members, writeReply)
  else if (reply instanceof PackedReply) {
    tagged(writer, tags[reply.aggregate]).u32(reply.count, 'count')
    for (const part of reply.parts) writer.raw(part)
  } else writeList(tagged(writer, tags.array), reply, writeReply)
}

const readers: Readonly<Record<number, (reader: ProgramReader) => Reply>> = {
  [tags.null]: () => null,
  [tags.nullArray]: () => NULL_ARRAY,
  [tags.ok]: () => OK,
  [tags.boolean]: (reader) => reader.flag(),
  [tags.integer]: (reader) => reader.integer(),
  [tags.bigint]: (reader) => BigInt(/^-?\d+$/.exec(readText(reader))?.[0] ?? reader.fail('expected digits')),
  [tags.bulk]: readBytes,
  [tags.array]: (reader) => readList(reader, readReply),
  [tags.status]: (reader) => new StatusReply(readText(reader)),
  [tags.error]: (reader) => new ErrorReply(readText(reader)),
  [tags.unsupported]: (reader) => new UnsupportedReply(readText(reader)),
  [tags.map]: (reader) => new MapReply(pairsOf(readList(reader, readReply))),
  [tags.nestedMap]: (reader) => new NestedMapReply(pairsOf(readList(reader, readReply))),
  [tags.set]: (reader) => new SetReply(readList(reader, readReply)),
  [tags.pairs]: (reader) => new PairsReply(pairsOf(readList(reader, readReply))),
  [tags.double]: (reader) => new DoubleReply(readText(reader)),
  [tags.bigNumber]: (reader) => new BigNumberReply(readText(reader)),
  [tags.verbatim]: (reader) => new VerbatimReply(readBytes(reader)),
}

export const readReply = (reader: ProgramReader): Reply =>
  (readers[reader.u8()] ?? reader.fail('unknown tag'))(reader)
