// Decides what follows a refusal: another attempt, where and when, or the end.
import type { ErrorCode } from '@quorate/protocol'
import { BACKOFF_MS_MAX, BACKOFF_MS_MIN, OVERLOAD_ROUNDS_MAX } from '../limits.ts'
import type { Call } from './call.ts'

/**
 * `elsewhere`: ask the leader that was named, or the next replica, at once. `later`: try again after a backoff. `remap`: fetch a newer map
 * first. `rename`: take another name, as this one is used up. `again`: try the same node at once, with the log time just learned.
 * `end`: give up, as another attempt would be refused too.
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
      return 'end'
  }
}

/** Whether the next attempt begins at once, as it asks another node or says something else. */
export const retriesImmediately = (reaction: RetryAction): boolean =>
  reaction === 'elsewhere' || reaction === 'rename' || reaction === 'again'

/** Whether an operation without an open attempt ends with this refusal: more attempts would only delay the same answer. */
export function isFinal(code: ErrorCode): boolean {
  return retryActionFor(code) === 'end' || code === 'DISK_FULL'
}

/**
 * Returns how long a call waits before its next attempt. The time doubles with each of the `failedRounds` through all nodes, or with each
 * further refusal for lack of room. `random` is from 0 to below 1.
 */
export function backoffMs(
  { overloadCount }: Pick<Call, 'overloadCount'>,
  failedRounds: number,
  random: number,
): number {
  const rounds = Math.max(failedRounds, Math.min(overloadCount - 1, OVERLOAD_ROUNDS_MAX))
  return (BACKOFF_MS_MIN + (BACKOFF_MS_MAX - BACKOFF_MS_MIN) * random) * 2 ** rounds
}
