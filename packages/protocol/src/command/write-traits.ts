// What a write needs of its entry, and of the cluster's level.
import { isUntaggedWindow } from '../values/stale-window.ts'
import type { CommandBody, TransactionChange } from './command.ts'

/** Whether the effect of the write depends on what its key holds. A plain `set` or `del` replaces anything. */
export function dependsOnEntry(write: CommandBody | TransactionChange): boolean {
  if (write.op === 'transact') return write.changes.some(dependsOnEntry)
  if (write.op !== 'set' && write.op !== 'del') return true
  return write.condition.type !== 'always' || ('keeps' in write && write.keeps !== undefined)
}

/** Returns true for a command that needs `ENTRY_CLASSES_LEVEL` even without its classes. */
export function needsClassesLevel(command: CommandBody | TransactionChange): boolean {
  if (command.op === 'transact') return command.changes.some(needsClassesLevel)
  if ('asRead' in command && command.asRead === true) return true
  if (command.op === 'incr' || command.op === 'limit') return command.evict === false
  if (command.op === 'del') return command.ifLoaded === true
  // Only a load writes a loaded entry by version. A restore must not be refused.
  if (command.op === 'set' && command.entryClass === 'loaded' && command.condition.type === 'ifVersion')
    if (command.value.type === 'bytes' && isUntaggedWindow(command.value.bytes)) return true
  return command.op === 'set' && 'keeps' in command && command.keeps !== undefined
    ? command.keeps !== true || command.ttl !== 0 || command.evict === false
    : false
}

/** Whether the write removes a load or a stale value although its condition fails. Its caller knows that their data is old. */
export const outdatesMissingEntry = (write: CommandBody | TransactionChange): boolean =>
  (write.op === 'set' || write.op === 'del') && write.condition.type === 'ifPresent'
