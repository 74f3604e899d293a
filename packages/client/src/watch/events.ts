// Builds the events of a watch's changes. A cursor is serialized only if the program reads it.
import type { ScannedEntry, WatchedChange } from '@quorate/protocol'
import type { Key } from '../api/options.ts'
import type { WatchEvent } from '../api/watch.ts'

export type AnyWatchEvent = WatchEvent<unknown, Key>
export type GoneChange = Pick<Extract<WatchedChange, { type: 'gone' }>, 'key' | 'version' | 'why'>

/** `t` is the log time at which the entry was read. */
export const setEvent = (
  key: Key,
  value: unknown,
  { version, expiresAt }: ScannedEntry,
  t: number,
  cursor: () => string,
): AnyWatchEvent => ({
  type: 'set',
  key,
  value,
  version,
  ...(expiresAt === 0 ? {} : { ttl: Math.max(1, expiresAt - t) }),
  get cursor() {
    return cursor()
  },
})

export const goneEvent = (key: Key, { version, why }: GoneChange, cursor: () => string): AnyWatchEvent => ({
  type: 'gone',
  key,
  version,
  why,
  get cursor() {
    return cursor()
  },
})
