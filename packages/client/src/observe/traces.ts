// The message types for tracers. The channels are in another file, so that these types can be imported without Node's type declarations.
import type { OperationEvent } from '../api/options.ts'

/** A method of a collection, such as `list.push`. An iteration has one call of `page` for each request. */
export type CollectionMethod = `${'sortedSet' | 'list' | 'hash' | 'stringSet'}.${string}`

/**
 * One call of the application, as the tracing channel `quorate:call` publishes it. Its operations, and the functions that you pass to it, run
 * in its async context. Values are never included.
 */
export interface CallTrace {
  /** Always `quorate`. */
  readonly 'db.system.name': 'quorate'
  /** For a call of a database: its number, as text. The key is then the key in that database. */
  readonly 'db.namespace'?: string
  /** The method that the application called, on the cache, a keyspace, a database or a collection. */
  readonly 'db.operation.name':
    | 'clear'
    | 'del'
    | 'delMany'
    | 'get'
    | 'getEntry'
    | 'getMany'
    | 'getOrSet'
    | 'has'
    | 'health'
    | 'incr'
    | 'invalidate'
    | 'invalidateAll'
    | 'limit'
    | 'lock'
    | 'moment'
    | 'persist'
    | 'scan'
    | 'set'
    | 'setMany'
    | 'status'
    | 'touch'
    | 'transact'
    | 'transaction'
    | 'update'
    | CollectionMethod
  /** The key, the name of the lock or the prefix, as bytes and with the keyspace's prefix. Missing if the call has no single key. */
  readonly 'quorate.key'?: Uint8Array
  /** How the call ended (docs/guide/observing.md, "Outcomes"). It is set when the call ends, like the attributes below. */
  'quorate.outcome'?:
    | 'ok'
    | 'hit'
    | 'miss'
    | 'stale'
    | 'loaded'
    | 'waited'
    | 'not-stored'
    | 'not-applied'
    | 'refused'
    | 'away'
    | 'not-done'
    | 'unknown'
    | 'threw'
  /** For `lock`: how long it took to get the lock, in ms. */
  'quorate.wait_ms'?: number
  /** The code of the error, or the name of an error that your function threw. */
  'error.type'?: string
}

/**
 * One operation, as the tracing channel `quorate:command` publishes it. Attributes follow OpenTelemetry's conventions for databases, or
 * begin with `quorate.`. Values are never included.
 */
export interface CommandTrace {
  /** Always `quorate`. */
  readonly 'db.system.name': 'quorate'
  /** For an operation of a database: its number, as text. The key is then the key in that database. */
  readonly 'db.namespace'?: string
  /** The kind of operation. */
  readonly 'db.operation.name': OperationEvent['op']
  /** The key, as bytes. */
  readonly 'quorate.key': Uint8Array
  /** The key's slot. */
  readonly 'quorate.slot': number
  /** `ok`, or the outcome of the error. It is set when the operation ends, like the attributes below. */
  'quorate.outcome'?: OperationEvent['outcome']
  /** How many attempts the client sent. */
  'quorate.attempts'?: number
  /** The shard that answered. */
  'quorate.shard'?: number
  /** For a successful `get`: whether the key had a valid value. A key that is invalidated by a tag, or still being loaded, is a miss. */
  'quorate.hit'?: boolean
  /** The code of the error. */
  'error.type'?: string
}

/** The message of the diagnostics channel `quorate:retry`: an operation begins another attempt. */
export interface RetryTrace {
  /** The kind of operation, for example `get`. */
  readonly op: string
  /** How many attempts the client has sent. */
  readonly attempts: number
  /** Code of the last failure; null if it is not known. */
  readonly code: string | null
}
