// The options and events of `watch` (docs/guide/watch.md).
import { isBytes } from '../values/realm.ts'
import { argumentInvalid } from './argument-invalid.ts'
import { checkOptions } from './option-rules.ts'
import type { Key, UnreadableOption } from './options.ts'

/** All keys that begin with `prefix`, or one key. A watch that is given bytes emits keys as bytes. */
export type WatchTarget<K extends Key = string> =
  | { readonly prefix: K; readonly key?: undefined }
  | { readonly key: K; readonly prefix?: undefined }

/** Options of `watch`. */
export interface WatchOptions extends UnreadableOption {
  /** Emit all existing entries, then a `current` event, at the start and after each `gap`. With a `cursor`, do so only after a `gap`. */
  readonly current?: boolean | undefined
  /** Resume after the change with this cursor. It must come from a watch of the same key or prefix. */
  readonly cursor?: string | undefined
  /** Also emit changes that only extend or remove a time to live. */
  readonly renewals?: boolean | undefined
  /** Ends the iteration, without an error. */
  readonly signal?: AbortSignal | undefined
}

/** An event of a watch. After `set` the key has this value, and after `gone` it has none. Pass a `cursor` to a new watch to resume. */
export type WatchEvent<Value = unknown, K extends Key = string> =
  | {
      readonly type: 'set'
      readonly key: K
      readonly value: Value
      readonly version: number
      /** Milliseconds that the entry had left when the node sent it, at least 1. Missing if it never expires. */
      readonly ttl?: number
      readonly cursor: string
    }
  | {
      readonly type: 'gone'
      readonly key: K
      readonly version: number
      /** `deleted`, `expired` or `evicted`. An invalidation counts as `deleted`, and has the `version` of the invalidated entry. */
      readonly why: 'deleted' | 'expired' | 'evicted'
      readonly cursor: string
    }
  /** All entries have been emitted. A key not emitted since the start or the last `gap` does not exist. */
  | { readonly type: 'current' }
  /** Changes may have been missed. Every write that starts from now on is emitted. */
  | { readonly type: 'gap' }

/** A watch that has begun. Iterate over it once; leaving the loop ends it. */
export interface Watch<Value = unknown, K extends Key = string> extends AsyncIterableIterator<
  WatchEvent<Value, K>
> {
  /**
   * Resolves once the watch is sure to emit every later write. With `current`, writes before the `current` event may be coalesced: a key
   * that is set and deleted again by then may not be emitted at all. Rejects if the watch ends before it is ready.
   */
  readonly ready: Promise<void>
  /** The cursor after the last event consumed. It advances even without changes, so prefer it for keys that rarely change. */
  readonly cursor: string
  /** Ends the watch, as leaving the loop does. */
  return(): Promise<IteratorResult<WatchEvent<Value, K>>>
}

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`, unless the target has either a key or a prefix, and no option. */
export function checkedTarget(target: WatchTarget<Key>): { readonly name: Key; readonly isPrefix: boolean } {
  const { key, prefix } = (target as typeof target | null | undefined) ?? {}
  const name = key ?? prefix
  if ((typeof name === 'string' || isBytes(name)) && (key === undefined) !== (prefix === undefined)) {
    checkOptions(target, 'the target of watch')
    return { name, isPrefix: key === undefined }
  }
  throw argumentInvalid(
    'watch takes either { prefix } or { key }',
    "for example cache.watch({ prefix: 'user:' })",
  )
}

/** Wraps a watch for a keyspace: strips the prefix (`length` characters or bytes) from each key, and skips a key that equals the prefix. */
export function unprefixedWatch<Value>(watch: Watch<Value, Key>, length: number): Watch<Value, Key> {
  const own: Watch<Value, Key> = {
    ready: watch.ready,
    get cursor() {
      return watch.cursor
    },
    next: async () => {
      for (;;) {
        const next = await watch.next()
        if (next.done === true || !('key' in next.value)) return next
        // Modify the event in place. Copying it would trigger the lazy `cursor` getter, whose string few programs need.
        const { key } = Object.assign(next.value, { key: next.value.key.slice(length) })
        if (key.length > 0) return next
      }
    },
    return: () => watch.return(),
    [Symbol.asyncIterator]: () => own,
  }
  return own
}
