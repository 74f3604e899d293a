// The body of an operation: what its user asks of the key.
import type { Change, CommandBody, RelaxedRead } from '@quorate/protocol'

export type UserBody = CommandBody | BoundedCount | ReadBody

/**
 * An `incr` with a `ttl`. The command `begin`, which creates the count with its deadline, travels in front of the `incr` in the same
 * section. The shard applies both in one step at one time, so nothing expires, is evicted or is written by others between the two; and
 * both are executed, repeated and refused as one.
 */
export interface BoundedCount extends Extract<CommandBody, { op: 'incr' }> {
  readonly begin: CommandBody
}

export interface ReadBody {
  readonly op: 'get'
  /** How the read may be relaxed; null for a linearizable read. */
  readonly how: RelaxedRead | null
  /** The read uses the client's near cache, if there is one. */
  readonly isNear: boolean
}

export const isStaleRead = (how: RelaxedRead | null): boolean => how?.consistency === 'stale'

/** Returns true for a write that may be answered with a condition that did not hold. */
export function isConditional(body: Exclude<UserBody, ReadBody>): boolean {
  if (body.op === 'incr') return false
  const parts = body.op === 'transact' ? body.changes : [body]
  return parts.some(({ condition }) => condition.type !== 'always')
}

/** Returns how many bytes the body has besides its key. */
export function valueBytesOf(body: UserBody | Change): number {
  if (body.op === 'transact')
    return body.changes.reduce((sum, change) => sum + change.key.length + valueBytesOf(change), 0)
  return body.op === 'set' && body.value.type === 'bytes' ? body.value.bytes.byteLength : 0
}
