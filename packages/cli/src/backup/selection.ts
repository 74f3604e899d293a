// Decides which entries are backed up and which are restored (docs/operations/backup.md, "Selecting keys").
import {
  type CopiedEntry,
  decodeLockValue,
  ENDED_SESSION_PREFIX,
  isTagStateKey,
  isUnderPrefixes,
  type KeyvCompanion,
  keyvCompanionOf,
  mainKeyOf,
  splitKey,
  startsWith,
} from '@quorate/protocol'
import { apartPrefixOf, entriesPrefixOf, isDefaultKeyvPrefix } from './keyv-entry.ts'

export interface SelectionFlags {
  /** The key prefixes to include. If there are none, all keys are included. */
  readonly prefix?: readonly string[]
  readonly except?: readonly string[]
}

/** Why an entry is skipped: its key is not selected, or it is a session or lock whose owner has since gone away. */
export type SkipReason = 'keys' | 'sessions' | 'locks'

const ENDED_DEFAULT_SESSION = Buffer.from('ended/session:')

/**
 * The key prefixes of web sessions, which a restore could revive after their users have signed out. They cover `QuorateSessionStore`, its
 * markers for ended sessions, and connect-redis.
 */
const SESSION_PREFIXES = [Buffer.from('session:'), ENDED_DEFAULT_SESSION, Buffer.from('sess:')]

/** Returns why an entry is skipped, or null if it is selected. */
export type Selection = (
  entry: Pick<CopiedEntry, 'key' | 'value' | 'pinned' | 'expiresAt'>,
) => SkipReason | null

export type KeySelection = (entry: Pick<CopiedEntry, 'key'>) => 'keys' | null

/** No flag selects tag state, because an old copy of it would revive the entries that were invalidated since (rule 34). */
export function selectionOf({ prefix = [], except = [] }: SelectionFlags): KeySelection {
  const wanted = prefix.map((text) => Buffer.from(text))
  const unwanted = except.map((text) => Buffer.from(text))
  return ({ key }) =>
    isTagStateKey(key) ||
    (wanted.length > 0 && !isIncluded(key, wanted)) ||
    (unwanted.length > 0 && isExcluded(key, unwanted))
      ? 'keys'
      : null
}

/** A user who gives prefixes gets all matching keys, even sessions. */
export const includesSessions = ({ prefix = [] }: SelectionFlags): boolean => prefix.length > 0

/** Like `selectionOf`, but also skips sessions and locks, unless the user gave prefixes. */
export function restoredSelectionOf(flags: SelectionFlags): Selection {
  const named = selectionOf(flags)
  if (includesSessions(flags)) return named
  return (entry) => {
    const skipReason = named(entry)
    if (skipReason !== null) return skipReason
    if (isSession(entry.key, entry.value.subarray(1), entry.expiresAt > 0)) return 'sessions'
    // Locks taken with `SET NX PX` are restored and left to expire, because they are indistinguishable from application markers that must
    // not be lost.
    return isSavedLock(entry) ? 'locks' : null
  }
}

export const isSavedLock = ({ pinned, value }: Pick<CopiedEntry, 'pinned' | 'value'>): boolean =>
  pinned && decodeLockValue(value.subarray(1)) !== null

function isIncluded(key: Uint8Array, prefixes: readonly Uint8Array[]): boolean {
  if (isUnderPrefixes(key, prefixes)) return true
  const keyv = keyvCompanionOf(key)
  if (keyv?.type !== 'generation') return isUnderPrefixes(nameOf(key, keyv), prefixes)
  // A namespace's entries are unreadable without its generation key, so a prefix that selects any entry also selects that key.
  return [entriesPrefixOf(keyv), apartPrefixOf(keyv)]
    .map((text) => Buffer.from(text))
    .flatMap((entries) => [entries, splitKey(entries).name])
    .some((entries) => prefixes.some((one) => startsWith(entries, one) || startsWith(one, entries)))
}

/**
 * Excluding a key also excludes its ended-session marker or Keyv generation key, but only under the default names. Any other match could be
 * an application's own key, and losing that would be worse than keeping a stray marker.
 */
function isExcluded(key: Uint8Array, prefixes: readonly Uint8Array[]): boolean {
  if (isUnderPrefixes(key, prefixes)) return true
  const { name } = splitKey(key)
  if (startsWith(name, ENDED_SESSION_PREFIX) && !startsWith(name, ENDED_DEFAULT_SESSION)) return false
  const keyv = keyvCompanionOf(key)
  if (keyv?.type === 'generation' && !isDefaultKeyvPrefix(keyv.prefix)) return false
  return isUnderPrefixes(nameOf(key, keyv), prefixes)
}

/**
 * Maps a companion key (an auxiliary key stored under another prefix) to the user-visible key that it belongs to. Returns null for any
 * other key.
 */
const nameOf = (key: Uint8Array, keyv: KeyvCompanion | null): Uint8Array | null =>
  keyv?.type === 'apart' ? Buffer.from(entriesPrefixOf(keyv) + keyv.name) : mainKeyOf(key)

const hasSessionPrefix = (key: Uint8Array): boolean => isExcluded(key, SESSION_PREFIXES)

/** Matches the JSON that every express-session store writes, regardless of its key prefix. A MessagePack header may precede the JSON. */
const SESSION_DATA = /^.{0,5}\{"cookie":\{[^{}]*"originalMaxAge":/s
const SESSION_HEAD_BYTES = 256
const COOKIE_FIELD = Buffer.from('originalMaxAge')

/**
 * Returns whether a session store wrote this entry. The prefix alone does not decide, because an application may name its own
 * entries `session:1`. `value` has no type tag.
 */
export function isSession(key: Uint8Array, value: Uint8Array | number, isExpiring: boolean): boolean {
  if (startsWith(splitKey(key).name, ENDED_DEFAULT_SESSION)) return isExpiring
  if (typeof value === 'number') return false
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.length)
  if (!bytes.includes(COOKIE_FIELD)) return false
  return (
    hasSessionPrefix(key) ||
    (isExpiring && SESSION_DATA.test(bytes.toString('latin1', 0, SESSION_HEAD_BYTES)))
  )
}
