// Decides whether, where and when to retry after a refusal.
import type { ErrorCode } from '@quorate/protocol'
import { BACKOFF_MS_MAX, BACKOFF_MS_MIN, BACKOFF_ROUNDS_MAX } from '../limits.ts'
import type { Call, Request } from './call.ts'
import type { Failure } from './outcome.ts'

/**
 * - `elsewhere`: retry immediately at the hinted leader or the next replica.
 * - `later`: retry after a backoff.
 * - `remap`: fetch a newer shard map first.
 * - `rename`: retry with a new sequence number, because the current one is no longer usable.
 * - `again`: retry immediately at the same node, with the log time that it just returned.
 * - `end`: give up, because a retry would be refused too.
 */
export type RetryAction = 'elsewhere' | 'later' | 'remap' | 'rename' | 'again' | 'end'

export function retryActionFor(code: ErrorCode): RetryAction {
  switch (code) {
    case 'NOT_LEADER':
    case 'CANNOT_CONNECT':
    case 'CLOSED':
    case 'REPLICA_STOPPED':
    case 'TIMEOUT':
    case 'TOO_OLD':
      return 'elsewhere'
    case 'NO_LEADER':
    case 'OVERLOADED':
    case 'SESSIONS_FULL':
    case 'LATE':
    case 'LEADERSHIP_LOST':
    case 'DISK_FULL':
      return 'later'
    case 'MOVED':
    case 'WRONG_SHARD':
      return 'remap'
    case 'SESSION_EXPIRED':
    case 'SESSION_WINDOW':
    case 'STALE':
      return 'rename'
    case 'NOT_A_NUMBER':
    case 'OVERFLOW':
    case 'KEY_INVALID':
    case 'VALUE_INVALID':
    case 'VALUE_TOO_LARGE':
    case 'ARGUMENT_INVALID':
    case 'UNKNOWN_COMMAND':
    case 'BAD_FRAME':
    case 'PROTOCOL_VERSION':
    case 'WRONG_CLUSTER':
    case 'ABORTED':
    case 'CONFLICT':
    case 'UNKNOWN_NODE':
    case 'UNKNOWN_SHARD':
    case 'UNSAFE':
    case 'MIXED_VERSIONS':
    case 'NOT_ALLOWED':
    case 'LOCK_HELD':
    case 'LOCK_LOST':
    case 'NOT_A_LOCK':
    case 'WRONG_TYPE':
      return 'end'
  }
}

/** Whether the retry needs no backoff, because it uses a different node or a different request. */
export const retriesImmediately = (reaction: RetryAction): boolean =>
  reaction === 'elsewhere' || reaction === 'rename' || reaction === 'again'

/** Whether retrying after this refusal is pointless. The operation then fails, unless an earlier attempt may still take effect. */
export function isFinal(code: ErrorCode): boolean {
  return retryActionFor(code) === 'end' || code === 'DISK_FULL'
}

/**
 * Whether the refusal of a shared call may be due to the slot, the rights, the size or the options of only one of its parts. A missed
 * deadline concerns all parts, which would otherwise return to the busy node with new deadlines.
 */
export const mayConcernOnePart = ({ code, reason }: Failure): boolean =>
  code === 'MOVED' ||
  (code === 'OVERLOADED' && reason !== 'read_deadline') ||
  code === 'NOT_ALLOWED' ||
  code === 'DISK_FULL' ||
  code === 'MIXED_VERSIONS'

/** These reasons concern a whole shard, node or connection. */
const generalOverloads: ReadonlySet<Failure['reason']> = new Set([
  'checkpoint_lag',
  'client_requests',
  'fair_share',
  'node_requests',
  'not_ready',
  'stored_answers',
  'write_queue',
])

/** The Redis port has a request for each connection at most. A carrier could turn into hundreds, and so backs off instead. */
const isWorthSplitting = (call: Call, failure: Failure): boolean =>
  mayConcernOnePart(failure) && !(call.isCarrier && generalOverloads.has(failure.reason))

/** Whether the refusal ends a call that has no open attempt. */
export const endsCall = (call: Call, failure: Failure): boolean =>
  isFinal(failure.code) || (call.isShared && isWorthSplitting(call, failure)) || neverFits(call, failure)

const neverFits = (call: Call, { reason }: Pick<Failure, 'code' | 'reason'>): boolean =>
  reason === 'cache_full' ||
  (reason === 'protected_entries' ? call.failsWhenFull : isTooLargeSnapshot(call, reason))

/** A read of a transaction cannot be split, unlike a batch of reads. */
const isTooLargeSnapshot = (call: Call, reason: Failure['reason']): boolean =>
  reason === 'read_too_large' && call.snapshot !== null

/** Returns what a refusal means for the call that has caused it. */
export function codeOfRefusal(call: Call, { code, reason }: Pick<Failure, 'code' | 'reason'>): ErrorCode {
  return isTooLargeSnapshot(call, reason) ? 'VALUE_TOO_LARGE' : code
}

/** Whether the call should leave its batch, because a shard that has no room for a transaction refuses the whole request. */
export const mayBlockOthers = (call: Call, { reason }: Failure): boolean =>
  call.op === 'transact' && (reason === 'eviction' || reason === 'protected_entries')

/**
 * Returns the delay before a call's next attempt. The delay doubles with each failed round of connecting to all nodes, or with each further
 * `OVERLOADED` refusal. `random` is in [0, 1).
 */
export function backoffMs(
  { overloadCount }: Pick<Call, 'overloadCount'>,
  failedRounds: number,
  random: number,
): number {
  const rounds = Math.min(Math.max(failedRounds, overloadCount - 1), BACKOFF_ROUNDS_MAX)
  return (BACKOFF_MS_MIN + (BACKOFF_MS_MAX - BACKOFF_MS_MIN) * random) * 2 ** rounds
}

/**
 * Whether another call in the request may have caused the refusal, so that this call should be retried alone. One forbidden key or one
 * full quota fails a whole request, and a full disk admits a deletion only among deletions.
 */
export function mayConcernAnotherCall(
  refusal: Pick<Failure, 'code' | 'reason'>,
  call: Call,
  request: Request,
): boolean {
  if (request.commands <= call.commands) return false
  if (refusal.code === 'DISK_FULL') return call.op === 'del'
  return refusal.code === 'NOT_ALLOWED' || neverFits(call, refusal)
}

/** Whether an `OVERLOADED` refusal may be due to the response size. */
export const mayBeTooLarge = ({ reason }: Failure): boolean =>
  reason === 'read_too_large' || reason === 'slow_client' || reason === 'near_invalidation'
