// The two programs with which a native client reads and writes a large value (docs/internals/collections.md, "Large values"), and
// the parts that its flush shares. They have the encoding of the package `redis-commands`, which a client is not to load, so
// the few fields that they use are repeated here.
import assert from 'node:assert/strict'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import type { Condition } from '../command/command.ts'
import type { Value } from '../values/value.ts'

const FORMAT = 1
const IS_TRANSACTION = 1
const replyTypes = { ran: 0, failed: 1, watchFailed: 3, tooLarge: 5 } as const
const tags = { null: 0, ok: 2, integer: 4, bulk: 6, array: 7 } as const

type Argv = readonly (string | Uint8Array)[]

export interface LargeWrite {
  readonly bytes: Uint8Array
  readonly condition: Condition
  /** In ms; 0 if the entry never expires. */
  readonly ttl: number
  /** With `keep`, an existing entry keeps its pin, and its deadline if `ttl` is 0. With a `ttl`, `keep` needs the condition `ifVersion`. */
  readonly mode: 'evictable' | 'pinned' | 'keep'
}

export type LargeValueReply =
  /** The text is a Redis error. The program has changed nothing. */
  | { readonly type: 'error'; readonly text: string }
  | { readonly type: 'fields'; readonly integers: readonly number[]; readonly value: Value | null }

/** The reply has the version, the deadline, the log clock, and the value. A missing key has version 0. */
export const encodeLargeRead = (key: Uint8Array): Uint8Array => encodeCommand(['getvalue', key])

/** The reply is that of `encodeLargeRead`, with `valueHeaderOf` the value. */
export const encodeLargeHeaderRead = (key: Uint8Array): Uint8Array =>
  encodeCommand(['getvalue', key, 'header'])

/**
 * The reply has an index of `largeWriteOutcomes`, the version that the condition found, and no value. A failed `keep` with a `ttl` reports
 * neither what it found nor the version. The result is a copy, so the caller may reuse its arrays.
 */
export function encodeLargeWrite(key: Uint8Array, { bytes, condition, ttl, mode }: LargeWrite): Uint8Array {
  const version = condition.type === 'ifVersion' ? condition.version : 0
  const write = ['setvalue', key, bytes, condition.type, String(version), String(ttl), mode]
  if (mode !== 'keep' || ttl === 0) return encodeCommand(write)
  // No mode of `setvalue` keeps the pin alone, so a transaction sets the deadline too. It watches the key, or `pexpire` would run after a
  // failed condition.
  assert(condition.type === 'ifVersion', 'only a version can be watched')
  return encodeBody([write, ['pexpire', key, String(ttl)]], 0, { key, version })
}

/** A failed condition has found a value, or else nothing or a placeholder. */
export const largeWriteOutcomes = { written: 0, foundValue: 1, foundNoValue: 2 } as const

/** Returns the body of a program with this one command. */
export const encodeCommand = (argv: Argv, database = 0): Uint8Array => encodeBody([argv], database, null)

/** With `watched`, the commands are a transaction that runs only if the key has this version. */
function encodeBody(
  commands: readonly Argv[],
  database: number,
  watched: { readonly key: Uint8Array; readonly version: number } | null,
): Uint8Array {
  const lists = commands.map((argv) =>
    argv.map((word) => (typeof word === 'string' ? Buffer.from(word) : word)),
  )
  // The exact size spares a large value a second copy.
  const wordBytes = lists.flat().reduce((sum, { length }) => sum + 4 + length, 0)
  const writer = new ByteWriter(
    18 + 5 * lists.length + wordBytes + (watched === null ? 0 : 12 + watched.key.length),
    'sized',
  )
  const writeBytes = (bytes: Uint8Array): void => {
    writer.u32(bytes.length, 'length')
    writer.raw(bytes)
  }
  writer.u8(FORMAT, 'format')
  writer.u8(watched === null ? 0 : IS_TRANSACTION, 'flags')
  writer.u32(0, 'seed')
  writer.u32(lists.length, 'commands')
  for (const words of lists) {
    writer.u8(database, 'database')
    writer.u32(words.length, 'words')
    for (const word of words) writeBytes(word)
  }
  writer.u32(watched === null ? 0 : 1, 'watched keys')
  if (watched !== null) {
    writeBytes(watched.key)
    writer.natural(watched.version, 'version')
  }
  writer.u32(0, 'scripts')
  return writer.finish()
}

/**
 * The value is a view of `bytes`.
 * @throws BadFrameError
 */
export function decodeLargeValueReply(bytes: Uint8Array): LargeValueReply {
  const reader = new ByteReader(bytes)
  const error = (length: number): LargeValueReply => ({
    type: 'error',
    text: Buffer.from(reader.view(length)).toString(),
  })
  if (reader.u8() !== FORMAT) reader.fail('unknown format')
  const type = reader.u8()
  if (type === replyTypes.failed) return error(reader.u32())
  if (type === replyTypes.tooLarge) return error(reader.remaining)
  if (type === replyTypes.watchFailed)
    return { type: 'fields', integers: [largeWriteOutcomes.foundNoValue, 0], value: null }
  if (type !== replyTypes.ran || reader.u32() === 0) reader.fail('expected a reply')
  if (reader.u8() !== tags.array) return error(reader.u32())
  const integers: number[] = []
  for (let left = reader.u32() - 1; left > 0; left -= 1)
    integers.push(reader.u8() === tags.integer ? reader.integer() : reader.fail('expected an integer'))
  return { type: 'fields', integers, value: readValue(reader) }
}

/** Returns true if the reply of a program with one command is OK. */
export function isOkReply(bytes: Uint8Array): boolean {
  const reader = new ByteReader(bytes)
  return (
    reader.u8() === FORMAT && reader.u8() === replyTypes.ran && reader.u32() === 1 && reader.u8() === tags.ok
  )
}

function readValue(reader: ByteReader): Value | null {
  const tag = reader.u8()
  if (tag === tags.integer) return { type: 'integer', integer: reader.integer() }
  if (tag === tags.bulk) return { type: 'bytes', bytes: reader.view(reader.u32()) }
  return tag === tags.null ? null : reader.fail('expected a value')
}
