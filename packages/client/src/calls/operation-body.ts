// The body of an operation: the read or write to perform on its key.
import type { TransactionChange, CommandBody, RelaxedRead } from '@quorate/protocol'
import { type Answer, isKeyCommand } from '@quorate/protocol'
import type { CommandSequence } from '../api/command-sequence.ts'
import type { Key } from '../api/options.ts'

export type OperationBody = CommandBody | CommandSequence | ReadBody

export interface ReadBody {
  readonly op: 'get'
  /** The method that the read's errors name. Default `get`. */
  readonly method?: 'get' | 'getEntry' | 'has'
  /** The options of a lease or stale read; null for a linearizable read. */
  readonly how: RelaxedRead | null
  /** Whether the read uses the client's near cache, if it has one. */
  readonly isNear: boolean
  /** If true, the read returns the head of a large value instead of fetching the value. */
  readonly keepsHead?: boolean
  /** If true, the answer may have only the header of the value. Such an answer must never enter the near cache. */
  readonly isHeaderRead?: boolean
  readonly snapshot?: SnapshotRead
}

/** A linearizable read of several keys of one slot. They travel in one request, so the answers show one moment. */
export interface SnapshotRead {
  /** The last one is the key of the operation. */
  readonly keys: readonly Uint8Array[]
  /** The answers for the other keys. Set just before the call receives the last answer. */
  answers: readonly Answer[]
}

/** A program that an application's call consists of: a call on a collection, or a step of a transaction that uses one. */
export interface ProgramOperation {
  /** A body with the flag `hasMainThreadBudget`. */
  readonly body: Uint8Array
  readonly isReadOnly: boolean
  /** True if the program only adds to a collection, so that a full shard would probably refuse it. */
  readonly isAddition?: boolean
  /** The keys that the program reads, or else changes. They are in one slot, and nobody modifies the arrays. */
  readonly keys: readonly [Uint8Array, ...Uint8Array[]]
  /** The keys on which a writing program has a condition. They may be among `keys` too. */
  readonly checkedKeys?: readonly Uint8Array[]
}

export const methodOf = (body: OperationBody): string =>
  body.op === 'get' ? (body.method ?? 'get') : body.op

/** A transaction is routed by its first key, but no single key of it fails. */
export const singleKeyOf = (body: OperationBody, key: Key): Key | undefined =>
  body.op === 'transact' || (body.op === 'get' && body.snapshot !== undefined) ? undefined : key

export const isStaleRead = (how: RelaxedRead | null): boolean => how?.consistency === 'stale'

/** Whether the write has a condition that can fail. */
export function isConditional(body: Exclude<OperationBody, ReadBody>): boolean {
  if (isKeyCommand(body)) return body.condition.type !== 'always'
  return body.op === 'transact' && body.changes.some(({ condition }) => condition.type !== 'always')
}

/** Returns the payload size of the operation, excluding its key. */
export function valueBytesOf(body: OperationBody | TransactionChange): number {
  if (body.op === 'get') return 0
  if (body.op === 'transact')
    return body.changes.reduce((sum, change) => sum + change.key.length + valueBytesOf(change), 0)
  const own = body.op === 'set' && body.value.type === 'bytes' ? body.value.bytes.byteLength : 0
  return 'before' in body ? body.before.commands.reduce((sum, one) => sum + valueBytesOf(one), own) : own
}
