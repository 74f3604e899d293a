// Counts the keys of databases, for DBSIZE and INFO (docs/internals/redis-port.md, "Whole databases").
//
// The replicas neither store nor hash their counts: new rows would need a level and a directory format, and the loader reads every entry
// after a start anyway. They count for each slot, because slots move and the cluster port reports only its own. That takes up to 128 KiB
// for each shard and database in use.
//
// DBSIZE and INFO read the counts linearizably, except in these cases. An estimate extrapolates this node's shards.
//
// - A shard is still loading: DBSIZE and `INFO keyspace` list the keys, and a plain INFO estimates.
// - The token may not read all keys: DBSIZE is refused, and INFO estimates.
// - Expired keys await the sweep: DBSIZE lists a small database. Otherwise the counts include those keys.
// - A shard does not answer: DBSIZE fails, and INFO estimates, so a plain INFO never fails.
import { QuorateError } from '@quorate/client'
import { EMPTY_BUFFER, prefixOf } from '@quorate/redis-commands'
import { type DatabaseCount, databaseOfKey, isDataKind } from '@quorate/protocol'
import { ALL_SLOTS, type SlotRange } from '../cluster/topology.ts'
import type { Context } from '../context.ts'
import { listNames } from './list-names.ts'

/** A database of up to this many keys is listed if its count may include expired keys. */
const EXACT_KEYS_MAX = 10_000

/** A client can drop a key that two nodes list, but cannot correct a sum. A node therefore counts only its current slots. */
const countedSlots = ({ clusterClient, topology }: Context): readonly SlotRange[] =>
  clusterClient === undefined ? ALL_SLOTS : (topology().own?.ranges ?? [])

/** Resolves with the number of keys in the client's database. */
export async function countDatabase(context: Context): Promise<number> {
  const { cache, client } = context
  const slots = countedSlots(context)
  const counts = await cache
    .countKeys({ prefix: prefixOf(client.database), slots })
    .catch((error: unknown) => {
      // If the token lacks the right, listing fails too, and the node logs that refusal.
      if (error instanceof QuorateError && error.code === 'NOT_ALLOWED') return null
      throw error
    })
  const { keys = 0, isExact = true } = counts?.find(({ database }) => database === client.database) ?? {}
  if (counts !== null && (isExact || keys > EXACT_KEYS_MAX)) return keys
  let count = 0
  for await (const { names } of listNames(context, {}, slots)) count += names.length
  return count
}

export type KeyspaceCount = Omit<DatabaseCount, 'isExact'>

/** How long a plain INFO waits for the counts. Libraries send it when they connect, and must be able to while a shard is away. */
const INFO_TIMEOUT_MS = 500

/**
 * Resolves with the counts of all databases that have keys, or with null if they are not available. Only with `isPatient` does it wait for
 * a new leader, and list the keys of shards that are still counting theirs.
 */
export async function countAllDatabases(
  context: Context,
  isPatient: boolean,
): Promise<readonly KeyspaceCount[] | null> {
  const range = { prefix: EMPTY_BUFFER, slots: countedSlots(context) }
  try {
    const known = await context.cache.countKeys(range, isPatient ? undefined : INFO_TIMEOUT_MS)
    if (known !== null || !isPatient) return known
    const counts: { database: number; keys: number; expiring: number }[] = []
    for await (const { keys } of context.cache.scanKeys(range))
      for (const { key, kind, isExpiring } of keys) {
        const database = databaseOfKey(key)
        if (database < 0 || !isDataKind(kind)) continue
        const count = (counts[database] ??= { database, keys: 0, expiring: 0 })
        count.keys += 1
        count.expiring += Number(isExpiring)
      }
    return Object.values(counts)
  } catch (error) {
    if (error instanceof QuorateError) return null
    throw error
  }
}
