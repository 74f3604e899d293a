// Transfers all leaderships before a graceful shutdown, so that clients wait for one round trip instead of an election.
import type { TransferCause } from '@quorate/cluster'
import type { Runtime } from '@quorate/runtime'
import type { NodeReplica } from '../../replication/group/host.ts'

export interface TransferDeps {
  readonly replicas: { all(): Iterable<{ readonly replica: NodeReplica }> }
  readonly successors: { transfer(leader: NodeReplica, cause: TransferCause, asked?: Set<number>): boolean }
}

/** The maximum wait for the transfers. Groups that have not been transferred by then hold a normal election. */
const TRANSFER_TIMEOUT_MS = 400
/** If the target has not become leader after this long, it has refused, is down or is slow, so the next voter is tried. */
const NEXT_TARGET_MS = 125
const POLL_MS = 10

/**
 * Transfers all groups that this node leads. Waits up to `TRANSFER_TIMEOUT_MS` for the new leaders, because their elections may need this
 * node's vote.
 */
export async function transferAllLeadership(
  deps: TransferDeps & Pick<Runtime, 'clock' | 'timers'>,
): Promise<void> {
  const { replicas, successors, clock, timers } = deps
  const deadline = clock.monotonicMs() + TRANSFER_TIMEOUT_MS
  const leaving = new Map<NodeReplica, Set<number>>()
  for (const { replica } of replicas.all()) if (replica.isLeader) leaving.set(replica, new Set())
  let nextAttemptAt = clock.monotonicMs()
  while (clock.monotonicMs() < deadline) {
    const isDue = clock.monotonicMs() >= nextAttemptAt
    if (isDue) nextAttemptAt = clock.monotonicMs() + NEXT_TARGET_MS
    for (const [replica, asked] of leaving)
      if (
        replica.isLeader
          ? isDue && !successors.transfer(replica, 'forced', asked)
          : replica.raft.leader !== null
      )
        leaving.delete(replica)
    if (leaving.size === 0) return
    await new Promise<void>((resolve) => {
      timers.after(POLL_MS, resolve)
    })
  }
}
