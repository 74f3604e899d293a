// The internal commands with which a native transaction reads and commits if it uses collections (docs/internals/transactions.md).
import assert from 'node:assert/strict'
import { bufferOf } from '../bytes/buffer-view.ts'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import type { TransactionChange } from '../command/command.ts'
import { changesBytes, readChanges, writeChanges } from '../section/transaction.ts'
import { nativeCommand, type ProgramCommand } from './body.ts'
import { ErrorReply } from './reply.ts'

/** Ends a commit whose function has read something that has changed. */
export const conflictReply: ErrorReply = new ErrorReply('CONFLICT a condition of the transaction has failed')

/**
 * The reply has the version, the deadline, the log clock, the number of live fields, and the stored value. A missing key has version 0. Of a
 * collection, the value has only the header. The number of fields is 0 unless the key is a hash in which a field has a deadline.
 */
export const entryReadCommand = (key: Uint8Array): ProgramCommand =>
  nativeCommand(['getentry', bufferOf(key)])

/** Fails with `conflictReply` unless `entryReadCommand` would find this number of live fields. */
export const fieldsCheckCommand = (key: Uint8Array, liveFields: number): ProgramCommand =>
  nativeCommand(['checkfields', bufferOf(key), String(liveFields)])

/** Applies changes that are in wire order, or fails with `conflictReply`. */
export function transactCommand(changes: readonly TransactionChange[]): ProgramCommand {
  const { key } = changes[0] ?? assert.fail('a transaction has no changes')
  const writer = new ByteWriter(changesBytes(changes), 'sized')
  writeChanges(writer, changes)
  return nativeCommand(['transact', bufferOf(key), bufferOf(writer.finish())])
}

/** Takes the arguments of `transactCommand`. @throws BadFrameError */
export const decodeChanges = (firstKey: Uint8Array, bytes: Uint8Array): TransactionChange[] =>
  readChanges(new ByteReader(bytes), bytes.length, firstKey, true)
