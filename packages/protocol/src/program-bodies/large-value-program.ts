// The two programs with which a native client reads and writes a large value (docs/internals/collections.md, "Large values").
import assert from 'node:assert/strict'
import { BadFrameError } from '../bytes/bad-frame-error.ts'
import { bufferOf } from '../bytes/buffer-view.ts'
import type { Condition } from '../command/command.ts'
import type { Value } from '../values/value.ts'
import { encodeLargeProgram, encodeProgram, nativeCommand } from './body.ts'
import { decodeProgramReply } from './program-reply.ts'
import { ErrorReply, type Reply } from './reply.ts'

export interface LargeWrite {
  readonly bytes: Uint8Array
  readonly condition: Condition
  /** In ms; 0 if the entry never expires. */
  readonly ttl: number
  /** With `keep`, an existing entry keeps its pin, and its deadline if `ttl` is 0. With a `ttl`, `keep` needs the condition `ifVersion`. */
  readonly mode: 'evictable' | 'pinned' | 'keep'
}

export type LargeValueReply =
  /** The program has changed nothing. */
  { readonly type: 'error'; readonly error: ErrorReply } | ValueReply

export interface ValueReply {
  readonly type: 'fields'
  readonly integers: readonly number[]
  readonly value: Value | null
}

/** The reply has the version, the deadline, the log clock, and the value. A missing key has version 0. */
export const encodeLargeRead = (key: Uint8Array): Uint8Array =>
  encodeProgram({ commands: [nativeCommand(['getvalue', bufferOf(key)])] })

/** The reply is that of `encodeLargeRead`, with `valueHeaderOf` the value. */
export const encodeLargeHeaderRead = (key: Uint8Array): Uint8Array =>
  encodeProgram({ commands: [nativeCommand(['getvalue', bufferOf(key), 'header'])] })

/**
 * The reply has an index of `largeWriteOutcomes`, the version that the condition found, and no value. A failed `keep` with a `ttl` reports
 * neither what it found nor the version. The result is a copy, so the caller may reuse its arrays.
 */
export function encodeLargeWrite(given: Uint8Array, { bytes, condition, ttl, mode }: LargeWrite): Uint8Array {
  const version = condition.type === 'ifVersion' ? condition.version : 0
  const key = bufferOf(given)
  const write = nativeCommand([
    'setvalue',
    key,
    bufferOf(bytes),
    condition.type,
    String(version),
    String(ttl),
    mode,
  ])
  if (mode !== 'keep' || ttl === 0) return encodeLargeProgram({ commands: [write] })
  // No mode of `setvalue` keeps the pin alone, so a transaction sets the deadline too. It watches the key, or `pexpire` would run after a
  // failed condition.
  assert(condition.type === 'ifVersion', 'only a version can be watched')
  const commands = [write, nativeCommand(['pexpire', key, String(ttl)])]
  return encodeLargeProgram({ commands, isTransaction: true, watched: [{ key, version }] })
}

/** A failed condition has found a value, or else nothing or a placeholder. */
export const largeWriteOutcomes = { written: 0, foundValue: 1, foundNoValue: 2 } as const

/**
 * The value is a view of `bytes`.
 * @throws BadFrameError
 */
export function decodeLargeValueReply(bytes: Uint8Array): LargeValueReply {
  const reply = decodeProgramReply(bytes)
  if (reply.type === 'watchFailed')
    return { type: 'fields', integers: [largeWriteOutcomes.foundNoValue, 0], value: null }
  if (reply.type === 'failed' || reply.type === 'tooLarge') return { type: 'error', error: reply.error }
  const first = reply.type === 'ran' ? reply.replies[0] : undefined
  return first instanceof ErrorReply ? { type: 'error', error: first } : valueReplyOf(first)
}

/**
 * Decodes the reply of a command that returns some integers, and then a stored value.
 * @throws BadFrameError
 */
export function valueReplyOf(reply: Reply | undefined): ValueReply {
  const fields: readonly Reply[] = Array.isArray(reply) ? reply : []
  const [integers, last] = [fields.slice(0, -1), fields.at(-1)]
  if (!integers.every((one) => typeof one === 'number')) throw new BadFrameError('expected integers')
  if (last === null) return { type: 'fields', integers, value: null }
  if (typeof last === 'number') return { type: 'fields', integers, value: { type: 'integer', integer: last } }
  if (!Buffer.isBuffer(last)) throw new BadFrameError('expected a value')
  // A codec must get the same type of bytes as after a read of a small value.
  return {
    type: 'fields',
    integers,
    value: { type: 'bytes', bytes: new Uint8Array(last.buffer, last.byteOffset, last.length) },
  }
}
