// The body of an operation: what its user asks of the key.
import type { Change, CommandBody, RelaxedRead } from '@quorate/protocol'
import { isKeyCommand } from '@quorate/protocol'
import type { CommandSequence } from '../api/command-sequence.ts'

export type OperationBody = CommandBody | CommandSequence | ReadBody

export interface ReadBody {
  readonly op: 'get'
  /** How the read may be relaxed; null for a linearizable read. */
  readonly how: RelaxedRead | null
  /** The read uses the client's near cache, if there is one. */
  readonly isNear: boolean
}

export const isStaleRead = (how: RelaxedRead | null): boolean => how?.consistency === 'stale'

/** Returns true for a write that may be answered with a condition that did not hold. */
export function isConditional(body: Exclude<OperationBody, ReadBody>): boolean {
  if (isKeyCommand(body)) return body.condition.type !== 'always'
  return body.op === 'transact' && body.changes.some(({ condition }) => condition.type !== 'always')
}

/** Returns how many bytes the body has besides its key. */
export function valueBytesOf(body: OperationBody | Change): number {
  if (body.op === 'transact')
    return body.changes.reduce((sum, change) => sum + change.key.length + valueBytesOf(change), 0)
  const own = body.op === 'set' && body.value.type === 'bytes' ? body.value.bytes.byteLength : 0
  return 'before' in body ? body.before.commands.reduce((sum, one) => sum + valueBytesOf(one), own) : own
}
