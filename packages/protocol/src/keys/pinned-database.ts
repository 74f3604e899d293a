// The Redis databases 16 to 31. Each lies in one slot, and all its entries are pinned (docs/internals/programs.md).
import { startsWith } from '../bytes/starts-with.ts'
import { slotOf } from './slot.ts'

export interface PinnedDatabase {
  readonly number: number
  /** The prefix of the database's keys. It contains a hash tag, which takes precedence over any hash tag in the user's key. */
  readonly prefix: Uint8Array
  readonly slot: number
}

export const pinnedDatabases: readonly PinnedDatabase[] = Array.from({ length: 16 }, (_, index) => {
  const number = 16 + index
  const prefix = new TextEncoder().encode(`\0db${number}\0{${number}}`)
  return { number, prefix, slot: slotOf(prefix) }
})

/** The pinned bytes of a database's slot may reach this fraction of the cluster's size limit. */
export const PINNED_DATABASE_FRACTION = 0.5

export function pinnedDatabaseOf(key: Uint8Array): PinnedDatabase | undefined {
  if (key[0] !== 0) return undefined
  return pinnedDatabases.find(({ prefix }) => startsWith(key, prefix))
}

const slots = new Set(pinnedDatabases.map(({ slot }) => slot))

export const isPinnedDatabaseSlot = (slot: number): boolean => slots.has(slot)

/** If the key is in a pinned database, returns the smallest key above all keys of that database, so that a search can skip them. */
export function keyAfterDatabase(key: Uint8Array): Uint8Array | undefined {
  return pinnedDatabaseOf(key)?.prefix.map((byte, at, { length }) => (at === length - 1 ? byte + 1 : byte))
}
