/**
 * Replaces leaders whose apply threw. Such a leader may hold entries that all others lack; it votes for no shorter log, so that with one
 * more voter away nobody could be elected. It therefore brings a successor up to date before it steps down. Meanwhile it proposes nothing
 * and answers nobody.
 */
import { limits } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import { type TransferDeps, transferToEligible } from './leadership-transfer.ts'
import type { NodeReplica } from '../../replication/group/host.ts'

/** A resignation takes at most five election timeouts, because no other leader can be elected meanwhile. */
const RESIGN_TIMEOUT_MS = 5 * limits.electionTimeoutMsMax

type ResignationDeps = TransferDeps & Pick<NodeContext, 'now'>

export class Resignations {
  readonly #deps: ResignationDeps
  readonly #endsAt = new Map<NodeReplica, number>()

  constructor(deps: ResignationDeps) {
    this.#deps = deps
  }

  begin(replica: NodeReplica): void {
    this.#endsAt.set(replica, this.#deps.now() + RESIGN_TIMEOUT_MS)
    this.#transferOrStepDown(replica, hasUnreplicatedEntries(replica))
  }

  /** Called at each tick. Steps these replicas, too, as those that do not apply get no other ticks. */
  tick(): void {
    for (const [replica, endsAt] of this.#endsAt) {
      replica.step({ type: 'tick' })
      this.#transferOrStepDown(replica, this.#deps.now() < endsAt)
    }
  }

  #transferOrStepDown(replica: NodeReplica, mayTransfer: boolean): void {
    // A successor is chosen anew each time, as the last one may be gone.
    const isTransferring =
      replica.raft.role === 'leader' &&
      replica.condition === 'stopped' &&
      mayTransfer &&
      transferToEligible(this.#deps, replica)
    if (isTransferring) return
    this.#endsAt.delete(replica)
    replica.step({ type: 'stepDown' })
  }
}

const hasUnreplicatedEntries = ({ raft, incarnation }: NodeReplica): boolean =>
  raft.configuration.voters.every(
    (voter) => voter === incarnation || (raft.matchIndexOf(voter) ?? 0) < raft.lastIndex,
  )
