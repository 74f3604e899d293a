// A model defines the semantics of the operations on one key, as a pure state transition function.
import type { HistoryRecord } from './record.ts'
import type { Values } from './values.ts'

/** Returned instead of a state when the operation is illegal in the given state. */
export const REFUSED = -1
/** Means "not known" in `result` and `clock`, and "there is none" in `argument` and `extra`. */
export const UNKNOWN = -1
export const FALSE = 0
export const TRUE = 1

/** An operation encoded as numbers. Each model defines the meaning of `argument`, `extra` and `result`. */
export interface Coded {
  readonly kind: number
  readonly argument: number
  readonly extra: number
  readonly result: number
  /** The system's clock in ms, or UNKNOWN if the history does not record it. */
  readonly clock: number
  /** False if the operation has no effect, so that removing it from a legal order keeps the order legal. */
  readonly changes: boolean
}

/**
 * An instance of a model for one history. States are numbers, and equal states have the same number; the machine interns compound states in
 * a table. `step` is a pure function.
 *
 * For an operation of unknown outcome, `step` returns the state that results *if the operation took effect*. An operation that had no
 * effect needs no step.
 */
export interface Machine {
  readonly initial: number
  /** Set if the machine cannot judge its keys. Their verdict is `unknown`, with this reason. */
  readonly whyUndecidable?: string
  /** Throws `HistoryFieldError` if the record does not fit this model. */
  encode(record: HistoryRecord): Coded
  /** Returns the state after the operation, or REFUSED. */
  step(state: number, operation: Coded): number
  showOperation(operation: Coded): string
  showState(state: number): string
  /** Returns an operation that removes the value of this write, and no other. Returns undefined for an operation that stores no value. */
  readonly removalOf?: (write: Coded) => Coded | undefined
  /** Returns how an operation compares and replaces the value. Present only if the state is a single value. */
  readonly effectOf?: (operation: Coded) => ValueEffect
}

/** An operation's effect on a register. Fields that do not apply are UNKNOWN. */
export interface ValueEffect {
  /** The value that the register must hold. */
  readonly needs: number
  /** The value that the register must not hold. */
  readonly rejects: number
  /** The value that the operation writes. */
  readonly leadsTo: number
}

/** Says what the operations on a key mean. */
export interface Model {
  /** The name that `--model` takes. */
  readonly name: string
  /** A one-line description for the usage text. */
  readonly summary: string
  /** @internal */
  start(values: Values): Machine
}
