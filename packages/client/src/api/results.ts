// The results of operations.
import type { Key } from './options.ts'

/** The result of a write that took place. */
export interface Written {
  /** Always true: the results of all writes can be read alike, with or without a condition. */
  readonly applied: true
  /** The entry's new version. */
  readonly version: number
}

/** The result of a conditional write. If the condition did not hold, nothing changed, and the result tells what is there. */
export type ConditionalResult<Value = unknown> =
  | Written
  | {
      /** False if the condition did not hold. */
      readonly applied: false
      /** The current version of the key; 0 if the key does not exist. */
      readonly version: number
      /** If the condition did not hold: the current value, if the key exists. */
      readonly value: Value | undefined
      /** True if a retried write was answered from memory, which keeps no large values. Read the key to see its value. */
      readonly valueOmitted?: true
    }

/** An entry as a read found it. */
export interface Entry<Value = unknown> {
  readonly value: Value
  /** Grows with every change of the key, also over deletion: fit as an ETag and as a fencing token. */
  readonly version: number
  /** When the entry expires, ms of its shard's log clock; undefined if it never does. */
  readonly expiresAt: number | undefined
  /** How long the entry had left to live when it was read, ms. Missing if it never expires. */
  readonly ttl?: number
  /** Only of stale reads: the entry was current at most this long before the call, ms. Missing if nobody can tell. */
  readonly age?: number
}

/** One entry of a scan. */
export interface Scanned<Value = unknown, K extends Key = string> extends Omit<Entry<Value>, 'age'> {
  readonly key: K
}

/** The result of `update`. */
export interface Updated<Value = unknown> {
  /** False if the function returned undefined: nothing was written. */
  readonly applied: boolean
  /** Version of the entry as it is now; 0 if there is none. */
  readonly version: number
  /** Value of the entry as it is now; undefined if there is none. */
  readonly value: Value | undefined
}
