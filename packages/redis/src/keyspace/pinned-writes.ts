// Locks are never evicted, and so may fill only a part of a cluster. The cluster would try a write beyond this part until its deadline, and
// then only say that it is busy.
import { ABORT_IF_REFUSED, QuorateError, slotOf } from '@quorate/protocol'
import { CommandError } from '../commands/arguments.ts'
import type { Store } from './store.ts'

/** Longer texts belong to caches: Django's `cache.add` is a SET with NX, too. */
const LOCK_BYTES_MAX = 128
/** Part of `maxBytes` that entries with `evict: false` may take. */
const PINNED_FRACTION = 0.1
/** Bytes that an entry may take besides its key and value. */
const ENTRY_BYTES = 1_024
/** Most writes have their answer by then. Those that wait longer look again after as long. */
const POLL_MS = 500

/** Returns what lets a text stay that was written on a condition. */
export const pinIfSmall = (text: Buffer): { readonly evict?: false } =>
  text.length <= LOCK_BYTES_MAX ? { evict: false } : {}

/** Carries out a write of an entry that is to stay. @throws Refused if there is no room for it. */
export async function writePinned<Result>(
  store: Store,
  key: Uint8Array,
  write: (options: { readonly signal: AbortSignal }) => Promise<Result>,
): Promise<Result> {
  const full = new AbortController()
  const poll = async (): Promise<void> => {
    if (await isFull(store, key)) full.abort(ABORT_IF_REFUSED)
  }
  const timer = setInterval(() => void poll().catch(() => undefined), POLL_MS)
  try {
    return await write({ signal: full.signal })
  } catch (error) {
    // The shard may be full because of this very write, whose answer is late.
    const isRefused = error instanceof QuorateError && error.outcome === 'not-done'
    if (!full.signal.aborted || !isRefused) throw error
    throw new CommandError(
      'OOM locks and other non-evictable entries have reached their limit (10% of --max-bytes); nothing was done',
    )
  } finally {
    clearInterval(timer)
  }
}

interface ShardStatus {
  readonly group: number
  readonly role: string
  readonly pinnedBytes: number
  /** 0: there is no limit. */
  readonly bytesMax: number
}

/** The newest answers of the nodes, kept for a moment: if one lock has no room, mostly many wait. */
const statusCache = new WeakMap<Store, Promise<readonly ShardStatus[]>>()

async function shardsOf(store: Store): Promise<readonly ShardStatus[]> {
  const reports = (await store.status?.()) ?? []
  return reports.flatMap(({ status }) => (status?.['shards'] ?? []) as readonly ShardStatus[])
}

async function isFull(store: Store, key: Uint8Array): Promise<boolean> {
  const shard = store.shardMap?.().slots[slotOf(key)]
  let shards = statusCache.get(store)
  if (shards === undefined) {
    shards = shardsOf(store)
    statusCache.set(store, shards)
    setTimeout(() => statusCache.delete(store), POLL_MS).unref()
  }
  return (await shards).some(
    ({ group, role, pinnedBytes, bytesMax }) =>
      group === shard &&
      role === 'leader' &&
      bytesMax > 0 &&
      pinnedBytes + ENTRY_BYTES > PINNED_FRACTION * bytesMax,
  )
}
