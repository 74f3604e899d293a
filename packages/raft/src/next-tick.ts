// Computes when a tick can next have an effect, so that the host can skip earlier ticks.
import type { ReplicaId } from './configuration.ts'
import { PROBE_RETRY_MS } from './limits.ts'
import { isRecentlyActive } from './progress.ts'
import type { Progress } from './progress.ts'
import { quorumValue } from './quorum.ts'
import type { RaftState } from './raft-state.ts'

/**
 * Returns the earliest time at which a tick can have an effect, assuming that heartbeats and confirmations keep arriving. Returns Infinity
 * if no tick is needed.
 *
 * `confirmedAt` gives the time of a peer's last confirmation, even if the host has not passed that confirmation to the core yet.
 */
export function nextTickAt(replica: RaftState, confirmedAt: (peer: ReplicaId) => number): number {
  const { role } = replica
  if (role.name === 'follower') return role.leader === null ? replica.electionDeadline : Infinity
  if (role.name !== 'leader') return replica.electionDeadline
  let at = role.transfer?.endsAt ?? Infinity
  for (const [peer, progress] of role.progress) {
    const live =
      isRecentlyActive(progress, replica.now, replica.limits) ||
      replica.now - confirmedAt(peer) < replica.limits.checkQuorumMs
    at = Math.min(at, retryAt(replica, progress, live))
  }
  return at
}

/** Returns the time at which, if no further messages arrive, a follower gives up on its leader or a leader steps down. */
export function silentAt(replica: RaftState): number {
  const { role, self, limits } = replica
  if (role.name === 'follower') return role.leader === null ? Infinity : replica.electionDeadline
  if (role.name !== 'leader') return Infinity
  const lastContactAt = quorumValue(replica.log.configuration, (voter) =>
    voter === self ? Infinity : (role.progress.get(voter)?.heardAt ?? -Infinity),
  )
  return lastContactAt + limits.checkQuorumMs
}

/**
 * Returns when `retryAppends` will next act for this peer. The result may be too early if the peer stops responding meanwhile, but is never
 * too late.
 */
function retryAt(replica: RaftState, progress: Progress, live: boolean): number {
  const { state, nextIndex } = progress
  const { log, limits } = replica
  if (state.kind === 'snapshot') return Infinity
  // The peer needs a snapshot, but the leader does not request it until the peer responds again.
  if (state.kind === 'probe' && nextIndex <= log.compactedIndex && !live) return Infinity
  if (state.kind === 'replicate' && state.inflight.appends.length === 0 && nextIndex > log.lastIndex) {
    return Infinity
  }
  const lastTraffic = Math.max(progress.appendSentAt, progress.appendAnsweredAt)
  return lastTraffic + (live ? PROBE_RETRY_MS : limits.electionTimeoutMsMax)
}
