// Validates a write before it reaches its shard: it must be well-formed, authorized, and have an acceptable deadline.
import { BadFrameError, type GroupId, limits, type SectionHeader, validateSection } from '@quorate/protocol'
import { type Caller, mayChangePages, mayPropose } from '../../access/caller.ts'
import type { Rejection } from '../../base/overloads.ts'

export type Admission =
  | { readonly type: 'admitted'; readonly header: SectionHeader }
  | { readonly type: 'refused'; readonly code: Rejection }
  /** The caller's token does not allow the write. */
  | { readonly type: 'denied' }
  /** The deadline is out of range. The refusal carries the leader's log clock, so that the client can correct it. */
  | { readonly type: 'late'; readonly leaderTime: number }

export interface AdmissionContext {
  readonly group: GroupId
  readonly caller: Caller
  /** The leader's current log clock, or null if another replica leads and will check the deadline itself. */
  readonly leaderTime: number | null
}

export function admitWrite(section: Uint8Array, context: AdmissionContext): Admission {
  const header = headerOf(section)
  if (header === null || header.group !== context.group) return { type: 'refused', code: 'BAD_FRAME' }
  if (!mayPropose(context.caller, section)) return { type: 'denied' }
  if (header.hasPages && !mayChangePages(context.caller, section)) return { type: 'denied' }
  const { leaderTime } = context
  if (leaderTime !== null && !isDeadlineValid(header, leaderTime)) return { type: 'late', leaderTime }
  return { type: 'admitted', header }
}

/** Returns null if the bytes are not a valid client section. */
function headerOf(section: Uint8Array): SectionHeader | null {
  try {
    return validateSection(section, { origin: 'client' })
  } catch (error) {
    if (error instanceof BadFrameError) return null
    throw error
  }
}

/**
 * Returns false if the section's deadline (`notAfter`) is unacceptable:
 * - It may be at most 60 s ahead, plus the tolerated clock skew.
 * - An expired command is accepted, because only the state machine can determine whether it is a retry.
 * - An expired `openSession` is refused, because it is never a retry. A client that does not know the leader's time yet sends 0, and learns
 *   the time from the refusal.
 */
function isDeadlineValid({ kind, notAfterMax }: SectionHeader, leaderTime: number): boolean {
  if (isTooFarAhead(notAfterMax, leaderTime)) return false
  return kind !== 'openSession' || notAfterMax >= leaderTime
}

export const isTooFarAhead = (notAfter: number, leaderTime: number): boolean =>
  notAfter > leaderTime + limits.operationTimeoutMsMax + limits.clockSkewMs
