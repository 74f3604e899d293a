// Deletes the keys of one database, or of all databases of one port (docs/internals/redis-port.md, "Whole databases").
//
// A database that lies in one slot is flushed with one log entry (docs/internals/flush.md). The keys of other databases are listed
// and deleted one by one, as are those of a token that may write only some keys. That takes time for each key, and sends each key
// over the network twice.
import { QuorateError } from '@quorate/client'
import { isPinnedDatabase, prefixOf } from '@quorate/redis-commands'
import {
  bufferOf,
  flushAtOnce,
  type KeyRange,
  OK,
  type PinnedDatabase,
  pinnedDatabases,
  type Program,
  type Reply,
  resultsByKey,
  storeOfKey,
} from '@quorate/protocol'
import { ALL_SLOTS } from '../cluster/topology.ts'
import type { ClientState, Context } from '../context.ts'
import { failureOf, partialFailure } from '../protocol/failure-of.ts'
import { unless } from '../state/store.ts'

const BATCH_KEYS = 1_000
/** With two batches in flight, followers and disks work on one while the leader prepares the other. More would delay other clients. */
const BATCHES_IN_FLIGHT = 2

/** Returns true if this connection's flush of the stored database can be one log entry, and so a command of a program. */
export const flushesAtOnce = ({ server }: Pick<Context, 'server'>, database: number): boolean =>
  isPinnedDatabase(database) && server.writesAllKeys()

/**
 * Deletes the keys of all slots, even on the cluster port. A client may not know every node after a restart, and must not get OK while keys
 * remain.
 */
export async function flushKeys(context: Context, isAll: boolean): Promise<Reply> {
  const failures: unknown[] = []
  let hasStarted = false
  const clear = async (batch: readonly Buffer[]): Promise<void> => {
    const ends = await resultsByKey(context.cache.delMany(batch, unless(context.isAbandoned)))
    for (const end of ends.values()) {
      hasStarted ||= typeof end === 'boolean' || end.outcome === 'unknown'
      if (typeof end !== 'boolean') failures.push(end)
    }
  }
  const flushed = await flushWholeDatabases(context, isAll, failures)
  hasStarted ||= flushed.size > 0
  const ranges = failures.length > 0 ? [] : rangesOf(context.client, isAll, flushed)
  const running: Promise<unknown>[] = []
  try {
    for await (const batch of batchesOf(context, ranges, isAll)) {
      running.push(clear(batch).catch((error: unknown) => failures.push(error)))
      if (running.length === BATCHES_IN_FLIGHT) await running.shift()
      if (failures.length > 0) break
    }
  } catch (error) {
    failures.push(error)
  }
  // Even a failed flush waits for its deletes. One that is still in flight could remove what the client writes after the reply (rule 33).
  await Promise.all(running)
  if (failures.length === 0) return OK
  const [error] = failures
  if (hasStarted && error instanceof QuorateError) return partialFailure(failureOf(error))
  throw error
}

/** Flushes each database that takes only one log entry, and resolves with their numbers once every call has ended. */
async function flushWholeDatabases(
  context: Context,
  isAll: boolean,
  failures: unknown[],
): Promise<Set<number>> {
  const { cache, client, isAbandoned, tracking } = context
  const flushed = new Set<number>()
  const sender = {
    runProgram: (program: Program) => cache.runProgram({ ...program, isAborted: isAbandoned }),
  }
  const chosen = pinnedDatabases.filter(
    ({ number }) => isNamed(client, isAll, number) && flushesAtOnce(context, number),
  )
  const flush = async (database: PinnedDatabase): Promise<void> => {
    try {
      if (await flushAtOnce(sender, database)) flushed.add(database.number)
    } catch (error) {
      // The reply must not say that nothing was done if any flush may have happened.
      if (error instanceof QuorateError && error.outcome === 'unknown') failures.unshift(error)
      else failures.push(error)
    }
  }
  if (chosen.length > 0) await tracking.node.aroundFlush(tracking.token, () => Promise.all(chosen.map(flush)))
  return flushed
}

/** FLUSHALL spares the databases that the client cannot select, which are those of the other port. */
const isNamed = ({ database, settings }: ClientState, isAll: boolean, store: number): boolean =>
  isAll ? isPinnedDatabase(store) !== settings.isCluster : store === database

function rangesOf(
  { database, settings }: ClientState,
  isAll: boolean,
  flushed: ReadonlySet<number>,
): KeyRange[] {
  if (!isAll && flushed.has(database)) return []
  if (isAll && !settings.isCluster)
    return pinnedDatabases
      .filter(({ number }) => !flushed.has(number))
      .map(({ prefix, slot }) => ({ prefix, slots: [{ first: slot, last: slot }] }))
  return [{ prefix: prefixOf(isAll ? 0 : database), slots: ALL_SLOTS }]
}

/** Yields the stored keys that the flush deletes. */
async function* batchesOf(
  { cache, client }: Context,
  ranges: readonly KeyRange[],
  isAll: boolean,
): AsyncGenerator<Buffer[]> {
  const batch: Buffer[] = []
  for (const range of ranges)
    for await (const { keys, workUs } of cache.scanKeys(range)) {
      client.work?.scanned(workUs, keys.length)
      for (const { key: stored, kind } of keys) {
        // Placeholders go too, or a value that was loaded before the flush could be stored after it. Tag state would stay for ever if its
        // entries had no time to live.
        const store = storeOfKey(stored)
        if (kind === 'lock' || !isNamed(client, isAll, store)) continue
        if (batch.push(bufferOf(stored)) === BATCH_KEYS) yield batch.splice(0)
      }
    }
  if (batch.length > 0) yield batch
}
