// The replicated flag that says whether near caches may hold keys of a shard, as one leader sets and clears it
// (docs/internals/near-cache.md, "A new leader").
import { encodeSection } from '@quorate/protocol'
import type { Replica } from '../../replication/group/replica.ts'

/**
 * `unknown` until the leader has applied an entry of its own term. Invariant: keys are granted only in the phase `set`, so that the log of
 * every later leader has the tracking flag, and no entry that clears it.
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

  /** Adopts the value that earlier leaders left in the log. */
  initialize(isSet: boolean): void {
    this.#phase = isSet ? 'set' : 'clear'
  }

  /** Queues the entry that sets or clears the tracking flag. The caller proposes it. */
  change(to: 'set' | 'clear'): void {
    const from = this.#phase
    if (from !== (to === 'set' ? 'clear' : 'set'))
      throw new Error(`the near-cache tracking flag cannot change from '${from}' to '${to}'`)
    this.#phase = to === 'set' ? 'setting' : 'clearing'
    const { group, proposals } = this.#replica
    const requester = {
      answers: () => void (this.#phase = to),
      refused: () => void (this.#phase = from),
      // Leadership was lost, so nothing more is granted.
      open: () => {},
    }
    const bytes = encodeSection({ kind: 'mark', group, isTracked: to === 'set' })
    proposals.enqueue({ bytes, requester, needsOwnEntry: true })
  }
}
