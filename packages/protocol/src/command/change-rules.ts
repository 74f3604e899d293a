// The rules of a transaction's changes, which apply shares with the programs that commit changes of collections.
import { classAfterEdit, type EntryRetention } from '../values/entry-class.ts'
import type { KeyCommandBody, NumericCommandBody, TransactionChange } from './command.ts'
import { needsClassesLevel } from './write-traits.ts'

export interface EntrySettings extends EntryRetention {
  /** The key's own deadline on the log clock; 0 if it has none. */
  readonly expiresAt: number
}

/**
 * Whether the command finds a loaded entry in its stale window. A deletion must also end the stale value, and a reload replaces that value
 * by its version.
 */
export function findsExpired(command: KeyCommandBody | NumericCommandBody | TransactionChange): boolean {
  if (command.op === 'del') return true
  if (command.op !== 'set' && command.op !== 'check') return false
  return command.condition.type === 'ifVersion' && !('keeps' in command && command.keeps !== undefined)
}

/** Adds what a `set` keeps of the old entry to its own settings: the deadline, and the pin and the class `kept` where it has none. */
export function settingsAfterSet(
  change: Extract<TransactionChange, { op: 'set' }>,
  own: EntrySettings,
  old: EntrySettings & { readonly isPlaceholder: boolean },
): EntrySettings {
  const { keeps } = change
  // A placeholder's deadline is that of a load, and not of an entry. The changes that older levels have must go on taking it over.
  if (keeps === undefined || (old.isPlaceholder && needsClassesLevel(change))) return own
  const expiresAt = keeps === 'pin' ? own.expiresAt : old.expiresAt
  if (keeps === 'deadline') return { ...own, expiresAt }
  const entryClass = own.entryClass ?? classAfterEdit(old.entryClass)
  return { expiresAt, pinned: own.pinned || old.pinned, entryClass }
}
