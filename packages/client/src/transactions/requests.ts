// The requests of a transaction: a round of reads, and the commit. Without collections they are a `get` and a `transact`, and with them
// programs (docs/internals/transactions.md, "Collections").
import assert from 'node:assert/strict'
import {
  conflictReply,
  encodeProgram,
  entryReadCommand,
  ErrorReply,
  outcomeOfValue,
  type ProgramCommand,
  transactCommand,
  type TransactionChange,
} from '@quorate/protocol'
import type { Duration } from '../api/duration.ts'
import type { OperationOptions } from '../api/options.ts'
import type { ProgramOperation, ReadBody, SnapshotRead } from '../calls/operation-body.ts'
import { transacted } from '../calls/outcome.ts'
import { succeeded, unexpected } from '../collections/replies.ts'
import type { KeyOperations } from '../dispatch/user-operations.ts'
import type { ReadCorrections } from '../observe/read-corrections.ts'
import type { ReadAtOnce } from './read-set.ts'
import { storedEntryIn, storedEntryOf } from './stored-entry.ts'

type Options = OperationOptions<Duration>

export interface Commit {
  /** One for each key of the run, in wire order. */
  readonly changes: readonly TransactionChange[]
  /** Invariant: at least one. */
  readonly writtenKeys: readonly Uint8Array[]
  /** The conditions on hashes whose fields expire. */
  readonly checks: readonly ProgramCommand[]
  /** The changes of collections, which follow `changes`. */
  readonly commands: readonly ProgramCommand[]
}

export function readKeys(
  operations: KeyOperations,
  keys: readonly Uint8Array[],
  options: Options,
  corrections: ReadCorrections,
): ReturnType<ReadAtOnce> {
  const snapshot: SnapshotRead = { keys, answers: [] }
  const body: ReadBody = { op: 'get', how: null, isNear: false, keepsHead: true, snapshot }
  const key = keys.at(-1) ?? assert.fail('nothing to read')
  return operations.run(key, body, options, (last) => {
    const entries = [...snapshot.answers, last].map((answer) => {
      assert(answer.type === 'applied', 'a shard has answered only some keys of one slot')
      const { result, position } = answer
      // As with `update`, these reads say nothing about how well the cache serves.
      corrections.recount(outcomeOfValue(result.type === 'entry' ? result.value : null), 'nothing')
      return storedEntryOf(result, position.t)
    })
    return { entries, replies: [] }
  })
}

export async function readWithCollections(
  operations: KeyOperations,
  keys: readonly Uint8Array[],
  reads: readonly ProgramCommand[],
  options: Options,
): ReturnType<ReadAtOnce> {
  const commands = [...keys.map(entryReadCommand), ...reads]
  const body = encodeProgram({ commands, isTransaction: true, isUncounted: true }, true)
  const replies = await operations.runProgram(
    { body, isReadOnly: true, keys: keys as ProgramOperation['keys'] },
    options,
  )
  const entries = keys.map((_, at) => storedEntryIn(succeeded(replies[at])))
  return replies.length === commands.length ? { entries, replies: replies.slice(keys.length) } : unexpected()
}

export function sendCommit(
  operations: KeyOperations,
  commit: Commit,
  options: Options,
): Promise<{ readonly applied: boolean }> {
  const { changes, checks, commands } = commit
  if (checks.length + commands.length > 0) return commitAsProgram(operations, commit, options)
  const [{ key }] = changes as [TransactionChange]
  return operations.run(key, { op: 'transact', changes }, options, transacted)
}

async function commitAsProgram(
  operations: KeyOperations,
  { changes, writtenKeys, checks, commands }: Commit,
  options: Options,
): Promise<{ readonly applied: boolean }> {
  const all = [...checks, transactCommand(changes), ...commands]
  const body = encodeProgram(
    { commands: all, isTransaction: true, abortsOnError: true, isUncounted: true },
    true,
  )
  const checkedKeys = changes.flatMap(({ op, key }) => (op === 'check' ? [key] : []))
  const keys = writtenKeys as ProgramOperation['keys']
  const [reply] = await operations.runProgram({ body, isReadOnly: false, keys, checkedKeys }, options)
  if (reply instanceof ErrorReply && reply.text === conflictReply.text) return { applied: false }
  succeeded(reply)
  return { applied: true }
}
