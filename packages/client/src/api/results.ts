// The results of operations.
import type { Key, Moment } from './options.ts'

/** The result of a write that took place. */
export interface Written {
  /** Always true, so that you can read conditional and unconditional results in the same way. */
  readonly applied: true
  /** The entry's new version. */
  readonly version: number
}

/** The result of a conditional write. If the condition did not hold, nothing changed, and the result has the current entry. */
export type ConditionalResult<Value = unknown> =
  | Written
  | {
      /** False if the condition did not hold. */
      readonly applied: false
      /** The current version of the key; 0 if the key does not exist. */
      readonly version: number
      /** If the condition did not hold: the current value, if the key exists. */
      readonly value: Value | undefined
      /**
       * True if the stored or the written value is above 1 MiB, if a retry's saved result omits the value, or if the entry's tags could not be
       * checked. Read the key to see its value.
       */
      readonly valueOmitted?: true
    }

/** An entry as a read found it. */
export interface Entry<Value = unknown> {
  /** The decoded value. */
  readonly value: Value
  /** Grows with every change of the key, even across a deletion. You can use it as an ETag or a fencing token. */
  readonly version: number
  /** When the entry expires, in ms of its shard's log clock; undefined if it never does. */
  readonly expiresAt: number | undefined
  /** The remaining time to live at the read, in ms. Missing if the entry never expires. */
  readonly ttl?: number
  /** For stale reads only: the entry was current at most this many ms before the call. Missing if the age is unknown. */
  readonly age?: number
  /** The entry's tags. Missing if it was written without tags. */
  readonly tags?: readonly string[]
  /** For a tagged entry: the moment before its value was loaded. */
  readonly moment?: Moment
  /** True if the entry was softly invalidated. Only a read with `allowStale` returns such an entry. */
  readonly stale?: true
}

/** One entry of a scan. */
export interface Scanned<Value = unknown, K extends Key = string> extends Omit<
  Entry<Value>,
  'age' | 'tags' | 'moment' | 'stale'
> {
  /** The key: a string, or bytes if the scan's prefix was bytes. */
  readonly key: K
  /** False if the entry was written with `evict: false`. Missing otherwise. */
  readonly evict?: false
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

/** Returns the user-facing expiry fields of an entry. `expiresAt` is 0 if it never expires, and `t` is the log clock time of the read. @internal */
export function expiryOf(expiresAt: number, t: number): Pick<Entry, 'expiresAt' | 'ttl'> {
  return expiresAt === 0 ? { expiresAt: undefined } : { expiresAt, ttl: expiresAt - t }
}
