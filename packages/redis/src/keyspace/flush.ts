// Deletes the keys of one database or of all (docs/internals/redis-port.md, "Whole databases").
//
// A flush command in the log would need a level, and each replica would still have to read every entry, for the state hash, the
// deadlines, watchers and locks. Ordinary deletes already happen exactly once, follow moving slots, check the token's rights, and work on
// a full disk. A flush takes time for each key, and sends each key over the network twice.
import { QuorateError } from '@quorate/client'
import { bufferOf, keywordOf, OK, prefixOf, type Reply } from '@quorate/redis-commands'
import { databaseOfKey, type KeyRange, pinnedDatabases } from '@quorate/protocol'
import { ALL_SLOTS } from '../cluster/topology.ts'
import type { ClientState, Context } from '../context.ts'
import { failureOf, partialFailure } from '../protocol/failure-of.ts'
import { unless } from '../state/store.ts'
import { nameOf } from './key-read.ts'

const BATCH_KEYS = 1_000
/** With two batches in flight, followers and disks work on one while the leader prepares the other. More would delay other clients. */
const BATCHES_IN_FLIGHT = 2

/**
 * Deletes the keys of all slots, even on the cluster port. A client may not know every node after a restart, and must not get OK while keys
 * remain.
 */
export async function flushKeys(context: Context, isAll: boolean): Promise<Reply> {
  const failures: unknown[] = []
  let hasStarted = (context.overlay?.size ?? 0) > 0
  const clear = async (batch: readonly Buffer[]): Promise<void> => {
    for (const end of (await context.cache.delMany(batch, unless(context.isAbandoned))).values()) {
      hasStarted ||= typeof end === 'boolean' || end.outcome === 'unknown'
      if (typeof end !== 'boolean') failures.push(end)
    }
  }
  const running: Promise<unknown>[] = []
  try {
    for await (const batch of batchesOf(context, isAll)) {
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

/** Every kind of flush takes SYNC, ASYNC or nothing. */
export const areFlushOptions = (options: readonly Buffer[]): boolean =>
  options.length <= 1 && options.every((option) => ['SYNC', 'ASYNC'].includes(keywordOf(option)))

/** In standalone mode, FLUSHALL spares the databases that the client cannot select, and so the keys of Quorate's client. */
function rangesOf({ database, settings }: ClientState, isAll: boolean): KeyRange[] {
  if (isAll && settings.isStandalone)
    return pinnedDatabases.map(({ prefix, slot }) => ({ prefix, slots: [{ first: slot, last: slot }] }))
  return [{ prefix: prefixOf(isAll ? 0 : database), slots: ALL_SLOTS }]
}

/** Yields the stored keys that the flush deletes. */
async function* batchesOf({ cache, overlay, client }: Context, isAll: boolean): AsyncGenerator<Buffer[]> {
  const batch: Buffer[] = []
  for (const range of rangesOf(client, isAll))
    for await (const { keys, workUs } of cache.scanKeys(range)) {
      client.work?.scanned(workUs, keys.length)
      for (const { key: stored, kind } of keys) {
        // Placeholders go too, or a value that was loaded before the flush could be stored after it. Tag state would stay for ever if its
        // entries had no time to live.
        if (kind === 'lock' || !(isAll || databaseOfKey(stored) === client.database)) continue
        const key = bufferOf(stored)
        if (overlay?.has(nameOf(key)) !== true && batch.push(key) === BATCH_KEYS) yield batch.splice(0)
      }
    }
  if (batch.length > 0) yield batch
}
