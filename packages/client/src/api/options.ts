// The public option types, and validation of their numeric values.
import {
  type CommandBody,
  type Position,
  type Result,
  type ErrorCode,
  type GroupId,
  type Outcome,
  type QuorateError,
  limits,
} from '@quorate/protocol'
import type { TlsOptions } from '@quorate/runtime'
import type { ClientRuntime } from '../runtime.ts'
import type { StoredClasses } from '../values/classes.ts'
import type { Codec } from '../values/codec.ts'
import type { BytesAs } from '../values/buffers.ts'
import type { CodecName } from '../values/value.ts'
import { argumentInvalid } from './argument-invalid.ts'
import { checkedDuration, type Duration, durationMs } from './duration.ts'

/** A string or a byte array of 1 to 16,384 bytes. Strings are stored as UTF-8. */
export type Key = string | Uint8Array

/** The consistency level of a read: see {@link ReadOptions.consistency}. */
export type Consistency = 'linearizable' | 'lease' | 'stale'

/** Whether the client keeps a failed invalidation or removal, obeys it and repeats it: see {@link ConnectOptions.retryInvalidations}. */
export type RetryInvalidations =
  | boolean
  | {
      /** A tag that every entry has. If more than 10,000 tags wait, the client invalidates this tag instead of all tags of the scope. */
      readonly overflowTag: string
    }

/** Options of {@link connect}. */
export interface ConnectOptions<Time extends Duration = number> {
  /** Source of time, randomness and network. Default: this machine's clock and event loop, over WebSocket. */
  readonly runtime?: ClientRuntime
  /**
   * Connects over TLS, as `quorates://` does. `ca` names the authority to trust, for example `{ ca: 'ca.pem' }`. Set `cert` and `key` only
   * if a proxy requires a client certificate. Each is PEM text, or the path of a file that is read again when it is replaced. `false`
   * allows sending a token to another machine without TLS; use that only on a network that you trust.
   */
  readonly tls?: TlsOptions | false
  /** The secret from `quorate token create`. You can also put it in the URL: `quorates://TOKEN@host`. */
  readonly token?: string
  /**
   * Makes `connect` resolve at once, even if no node is reachable. Each operation then looks for the cluster until its deadline. Default:
   * `connect` waits for a node, and rejects with `CANNOT_CONNECT` if none answers.
   */
  readonly lazy?: boolean
  /** Deadline in ms for connecting, and for each operation including its retries. Default 5,000; at most 60,000. */
  readonly timeout?: Time
  /** How values are serialized. Default `msgpack`. Safe integers are sent as integers with any codec. */
  readonly codec?: CodecName | Codec
  /**
   * The classes whose instances the default codec stores, each under a name that readers must know too. For example:
   * `{ Decimal: { type: Decimal, encode: String, decode: (text) => new Decimal(text) }, Float32Array }`. Default: none.
   */
  readonly classes?: StoredClasses | undefined
  /** Returns all binary data in values as this type: `uint8array` or `buffer`. Default: the type in which it was written. */
  readonly bytes?: BytesAs | undefined
  /**
   * The size of the near cache, which keeps read results in this process. A `lease` read of a cached key needs no network, and still sees
   * every write that was acknowledged before it. A `stale` read uses the near cache if its `maxAge` allows. Other reads query a node, which
   * omits the value if it is unchanged. Default 0: there is no near cache.
   */
  readonly nearCacheBytes?: number
  /** A key prefix that holds a separate set of tags. If your token has a prefix, pass that prefix. Default: empty. */
  readonly tagScope?: string | undefined
  /**
   * Whether a failed `invalidate`, `invalidateAll`, `del` or `delMany` is kept and repeated until it arrives. Meanwhile this client does
   * not read the old value. A repeated `del` removes only a value of `getOrSet` or Keyv. The call still rejects. Default `true`.
   */
  readonly retryInvalidations?: RetryInvalidations | undefined
  /** The consistency of reads, `linearizable` by default. `update` always reads linearizably, and `getOrSet` never uses stale reads. */
  readonly consistency?: Consistency | undefined
  /** Called at the end of every operation, before its promise settles. It must not throw. */
  readonly observer?: (event: OperationEvent) => void
}

/** Options of {@link Cache.close}. */
export interface CloseOptions<Time extends Duration = number> {
  /**
   * How long to wait for earlier calls, background reloads and the retries of `retryInvalidations`, in ms, up to 60,000. With 0, they end
   * at once, each with its outcome. If you name a timeout, calls that begin during the wait also run. Default: the client's `timeout`.
   */
  readonly timeout?: Time | undefined
}

/** Options that every operation takes. */
export interface OperationOptions<Time extends Duration = number> {
  /** Deadline in ms for the operation, including its retries. Default: the client's `timeout`. */
  readonly timeout?: Time
  /** Ends the operation with `ABORTED`. A write that was already sent may still happen; check the error's `outcome`. */
  readonly signal?: AbortSignal
  /** Called at the end of this operation, before its promise settles; in a batch, once per key. An exception becomes an `error` event. */
  readonly observer?: (event: OperationEvent) => void
}

/** Options of a read. */
export interface ReadOptions<Time extends Duration = number> extends OperationOptions<Time> {
  /**
   * How current the answer must be. Default: the keyspace's or client's setting.
   *
   * - `linearizable`: the read sees every write that was acknowledged before it.
   * - `lease`: the same, but a leader with a lease answers without contacting other nodes. This relies on clock rates that differ by less
   *   than a factor of four.
   * - `stale`: any replica answers. The answer may be older than what this client has already written or read.
   */
  readonly consistency?: Consistency | undefined
  /**
   * For stale reads only: how old the answer may be, in ms. If the followers are too far behind, the leader answers with a linearizable
   * read. The read fails with `TOO_OLD` if no replica can prove the age. Default: any age.
   */
  readonly maxAge?: Time | undefined
  /** Tags to check in addition to the entry's own. An entry that was written without `tags` or `since` is then a miss. */
  readonly tags?: readonly string[] | undefined
}

/** Options of `getEntry`. */
export interface GetEntryOptions<Time extends Duration = number> extends ReadOptions<Time> {
  /** Also returns a softly invalidated entry, marked `stale`, if it was written with `allowStale`. Ignored inside a loader. */
  readonly allowStale?: boolean | undefined
}

/** A point in the history of a tag scope's invalidations. An earlier moment sorts before a later moment of the same scope. */
export type Moment = string

/** The tags of a write. */
export interface TagOptions {
  /** Invalidating any of these tags ends the entry. At most 1,000 tags of up to 4,096 characters. */
  readonly tags?: readonly string[] | undefined
  /** The `moment` that you took before you loaded the value. Default: only invalidations after this write are sure to end the entry. */
  readonly since?: Moment | undefined
  /** Lets `getEntry` with `allowStale`, and `staleWhileRevalidate`, serve the entry after a soft invalidation. The write's condition then finds such an entry too. Default `false`. */
  readonly allowStale?: boolean | undefined
}

/** What `getMany`, `scan` and `watch` do with an entry that they cannot decode. */
export interface UnreadableOption {
  /**
   * Called for each value that the codec cannot read (`VALUE_INVALID`), for each key that is not UTF-8 (`KEY_INVALID`; the key is
   * passed as bytes), and in `getMany` for each collection (`WRONG_TYPE`). The entry or change is then skipped. Default: the call fails
   * with that error, except that a prefix watch skips an unreadable `current` entry and emits the client's `error` event.
   */
  readonly onUnreadable?: ((error: QuorateError, key: Key) => void) | undefined
}

/** Options of `getMany`. */
export interface GetManyOptions<Time extends Duration = number> extends ReadOptions<Time>, UnreadableOption {}

/** A completed operation and its position in the key's history (docs/internals/sessions.md, "Version"). */
export interface OperationEvent {
  /** The kind of operation. A scan has one event per page. `collection` is a call on one, or a step of a transaction that uses one. */
  readonly op: 'get' | 'scan' | 'collection' | CommandBody['op']
  /** The key. For a scan it is the prefix, and for a transaction the first key. */
  readonly key: Uint8Array
  /** For an operation of a database: its number. `key` is then the key in that database. */
  readonly database?: number
  /** `ok`, or the outcome of the error. */
  readonly outcome: 'ok' | Outcome
  /** The code of the error; null if the outcome is `ok`. */
  readonly code: ErrorCode | null
  /** The shard that answered; null unless the outcome is `ok`. */
  readonly group: GroupId | null
  /** `epoch`, `version` and `t`, which order the operations on a key; null unless the outcome is `ok`. */
  readonly position: Position | null
  /** The result as the node sent it; null unless the outcome is `ok`. `has` appears as a `get` whose value may lack the user's bytes. */
  readonly result: Result | null
  /** For the repeat of a failed `del`, which removes only a value of `getOrSet` or Keyv. Only the observer of `connect` sees it. */
  readonly isRepeat?: true
  /** How many attempts the client sent. */
  readonly attempts: number
  /** For a successful stale read: the data was current at most this many ms before the call; null if the age is unknown. */
  readonly age?: number | null
  /** For a successful page of a scan: the requested slots, one bit each. The page covers them up to its `next`. */
  readonly slots?: Uint8Array
}

/** The time to live of a write. */
export interface TtlOption<Time extends Duration = number> {
  /**
   * Time to live by the cluster's clock, in ms or as in `'10m'`, from 1 ms to ten years. Default: the entry never expires, even if the
   * key had a time to live before.
   */
  readonly ttl?: Time | undefined
}

export interface EvictOption {
  /**
   * Pass `false` to protect the entry from eviction, for example a lock or a counter. The protection lasts until a `del`, or a `set`
   * without this option. Protected entries may use a tenth of each shard's share of the size limit; beyond that, such writes fail with
   * `OVERLOADED`. Default `true`.
   */
  readonly evict?: boolean | undefined
}

/** Options of `incr`. */
export interface IncrOptions<Time extends Duration = number> extends OperationOptions<Time> {
  /**
   * Time to live in ms, used only if this call creates the counter. An existing counter keeps its time to live. Default: the keyspace's
   * `ttl`. Without one, a new counter never expires.
   */
  readonly ttl?: Time | undefined
}

/** Options of `setMany`. They apply to every entry. */
export interface SetManyOptions<Time extends Duration = number>
  extends OperationOptions<Time>, TtlOption<Time>, EvictOption, TagOptions {}

/** Options of `scan`. `timeout` applies to each page. */
export interface ScanOptions<Time extends Duration = number>
  extends OperationOptions<Time>, UnreadableOption {
  /** The maximum number of entries. Default: all. */
  readonly limit?: number | undefined
  /**
   * Begins after this key, such as the last one of the previous page. Like `before`, it must begin with the prefix, and all keys with that
   * prefix must be in one slot: the prefix has a hash tag, or the scan is in a database.
   */
  readonly after?: Key | undefined
  /** Ends before this key. */
  readonly before?: Key | undefined
  /** The first and last slot to scan, from 0 to 16,383, so that several processes can share a scan. Default: all slots. */
  readonly slots?: readonly [first: number, last: number] | undefined
}

/** Options of `update`. */
export interface UpdateOptions<Time extends Duration = number> extends OperationOptions<Time> {
  /** A new time to live in ms. Default: an existing entry keeps its time to live, and a new entry never expires. */
  readonly ttl?: Time | undefined
  /** As for `set`. Default: an existing entry keeps its setting. */
  readonly evict?: boolean | undefined
  /** How many times to try if other clients write first: 1 to 1,000, default 16. */
  readonly attempts?: number | undefined
}

/** Options of a conditional `set`. Pass at most one of `ifVersion`, `ifAbsent` and `ifPresent`. */
export interface SetOptions<Time extends Duration = number>
  extends OperationOptions<Time>, TtlOption<Time>, EvictOption, TagOptions {
  /**
   * Write only if the entry has this version. An explicit `undefined` is refused, because `ifVersion: entry?.version` would otherwise
   * become an unconditional write after a miss. Use `ifAbsent` for that case.
   */
  readonly ifVersion?: number
  /** Write only if there is no entry. */
  readonly ifAbsent?: boolean | undefined
  /** Write only if there is an entry. */
  readonly ifPresent?: boolean | undefined
}

/** Options of a write without a condition. */
export interface UnconditionalOptions<Time extends Duration = number> extends OperationOptions<Time> {
  /** Not set. For a conditional write, see {@link SetOptions}. */
  readonly ifVersion?: never
  /** Not set, or false. */
  readonly ifAbsent?: false | undefined
  /** Not set, or false. */
  readonly ifPresent?: false | undefined
}

/** Options of a `set` without a condition. */
export interface UnconditionalSetOptions<Time extends Duration = number>
  extends UnconditionalOptions<Time>, TtlOption<Time>, EvictOption, TagOptions {}

/** Options of `del`, `touch` and `persist`. */
export interface DelOptions<Time extends Duration = number> extends OperationOptions<Time> {
  /** Act only if the entry has this version. An explicit `undefined` is refused, as for `set`. */
  readonly ifVersion?: number
}

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkedTimeout(timeout: Duration | undefined, otherwise: number): number {
  if (timeout === undefined) return otherwise
  const ms = durationMs(timeout, 'timeout')
  if (ms > 0 && ms <= limits.operationTimeoutMsMax) return ms
  throw argumentInvalid(
    `timeout must be greater than 0 and at most ${limits.operationTimeoutMsMax} ms, got ${String(timeout)}`,
  )
}

/** Unlike an operation, `close` may have no time at all. @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkedCloseTimeout(timeout: Duration | undefined, otherwise: number): number {
  return checkedDuration(timeout ?? otherwise, 'timeout', 0, limits.operationTimeoutMsMax)
}

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkedSlots(slots: ScanOptions<Duration>['slots']): ScanOptions<Duration>['slots'] {
  const [first = 0, last = limits.slots - 1] = slots ?? []
  if (
    Number.isSafeInteger(first) &&
    Number.isSafeInteger(last) &&
    first >= 0 &&
    first <= last &&
    last < limits.slots
  )
    return slots
  throw argumentInvalid(`slots must be two integers from 0 to ${limits.slots - 1}, the smaller one first`)
}

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkedLimit(limit: ScanOptions<Duration>['limit']): number {
  if (limit === undefined) return Number.POSITIVE_INFINITY
  if (Number.isSafeInteger(limit) && limit >= 1) return limit
  throw argumentInvalid(`limit must be a positive integer, got ${String(limit)}`)
}

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkedFlag(flag: boolean, name: string): boolean {
  if (typeof flag === 'boolean') return flag
  throw argumentInvalid(`${name} must be true or false, got ${String(flag)}`)
}
