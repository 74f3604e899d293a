// The mark of a shard as its leader sets and clears it in one term (docs/internals/near-cache.md, "A new leader").
import { encodeSection } from '@quorate/protocol'
import type { Replica } from '../../replication/group/replica.ts'

/**
 * `unknown` until the leader has applied an entry of its own term. Invariant: keys are granted only in the phase `set`, so that the log of every
 * later leader has the mark, and no entry that clears it.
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

  /** Takes the mark as earlier leaders have left it. */
  initialize(isSet: boolean): void {
    this.#phase = isSet ? 'set' : 'clear'
  }

  /** Queues the entry that sets or clears the mark. The caller proposes it. */
  change(to: 'set' | 'clear'): void {
    const from = this.#phase
    if (from !== (to === 'set' ? 'clear' : 'set'))
      throw new Error(`the near-cache tracking flag cannot change from '${from}' to '${to}'`)
    this.#phase = to === 'set' ? 'setting' : 'clearing'
    const { group, proposals } = this.#replica
    const requester = {
      answers: () => void (this.#phase = to),
      refused: () => void (this.#phase = from),
      // The leader has lost its lead, and grants nothing any more.
      open: () => {},
    }
    const bytes = encodeSection({ kind: 'mark', group, isTracked: to === 'set' })
    proposals.enqueue({ bytes, requester, needsOwnEntry: true })
  }
}
