// Decides whether a full shard evicts or refuses (docs/internals/eviction.md, "A cache that refuses").
//
// The plan alone must not decide, because a node that was down or cut off can win an election before it gets the newest plan. Each leader
// therefore records `noeviction` in the shard's log, and only a newer plan overrides that record.
import { encodeSection, NOEVICTION_LEVEL } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { EvictorDeps } from './evictor.ts'

/** A leader may rely on false only once it has applied the entries of earlier terms. */
export const neverEvicts = (host: ReplicaHost, { noevictionEpoch }: ShardState): boolean =>
  host.redisSettings().cachePolicy === 'noeviction' || noevictionEpoch > host.planEpoch()

export class PolicyRecorder {
  readonly #deps: EvictorDeps
  #isProposing = false

  constructor(deps: EvictorDeps) {
    this.#deps = deps
  }

  /** Records each new plan with `noeviction`, because the policy may have been off in a plan between two that this leader has seen. */
  maybeRecord(): void {
    const { host, replica } = this.#deps
    if (host.redisSettings().cachePolicy !== 'noeviction' || this.#isProposing) return
    const planEpoch = host.planEpoch()
    if (planEpoch <= replica.state.noevictionEpoch) return
    if (!replica.isLeader || !replica.raft.servesReads || !host.hasLevel(NOEVICTION_LEVEL)) return
    this.#isProposing = true
    const ended = (): void => void (this.#isProposing = false)
    replica.proposals.enqueue({
      bytes: encodeSection({ kind: 'noeviction', group: replica.group, planEpoch }),
      requester: { answers: ended, refused: ended, open: ended },
    })
    host.turn.at('propose', replica.proposeQueued)
  }
}
