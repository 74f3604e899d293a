// The verdict of the checker, with its evidence.
import type { Engine } from '../engines/decide.ts'

/** `ok`: an order explains every answer. `illegal`: no order does. `unknown`: the checker could not decide. */
export type Verdict = 'ok' | 'illegal' | 'unknown'

/** An operation of a minimised history. */
export interface EvidencePart {
  readonly row: number
  /** If true, the operation's precondition is ignored and only its write matters. */
  readonly loose: boolean
  /** If true, the operation is still in flight at the end of the minimised history, so its outcome is unknown. */
  readonly cut: boolean
}

/**
 * A subset of the history that is not linearizable. Every minimisation step keeps a legal history legal (removing operations without
 * effect, removing a value and its readers, truncating), so this proves the whole history illegal.
 */
export interface Evidence {
  /** Sorted by call time. */
  readonly parts: readonly EvidencePart[]
  /** True if brute force also found no order, false if it gave up. */
  readonly confirmed: boolean
  /**
   * The rows of the suspects: discounting any one of them makes the whole history legal. A read-only operation is discounted by removing
   * it, and a write by ignoring its response. Empty if no single operation suffices.
   */
  readonly suspects: readonly number[]
  /** The row of the operation whose return first made the history illegal, if computed. */
  readonly firstIllegal: number | null
}

export interface WitnessNote {
  readonly row: number
  readonly reason: string
}

interface OfKey {
  readonly key: string
  readonly operations: number
  readonly engine: Engine
  /** Set if the order that the system reported is invalid, even if another order is valid. */
  readonly refutedWitness: WitnessNote | null
}

/** The verdict on one `key`, with the number of its `operations`. */
export type KeyVerdict =
  | (OfKey & {
      readonly verdict: 'ok'
      /** The rows in a verified linearization order. */
      readonly order: Int32Array
    })
  | (OfKey & { readonly verdict: 'illegal'; readonly evidence: Evidence })
  | (OfKey & { readonly verdict: 'unknown'; readonly reason: string })

/** The result of `checkHistory`. */
export interface HistoryVerdict {
  /** The worst verdict of all keys: illegal, then unknown, then ok. */
  readonly verdict: Verdict
  /** The verdict of each key. It is empty if the history has nothing to check. */
  readonly keys: readonly KeyVerdict[]
}
