// Sets and clears a shard's tracking flag during one leader term. The replicated flag warns later leaders that near caches may hold keys
// (docs/internals/near-cache.md, "A new leader").
//
// A leader clears the flag when its own wait is over, it has no holders, and no client has requested a grant for 10 s. `quorate recover`
// itself waits 600 ms, because the last replica may lack the flag.
import { encodeSection } from '@quorate/protocol'
import type { Replica } from '../../replication/group/replica.ts'

/**
 * The phase is `unknown` until the leader has applied an entry of its own term. Invariant: keys are granted only in the phase `set`, so
 * every later leader's log contains the entry that set the flag and no entry that clears it.
 */
export type TrackingPhase = 'unknown' | 'clear' | 'setting' | 'set' | 'clearing'

export class TrackingFlag {
  readonly #replica: Pick<Replica, 'group' | 'proposals'>
  #phase: TrackingPhase = 'unknown'

  constructor(replica: Pick<Replica, 'group' | 'proposals'>) {
    this.#replica = replica
  }

  get phase(): TrackingPhase {
    return this.#phase
  }

  /** Adopts the flag's value from earlier leaders. */
  initialize(isSet: boolean): void {
    this.#phase = isSet ? 'set' : 'clear'
  }

  /** Queues the log entry that sets or clears the flag. The caller must then propose the queue. */
  change(to: 'set' | 'clear'): void {
    const from = this.#phase
    if (from !== (to === 'set' ? 'clear' : 'set'))
      throw new Error(`the near-cache tracking flag cannot change from '${from}' to '${to}'`)
    this.#phase = to === 'set' ? 'setting' : 'clearing'
    const { group, proposals } = this.#replica
    const requester = {
      answers: () => void (this.#phase = to),
      refused: () => void (this.#phase = from),
      // Leadership was lost, so no more keys are granted and the phase no longer matters.
      open: () => {},
    }
    const bytes = encodeSection({ kind: 'mark', group, isTracked: to === 'set' })
    proposals.enqueue({ bytes, requester, needsOwnEntry: true })
  }
}
