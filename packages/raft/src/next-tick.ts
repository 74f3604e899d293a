// Says when a tick can next have an effect, so that a host may leave out the others.
import type { ReplicaId } from './configuration.ts'
import { PROBE_RETRY_MS } from './limits.ts'
import { isRecentlyActive } from './progress.ts'
import type { Progress } from './progress.ts'
import { quorumValue } from './quorum.ts'
import type { Replica } from './replica.ts'

/**
 * Returns the earliest moment at which a tick can have an effect, whatever is heard until then; Infinity if none can. `confirmedAt` says
 * when the host heard a confirmation of the peer that it may not have stepped yet.
 */
export function nextTickAt(replica: Replica, confirmedAt: (peer: ReplicaId) => number): number {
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

/** Returns the moment from which a tick gives up leadership, another's or the own, if nothing more is heard. */
export function silentAt(replica: Replica): number {
  const { role, self, limits } = replica
  if (role.name === 'follower') return role.leader === null ? Infinity : replica.electionDeadline
  if (role.name !== 'leader') return Infinity
  const lastContactAt = quorumValue(replica.log.configuration, (voter) =>
    voter === self ? Infinity : (role.progress.get(voter)?.heardAt ?? -Infinity),
  )
  return lastContactAt + limits.checkQuorumMs
}

/** Returns when `retryAppends` will act. The result may be early, if the peer falls silent until then, but never late. */
function retryAt(replica: Replica, progress: Progress, live: boolean): number {
  const { state, nextIndex } = progress
  const { log, limits } = replica
  if (state.kind === 'snapshot') return Infinity
  // The peer's snapshot is not wanted before the peer is heard again.
  if (state.kind === 'probe' && nextIndex <= log.compactedIndex && !live) return Infinity
  if (state.kind === 'replicate' && state.inflight.appends.length === 0 && nextIndex > log.lastIndex) {
    return Infinity
  }
  const lastTraffic = Math.max(progress.appendSentAt, progress.appendAnsweredAt)
  return lastTraffic + (live ? PROBE_RETRY_MS : limits.electionTimeoutMsMax)
}
