// Shows a command an entry with a stale window as if it had none (docs/internals/loads.md, "Stale windows").
import {
  encodeValue,
  findsExpired,
  isPastTtl,
  type TransactionChange,
  withoutWindow,
} from '@quorate/protocol'
import { entryValue, type MaybeEntry, makeEntry, type ShardEntry } from '../entries/entry.ts'
import type { SingleCommand } from './execute.ts'

/**
 * Returns the entry that the command works on. Only an entry of the class `loaded` is changed, because no log has that class while a replica
 * may run a release that knows no windows.
 */
export function entryFor(
  command: SingleCommand | TransactionChange,
  key: Uint8Array,
  seen: MaybeEntry,
  clock: number,
): MaybeEntry {
  if (seen?.entryClass !== 'loaded') return seen
  return entryWithoutWindow(key, seen, clock) ?? (findsExpired(command) ? seen : null)
}

/** Returns null if the entry's time to live has ended. */
export function entryWithoutWindow(key: Uint8Array, seen: ShardEntry, clock: number): MaybeEntry {
  const stored = { value: entryValue(seen), expiresAt: seen.deadline }
  const shown = withoutWindow(stored, clock)
  if (shown === stored) return seen
  if (shown === null) return null
  return makeEntry(key, encodeValue(shown.value), seen.version, shown.expiresAt, seen.pinned, seen.entryClass)
}

export const isInWindow = (entry: ShardEntry, clock: number): boolean =>
  isPastTtl(entryValue(entry), entry.deadline, clock)
