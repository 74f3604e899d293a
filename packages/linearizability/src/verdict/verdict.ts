// The verdict of the checker, with its evidence.
import type { Engine } from '../engines/decide.ts'

export type Verdict = 'ok' | 'illegal' | 'unknown'

/** An operation of a minimised history. */
export interface EvidencePart {
  readonly row: number
  /** True if only the operation's write is considered, and its precondition is ignored. */
  readonly loose: boolean
  /** The operation had not ended yet where the minimised history ends, so it may or may not have happened. */
  readonly cut: boolean
}

/**
 * A part of the history that no order explains. Every step that makes it keeps a legal history legal (leaving out what has no
 * effect, leaving out a value with everybody who saw it, ending early), so it proves that the whole is illegal.
 */
export interface Evidence {
  /** Sorted by call. */
  readonly parts: readonly EvidencePart[]
  /** True: brute force has found no order either. False: it gave up. */
  readonly confirmed: boolean
  /**
   * The rows of operations that each make the history legal when retracted alone: a read-only operation is removed, and any other has its
   * result ignored. Empty if there are none.
   */
  readonly suspects: readonly number[]
  /** The row of the operation at whose end the history first was illegal, if it was looked for. */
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
  /** Present if the system's own order does not explain its history, even if another order does. */
  readonly refutedWitness: WitnessNote | null
}

export type KeyVerdict =
  | (OfKey & {
      readonly verdict: 'ok'
      /** Rows, in an order that explains them; verified. */
      readonly order: Int32Array
    })
  | (OfKey & { readonly verdict: 'illegal'; readonly evidence: Evidence })
  | (OfKey & { readonly verdict: 'unknown'; readonly reason: string })

export interface HistoryVerdict {
  /** The worst verdict of all keys: illegal, then unknown, then ok. */
  readonly verdict: Verdict
  readonly keys: readonly KeyVerdict[]
}
