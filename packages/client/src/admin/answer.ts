// Parses a node's response to an admin operation, and converts refusals to errors.
import {
  type ClusterView,
  type ErrorCode,
  type OperationRefusal,
  type Outcome,
  overloadReasons,
  QuorateError,
} from '@quorate/protocol'
import { PROTOCOL_HINT, REPLACED_HINT } from '../calls/failures.ts'

/** The reason why an admin operation failed. */
export interface AdminRefusal {
  readonly code: ErrorCode
  readonly outcome: Outcome
  readonly message: string
  readonly cause?: unknown
}

/** Maps admin refusal codes to public error codes, reusing the general codes where the meaning is the same. */
const codes: Readonly<Record<OperationRefusal, ErrorCode>> = {
  BAD_REQUEST: 'ARGUMENT_INVALID',
  UNKNOWN_NODE: 'UNKNOWN_NODE',
  UNKNOWN_SHARD: 'UNKNOWN_SHARD',
  STALE: 'STALE',
  UNSAFE: 'UNSAFE',
  MIXED_VERSIONS: 'MIXED_VERSIONS',
  NOT_ALLOWED: 'NOT_ALLOWED',
  NO_LEADER: 'NO_LEADER',
  OVERLOADED: 'OVERLOADED',
  UNKNOWN: 'TIMEOUT',
}

/**
 * Validates the response, because it may come from a newer version. A malformed response proves nothing about the operation, so the outcome
 * is `unknown`.
 */
export function parseAdminAnswer(json: string): { readonly view: ClusterView | null } | AdminRefusal {
  const { ok, view, code, message } = fieldsOf(json)
  if (ok === true && (view === null || isView(view))) return { view }
  if (ok !== false || typeof code !== 'string' || typeof message !== 'string')
    return {
      code: 'BAD_FRAME',
      outcome: 'unknown',
      message: 'the node sent a malformed answer to an admin request',
    }
  if (!Object.hasOwn(codes, code)) return { code: 'UNSAFE', outcome: 'not-done', message }
  const outcome = code === 'UNKNOWN' ? 'unknown' : 'not-done'
  return { code: codes[code as OperationRefusal], outcome, message }
}

function fieldsOf(json: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(json)
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {}
  } catch {
    return {}
  }
}

function isView(view: unknown): view is ClusterView {
  if (typeof view !== 'object' || view === null) return false
  const { basis, nodes, underWay, next } = view as Record<string, unknown>
  return typeof basis === 'string' && [nodes, underWay, next].every(Array.isArray)
}

export function errorOf({ code, outcome, message, cause }: AdminRefusal): QuorateError {
  const hint =
    outcome === 'unknown'
      ? 'the change may still take effect: check the state of the cluster before you retry'
      : hints.get(code)
  return new QuorateError(code, outcome, message, { hint, ...(cause === undefined ? {} : { cause }) })
}

const hints: ReadonlyMap<ErrorCode, string> = new Map([
  ['OVERLOADED', overloadReasons.admin_limit.advice],
  ['STALE', 'nothing was changed: plan again, and apply the new plan'],
  ['PROTOCOL_VERSION', PROTOCOL_HINT],
  ['WRONG_CLUSTER', REPLACED_HINT],
  ['MIXED_VERSIONS', 'nothing was changed: upgrade the other nodes first'],
  ['NO_LEADER', 'nothing was changed: a majority of the nodes that host the meta group must be running'],
  [
    'CANNOT_CONNECT',
    'check that the nodes are running and that their client addresses can be reached from here',
  ],
])
