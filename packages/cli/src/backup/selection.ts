// Which entries go into a backup, and which come out of one.
import { type CopiedEntry, lockClaimIn, startsWith } from '@quorate/protocol'

export interface SelectionFlags {
  /** Beginnings of keys; all keys if there is none. */
  readonly prefix?: readonly string[]
  readonly except?: readonly string[]
}

/** Why an entry is left out: by its key; or because it belongs to programs that have ended since. */
export type LeftOut = 'keys' | 'sessions' | 'locks'

/**
 * Keys of web sessions, which a restore would bring back after their users have signed out: those of `QuorateSessionStore` with its marks of
 * ended ones, and those of connect-redis.
 */
export const SESSION_PREFIXES: readonly string[] = ['session:', 'ended/session:', 'sess:']

/** Returns why an entry is left out; null if it is taken. */
export type Selection = (entry: Pick<CopiedEntry, 'key' | 'value' | 'pinned' | 'expiresAt'>) => LeftOut | null

export type KeySelection = (entry: Pick<CopiedEntry, 'key'>) => 'keys' | null

export function selectionOf({ prefix = [], except = [] }: SelectionFlags): KeySelection {
  const wanted = prefix.map((text) => Buffer.from(text))
  const unwanted = except.map((text) => Buffer.from(text))
  return ({ key }) => ((wanted.length > 0 && !isIn(key, wanted)) || isIn(key, unwanted) ? 'keys' : null)
}

const isIn = (key: Uint8Array, prefixes: readonly Uint8Array[]): boolean =>
  prefixes.some((one) => startsWith(key, one))

/** Leaves out sessions and locks as well, unless somebody named prefixes: then he gets all that begins so. */
export function restoredSelectionOf(flags: SelectionFlags): Selection {
  const named = selectionOf(flags)
  if ((flags.prefix?.length ?? 0) > 0) return named
  const sessions = selectionOf({ prefix: SESSION_PREFIXES })
  return (entry) => {
    const why = named(entry)
    if (why !== null) return why
    if (sessions(entry) === null) return 'sessions'
    if (!entry.pinned) return null
    // Locks that programs make by `set`, as Redis clients do, end by their deadline.
    return entry.expiresAt > 0 || lockClaimIn(entry.value.subarray(1)) !== null ? 'locks' : null
  }
}
