// A change in the databases 16 to 31 is announced under both of its database's numbers, so `__keyspace@0__` carries the changes of
// both ports' database 0. This file decides which notifications a connection sees (docs/internals/redis-port.md, "Two ports").
import { bufferOf, isPinnedDatabase } from '@quorate/redis-commands'
import { databaseOfKey } from '@quorate/protocol'

/** The offset of the `@` in both `__keyspace@` and `__keyevent@`. */
const NUMBER_AT = 10

export function seesNotification(
  isCluster: boolean,
  { key, channel }: { readonly key: Uint8Array; readonly channel: Uint8Array },
  pattern: Uint8Array | null,
): boolean {
  const database = databaseOfKey(key)
  if (!isPinnedDatabase(database)) return isCluster
  const number = `@${database}__`
  const isStoredNumber = bufferOf(channel).toString('latin1', NUMBER_AT, NUMBER_AT + number.length) === number
  if (isCluster) return isStoredNumber
  // A pattern for all databases would get each change twice, so the stored number counts only for a client that names it.
  return !isStoredNumber || pattern === null || bufferOf(pattern).includes(number)
}
