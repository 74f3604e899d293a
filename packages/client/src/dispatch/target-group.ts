// Which shard a call goes to while its slot moves.
import type { GroupId } from '@quorate/protocol'
import type { Call } from '../calls/call.ts'
import { leaveWindow } from '../calls/leave-window.ts'
import type { Topology } from '../route/topology.ts'

/**
 * Returns the group for the next attempt. Normally this is `wanted`, the key's current shard, and a call whose key has moved releases its
 * old sequence number. While an earlier attempt may still take effect, the call stays with its session's shard instead, because no other
 * shard knows its sequence number.
 */
export function targetGroupOf(call: Call, wanted: GroupId): GroupId {
  const { session } = call
  if (session === null || session.id.group === wanted) return wanted
  if (call.openAttempts > 0) return session.id.group
  leaveWindow(call)
  return wanted
}

/** Whether a redirect for a moving slot sent the call to this group, in which case the slot may not have arrived yet. */
export const isArrivingAt = (topology: Topology, call: Call, group: GroupId): boolean =>
  topology.isHintTarget(group) && call.groupIn(topology) === group
