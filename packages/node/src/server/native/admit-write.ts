// What a write has to be before its shard sees it: well-formed, allowed, and neither too late nor too early.
import { BadFrameError, type GroupId, limits, type SectionHeader, validateSection } from '@quorate/protocol'
import { type Caller, mayPropose } from '../access/caller.ts'
import type { Service } from '../service.ts'
import type { Rejection } from '../../base/overloads.ts'

export type Admission =
  | { readonly type: 'admitted'; readonly header: SectionHeader }
  | { readonly type: 'refused'; readonly code: Rejection }
  /** The caller's token does not allow it. */
  | { readonly type: 'denied' }
  /** The client learns L from the refusal. */
  | { readonly type: 'late'; readonly leaderTime: number }

export interface WriteContext {
  readonly group: GroupId
  readonly caller: Caller
  /** L; null if another replica leads, which looks at the time itself. */
  readonly leaderTime: number | null
  readonly service: Pick<Service, 'levelRefusal'>
}

export function admitWrite(section: Uint8Array, context: WriteContext): Admission {
  const header = headerOf(section)
  if (header === null || header.group !== context.group) return { type: 'refused', code: 'BAD_FRAME' }
  if (!mayPropose(context.caller, section)) return { type: 'denied' }
  const levelRefusal = header.level === 0 ? null : context.service.levelRefusal(header.level)
  if (levelRefusal !== null) return { type: 'refused', code: levelRefusal }
  const { leaderTime } = context
  if (leaderTime !== null && !isDeadlineValid(header, leaderTime)) return { type: 'late', leaderTime }
  return { type: 'admitted', header }
}

/** Returns null for bytes that are no section of a client. */
function headerOf(section: Uint8Array): SectionHeader | null {
  try {
    return validateSection(section, { origin: 'client' })
  } catch (error) {
    if (error instanceof BadFrameError) return null
    throw error
  }
}

/**
 * Returns false if a command cannot be accepted at this time. Its `notAfter` may be at most 60 s ahead, and as much more as clocks may
 * differ. A command that is too late goes on to apply, which knows whether it is a repetition. The opening of a session is never one: a
 * client that does not know L yet sends 0, and the refusal tells it L.
 */
function isDeadlineValid({ kind, notAfterMax }: SectionHeader, leaderTime: number): boolean {
  if (notAfterMax > leaderTime + limits.operationTimeoutMsMax + limits.clockSkewMs) return false
  return kind !== 'openSession' || notAfterMax >= leaderTime
}
