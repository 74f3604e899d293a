// Both ports have the databases 0 to 15, so `__keyspace@0__` carries the changes of two databases. This file decides which notifications a
// connection sees (docs/internals/redis-port.md, "Two ports").
import { isPinnedDatabase } from '@quorate/redis-commands'
import { bufferOf, databaseOfKey } from '@quorate/protocol'

/** The offset of the `@` in both `__keyspace@` and `__keyevent@`. */
const NUMBER_AT = 10

export function seesNotification(
  isCluster: boolean,
  { key, channel }: { readonly key: Uint8Array; readonly channel: Uint8Array },
): boolean {
  const database = databaseOfKey(key)
  if (!isPinnedDatabase(database)) return isCluster
  // A leader of 0.12.0 announces each change a second time, under the stored number.
  const stored = `@${database}__`
  return !isCluster && bufferOf(channel).toString('latin1', NUMBER_AT, NUMBER_AT + stored.length) !== stored
}
