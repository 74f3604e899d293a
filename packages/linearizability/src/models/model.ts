// A model gives the operations on one key their meaning, as a pure step from state to state.
import type { HistoryRecord } from '../history/record.ts'
import type { Values } from '../history/values.ts'

/** Stands for no state: the operation cannot have happened here. */
export const REFUSED = -1
/** Means "not known" in `result` and `clock`, and "there is none" in `argument` and `extra`. */
export const UNKNOWN = -1
export const FALSE = 0
export const TRUE = 1

/** An operation in numbers. Each model decides what `argument`, `extra` and `result` mean. */
export interface Coded {
  readonly kind: number
  readonly argument: number
  readonly extra: number
  readonly result: number
  /** The system's time, ms; UNKNOWN if the history does not say. */
  readonly clock: number
  /** False if the operation has no effect: every legal order of the others then stays legal without it. */
  readonly changes: boolean
}

/**
 * An instance of a model for one history. States are interned as numbers, so equal states have the same number. `step` is a pure function.
 *
 * For an operation with an unknown outcome, `step` assumes that it took effect. Otherwise it needs no step at all.
 */
export interface Machine {
  readonly initial: number
  /** Throws `HistoryFieldError` if the record does not fit this model. */
  encode(record: HistoryRecord): Coded
  /** Returns the state after the operation, or REFUSED. */
  step(state: number, operation: Coded): number
  showOperation(operation: Coded): string
  showState(state: number): string
  /** Describes how an operation compares and replaces the value. Present only if a state is a single value. */
  readonly effectOf?: (operation: Coded) => ValueEffect
}

/** A member that does not apply is UNKNOWN. */
export interface ValueEffect {
  /** The value that must be there. */
  readonly needs: number
  /** The value that must not be there. */
  readonly rejects: number
  /** The value that is there afterwards. */
  readonly leadsTo: number
}

export interface Model {
  readonly name: string
  /** One line for people who choose a model. */
  readonly summary: string
  start(values: Values): Machine
}
