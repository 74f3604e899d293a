// The error codes which mean that the cluster is away (docs/guide/client.md, "When the cache is away").
import { type ErrorCode, QuorateError } from '@quorate/protocol'

export const unservedCodes: readonly ErrorCode[] = [
  'CANNOT_CONNECT',
  'LEADERSHIP_LOST',
  'NO_LEADER',
  'NOT_LEADER',
  'REPLICA_STOPPED',
  'TIMEOUT',
]
export const capacityCodes: readonly ErrorCode[] = ['DISK_FULL', 'OVERLOADED']

const unavailableCodes: ReadonlySet<ErrorCode> = new Set([
  ...unservedCodes,
  ...capacityCodes,
  'LATE',
  'MOVED',
  'SESSION_EXPIRED',
  'SESSION_WINDOW',
  'SESSIONS_FULL',
  'WRONG_CLUSTER',
  'WRONG_SHARD',
])

/** Whether the error means that the cluster is currently unavailable, as opposed to a caller's mistake or cancellation. */
export const isUnavailable = (error: unknown): boolean =>
  error instanceof QuorateError && unavailableCodes.has(error.code)
