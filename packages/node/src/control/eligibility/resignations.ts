/**
 * Replaces a leader that threw while applying an entry. The leader stops proposing and serving requests, brings a successor up to date, and
 * only then steps down.
 *
 * If it stepped down immediately, it might have the longest log and so refuse to vote for any candidate. With one more voter down, no
 * candidate could win.
 */
import assert from 'node:assert/strict'
import { limits } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { TransferDeps } from './leadership-transfer.ts'
import type { NodeReplica } from '../../replication/group/host.ts'

/** The time limit for bringing a successor up to date: five election timeouts. No other leader can be elected meanwhile. */
const RESIGN_TIMEOUT_MS = 5 * limits.electionTimeoutMsMax

type ResignationDeps = Pick<TransferDeps, 'successors'> & Pick<NodeContext, 'now'>

export class Resignations {
  readonly #deps: ResignationDeps
  /** Invariant: none of these replicas is live. A live replica would get a second tick, and serve while it resigns. */
  readonly #endsAt = new Map<NodeReplica, number>()

  constructor(deps: ResignationDeps) {
    this.#deps = deps
  }

  begin(replica: NodeReplica): void {
    assert(replica.condition !== 'live', `the live replica of group ${replica.group} resigns`)
    this.#endsAt.set(replica, this.#deps.now() + RESIGN_TIMEOUT_MS)
    this.#transferOrStepDown(replica, hasUnreplicatedEntries(replica))
  }

  /** Called on each tick. Also ticks the resigning replicas, because a replica that has stopped applying gets no regular ticks. */
  tick(): void {
    for (const [replica, endsAt] of this.#endsAt) {
      replica.step({ type: 'tick' })
      this.#transferOrStepDown(replica, this.#deps.now() < endsAt)
    }
  }

  #transferOrStepDown(replica: NodeReplica, mayTransfer: boolean): void {
    // Choose the successor again each time, because the previous choice may have become unavailable.
    const isTransferring =
      replica.raft.role === 'leader' &&
      replica.condition === 'stopped' &&
      mayTransfer &&
      this.#deps.successors.transfer(replica, 'failure')
    if (isTransferring) return
    this.#endsAt.delete(replica)
    replica.step({ type: 'stepDown' })
  }
}

const hasUnreplicatedEntries = ({ raft, incarnation }: NodeReplica): boolean =>
  raft.configuration.voters.every(
    (voter) => voter === incarnation || (raft.matchIndexOf(voter) ?? 0) < raft.lastIndex,
  )
