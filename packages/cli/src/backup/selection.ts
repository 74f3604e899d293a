// Which entries go into a backup, and which come out of one (docs/operations/backup.md, "Selecting keys").
import {
  type CopiedEntry,
  ENDED_SESSION_PREFIX,
  type KeyvCompanion,
  keyvCompanionOf,
  decodeLockValue,
  mainKeyOf,
  startsWith,
} from '@quorate/protocol'
import { apartPrefixOf, DEFAULT_KEYV_PREFIX, entriesPrefixOf } from './keyv-entry.ts'

export interface SelectionFlags {
  /** Beginnings of keys; all keys if there is none. */
  readonly prefix?: readonly string[]
  readonly except?: readonly string[]
}

/** Why an entry is left out: by its key; or because it belongs to programs that have ended since. */
export type SkipReason = 'keys' | 'sessions' | 'locks'

const ENDED_DEFAULT_SESSION = 'ended/session:'

/**
 * Keys of web sessions, which a restore would bring back after their users have signed out: those of `QuorateSessionStore` with its marks of
 * ended ones, and those of connect-redis.
 */
export const SESSION_PREFIXES: readonly string[] = ['session:', ENDED_DEFAULT_SESSION, 'sess:']

/** Returns why an entry is left out; null if it is taken. */
export type Selection = (
  entry: Pick<CopiedEntry, 'key' | 'value' | 'pinned' | 'expiresAt'>,
) => SkipReason | null

export type KeySelection = (entry: Pick<CopiedEntry, 'key'>) => 'keys' | null

export function selectionOf({ prefix = [], except = [] }: SelectionFlags): KeySelection {
  const wanted = prefix.map((text) => Buffer.from(text))
  const unwanted = except.map((text) => Buffer.from(text))
  return ({ key }) =>
    (wanted.length > 0 && !isIncluded(key, wanted)) || (unwanted.length > 0 && isExcluded(key, unwanted))
      ? 'keys'
      : null
}

/** Leaves out sessions and locks as well, unless the user named prefixes: then everything that begins with them is taken. */
export function restoredSelectionOf(flags: SelectionFlags): Selection {
  const named = selectionOf(flags)
  if ((flags.prefix?.length ?? 0) > 0) return named
  const withoutSessions = selectionOf({ except: SESSION_PREFIXES })
  return (entry) => {
    const skipReason = named(entry)
    if (skipReason !== null) return skipReason
    if (withoutSessions(entry) !== null || (entry.expiresAt > 0 && isSessionData(entry.value)))
      return 'sessions'
    // A lock of `SET NX PX` looks like a receipt or any other mark that must not be lost. It is restored, and ends at its deadline.
    return isSavedLock(entry) ? 'locks' : null
  }
}

export const isSavedLock = ({ pinned, value }: Pick<CopiedEntry, 'pinned' | 'value'>): boolean =>
  pinned && decodeLockValue(value.subarray(1)) !== null

function isIncluded(key: Uint8Array, prefixes: readonly Uint8Array[]): boolean {
  if (hasAnyPrefix(key, prefixes)) return true
  const keyv = keyvCompanionOf(key)
  if (keyv?.type !== 'generation') return hasAnyPrefix(nameOf(key, keyv), prefixes)
  // No entry of a namespace can be read without the generation, so a prefix that selects any of them selects it too.
  return [entriesPrefixOf(keyv), apartPrefixOf(keyv)]
    .map((text) => Buffer.from(text))
    .some((entries) => prefixes.some((one) => startsWith(entries, one) || startsWith(one, entries)))
}

/** A program's own key may look like a mark or a generation. To lose it would be worse than to keep a mark, so only default names go. */
function isExcluded(key: Uint8Array, prefixes: readonly Uint8Array[]): boolean {
  if (hasAnyPrefix(key, prefixes)) return true
  if (startsWith(key, ENDED_SESSION_PREFIX) && !startsWith(key, Buffer.from(ENDED_DEFAULT_SESSION)))
    return false
  const keyv = keyvCompanionOf(key)
  if (keyv?.type === 'generation' && keyv.prefix !== DEFAULT_KEYV_PREFIX) return false
  return hasAnyPrefix(nameOf(key, keyv), prefixes)
}

/** Returns the name by which a user knows a companion key; null for any other key. */
const nameOf = (key: Uint8Array, keyv: KeyvCompanion | null): Uint8Array | null =>
  keyv?.type === 'apart' ? Buffer.from(entriesPrefixOf(keyv) + keyv.name) : mainKeyOf(key)

const hasAnyPrefix = (key: Uint8Array | null, prefixes: readonly Uint8Array[]): boolean =>
  key !== null && prefixes.some((one) => startsWith(key, one))

/** Every store of express-session writes this JSON, whatever its prefix. The value's tag and a header of MessagePack may stand before it. */
const SESSION_DATA = /^.{1,6}\{"cookie":\{[^{}]*"originalMaxAge":/s
const SESSION_HEAD_BYTES = 256

const isSessionData = (value: Uint8Array): boolean =>
  SESSION_DATA.test(Buffer.from(value.subarray(0, SESSION_HEAD_BYTES)).toString('latin1'))
