// Classifies failures by error code, and builds the error messages for the user.
import {
  describeOverload,
  type ErrorCode,
  limits,
  type Outcome,
  type OverloadReason,
  overloadReasons,
  QuorateError,
} from '@quorate/protocol'
import { capacityCodes, unservedCodes } from '../api/unavailable.ts'
import type { Call } from './call.ts'
import type { Failure } from './outcome.ts'

export const timedOut: Failure = { code: 'TIMEOUT', message: 'the deadline passed' }
export const windowFull: Failure = {
  code: 'TIMEOUT',
  message: `${timedOut.message} while the write waited for this client's earlier writes to its shard`,
}
export const behindEarlierCall: Failure = {
  code: 'TIMEOUT',
  message: `${timedOut.message} while the call waited for this client's earlier call on its key`,
}
export const behindBusyKey: Failure = {
  code: 'OVERLOADED',
  message: "the write has waited for most of its timeout behind this client's earlier writes of its key",
  hint: 'nothing happened: write less to this key, or more in each call, as with addMany',
}
/** Like `windowFull`, while the shard was answering. The cause lets `isWriteRefused` tell that from an outage. */
export const windowBusy = (): Failure => ({
  ...windowFull,
  cause: new QuorateError(
    'OVERLOADED',
    'not-done',
    'the client writes more than the shard or the network can take',
  ),
})
export const clientClosed: Failure = { code: 'CLOSED', message: 'the client was closed' }
export const noNodeAnswered: Failure = { code: 'CANNOT_CONNECT', message: 'no node has answered yet' }
export const unassigned: Failure = { code: 'NO_LEADER', message: 'the key is not assigned to any shard' }
export const sessionUnneeded: Failure = { code: 'WRONG_SHARD', message: 'the session is no longer needed' }

export const callAborted: Failure = { code: 'ABORTED', message: 'the operation was aborted' }

export const aborted = (signal: AbortSignal): Failure => ({ ...callAborted, cause: signal.reason })

export function clientOverloaded(operations: number, bytes: number): Failure {
  const cause = `${operations} operations (${bytes} bytes) are in flight in this client`
  return {
    code: 'OVERLOADED',
    reason: 'client_requests',
    message: describeOverload('client_requests', cause),
  }
}

export const REPLACED_HINT: string =
  'a client never switches to another cluster: if the cluster was rebuilt, restart the application or connect again; otherwise check the addresses'

export const PROTOCOL_HINT: string =
  "this client needs nodes of release 0.12.0 or later: upgrade the nodes first (docs/operations/upgrade.md), or use the client of the nodes' release"

const invalidValueCodes = ['VALUE_INVALID', 'VALUE_TOO_LARGE'] as const

const unreachableCodes: ReadonlySet<ErrorCode> = new Set([...unservedCodes, 'CLOSED'])
const uncacheableCodes: ReadonlySet<ErrorCode> = new Set(invalidValueCodes)
const refused: ReadonlySet<ErrorCode> = new Set([...invalidValueCodes, ...capacityCodes, 'ARGUMENT_INVALID'])

/** Whether the responding node is not the shard's leader, or knows of no leader. */
const isLeaderless = ({ code }: Failure): boolean => code === 'NO_LEADER' || code === 'NOT_LEADER'

/** Prefers an earlier "no leader" refusal to a connection error. It is more informative, for example when the majority is down. */
export const afterUnsent = (known: Failure | null, failure: Failure): Failure =>
  known !== null && isLeaderless(known) ? { ...known, elsewhere: failure.message } : failure

/** Keeps the leader's overload error if the new failure is only a follower's redirect back to the leader. */
export const afterSent = (known: Failure | null, failure: Failure, leader: string | null): Failure =>
  failure.code === 'NOT_LEADER' && leader !== null && known?.reason !== undefined ? known : failure

/**
 * Whether the failure means that the call did not reach the shard's leader. Other refusals come from a leader that is merely busy or full.
 */
export const isLeaderUnreachable = ({ code }: Failure): boolean => unreachableCodes.has(code)

/** Whether the error means that the value can never be stored, because it is invalid or too large. */
export const isUncacheable = (error: unknown): error is QuorateError =>
  error instanceof QuorateError && uncacheableCodes.has(error.code)

/**
 * Returns true if a write was refused for its value or its options, or because the cluster is busy or full. The key then keeps its old
 * value. If you must not serve that value, delete the key; deleting works even while the disks are full. Returns false if the cluster was
 * unreachable or had no leader, and for anything that is not a `QuorateError`.
 */
export const isWriteRefused = (error: unknown): boolean =>
  error instanceof QuorateError &&
  (refused.has(error.code) ||
    (error.code === 'TIMEOUT' && error.outcome === 'not-done' && isWriteRefused(error.cause)))

/**
 * Returns the failure to report to the user for a call that ends with `failure`; `last` is the failure of its last attempt. If the deadline
 * passed and no attempt can still take effect, the last refusal is reported, because it is more informative than a timeout.
 */
export function explain(failure: Failure, last: Failure | null, outcome: Outcome): Failure {
  if (failure !== timedOut || last === null) return failure
  if (outcome === 'unknown')
    return { ...failure, message: `${failure.message}; last error: ${last.message}`, cause: last.cause }
  const message = last.elsewhere === undefined ? last.message : `${last.message}; ${last.elsewhere}`
  return { ...last, message, code: codeForUser(last.code) }
}

/** Maps a refusal's code to the code that the user sees. `NOT_LEADER` describes a single node, so it is reported as `NO_LEADER`. */
export const codeForUser = (code: ErrorCode): ErrorCode => (code === 'NOT_LEADER' ? 'NO_LEADER' : code)

/** Returns a message suffix that names the missing permission. */
export function refusalCause(call: Call, code: ErrorCode, quote: (key: Uint8Array) => string): string {
  if (code !== 'NOT_ALLOWED') return ''
  return `: the token does not give the right to ${call.kind === 'read' ? 'read' : 'write'}${call.target(quote)}`
}

/** Returns a message suffix that explains an overload, if the node gave a reason. */
export const overloadCause = (reason: OverloadReason | undefined): string =>
  reason === undefined ? '' : `: ${describeOverload(reason)}`

export function errorOf(failure: Failure, outcome: Outcome): QuorateError {
  return new QuorateError(failure.code, outcome, failure.message, {
    hint: hintFor(failure, outcome),
    ...(failure.cause === undefined ? {} : { cause: failure.cause }),
  })
}

function hintFor(failure: Failure, outcome: Outcome): string {
  if (outcome === 'unknown')
    return `the write may have happened, or may still happen up to ${limits.clockSkewMs} ms after the deadline: wait that long, then read the key to check`
  if (failure.reason !== undefined) return overloadReasons[failure.reason].advice
  return failure.hint ?? hints.get(failure.code) ?? 'nothing happened: it is safe to try again'
}

const hints: ReadonlyMap<ErrorCode, string> = new Map([
  ['NOT_ALLOWED', 'nothing happened: use a valid token that allows this operation on these keys'],
  [
    'CANNOT_CONNECT',
    'check that the nodes are running and that their client addresses can be reached from here',
  ],
  ['NO_LEADER', 'the key’s shard has no leader, or none that can be reached from here: see `quorate status`'],
  [
    'MIXED_VERSIONS',
    'this operation needs a finalized upgrade: upgrade all nodes, then run `quorate finalize-upgrade`',
  ],
  ['VALUE_TOO_LARGE', 'nothing happened: lift the limit that the message names, or store a smaller value'],
  ['TOO_OLD', 'raise maxAge, or use a linearizable read'],
  [
    'OVERLOADED',
    "try again later with fewer concurrent requests; if entries with `evict: false` have filled a tenth of their shard's share of the size limit, delete some",
  ],
  ['WRONG_CLUSTER', REPLACED_HINT],
  ['PROTOCOL_VERSION', PROTOCOL_HINT],
  ['DISK_FULL', 'free up disk space on the nodes; reads and deletes still work'],
])

export function databaseFull(number: number): QuorateError {
  const cause = `database ${number} has reached its limit (half of maxBytes), and its eviction policy cannot make room`
  return new QuorateError('OVERLOADED', 'not-done', describeOverload('protected_entries', cause), {
    hint: `delete keys, or raise maxBytes; if the database is a cache, run: quorate redis --eviction-policy ${number}=allkeys-lru`,
  })
}
