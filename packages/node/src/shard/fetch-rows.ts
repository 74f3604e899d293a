// Fetches from disk the rows that programs tried to read but did not find in memory.
import { rowsOfSmallCollection } from '@quorate/redis-commands'
import { programLimits, slotOf } from '@quorate/protocol'
import { keyName, type ProgramRows, type ShardState } from '@quorate/state-machine'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { Replica } from '../replication/group/replica.ts'

/** The sizes of rows are unknown until they arrive, and each may have 1 MiB. So the first read is short. */
const ROWS_PER_READ = { first: 32, max: 128 }
/** Later reads aim at this size (8 MiB), because the rows of one read are decoded in one turn. */
const READ_BYTES = 8_388_608
/** With fewer keys, reading pages in advance would save at most a few fetches, and the program may not need the pages at all. */
export const READ_AHEAD_KEYS_MIN = 8
/** Pages are read in advance up to this total (16 MiB), which leaves room for the rows that the program does use. */
const READ_AHEAD_BYTES_MAX = programLimits.readBytes / 2

type Source = Pick<ReplicaHost, 'store'>

/**
 * Fetches the first keys, and all others unless their rows exceed what a program may read or the replica's state is replaced. Rejects if
 * the store fails or a row is invalid.
 */
export async function fetchRows(
  host: Source,
  replica: Replica<ShardState>,
  rows: ProgramRows,
  keys: readonly Uint8Array[],
): Promise<void> {
  const existing = await fetchAll(host, replica, rows, keys)
  if (existing !== null && keys.length >= READ_AHEAD_KEYS_MIN)
    await fetchAll(host, replica, rows, smallCollectionsAt(existing, rows))
}

/** Resolves with the keys that have a row, or with null if it has stopped early. */
async function fetchAll(
  { store }: Source,
  replica: Replica<ShardState>,
  rows: ProgramRows,
  keys: readonly Uint8Array[],
): Promise<Uint8Array[] | null> {
  const { group, generation, state } = replica
  const bytesMax = rows.fetchedBytes + programLimits.readBytes
  const existing: Uint8Array[] = []
  for (let [at, count] = [0, ROWS_PER_READ.first]; at < keys.length;) {
    if (rows.fetchedBytes > bytesMax) return null
    // A key that a suspended program has guessed may have been swept since, and the store may still have its row.
    const some = keys.slice(at, at + count).filter((key) => rows.needsFetch(key))
    const found = await store.getMany(group, generation, rows.rowKeys(some))
    if (replica.condition !== 'live' || replica.state !== state) return null
    rows.complete(some, found)
    existing.push(...some.filter((_, index) => found[index] !== undefined))
    at += count
    const largest = found.reduce((most, row) => Math.max(most, row?.length ?? 0), 1)
    count = Math.min(ROWS_PER_READ.max, Math.ceil(READ_BYTES / largest))
  }
  return existing
}

/** Returns the other rows of the small collections whose heads were fetched. A script over many jobs would wait for each job's pages. */
function smallCollectionsAt(keys: readonly Uint8Array[], rows: ProgramRows): Uint8Array[] {
  const wanted: Uint8Array[] = []
  let bytes = rows.fetchedBytes
  for (const key of keys) {
    const value = rows.fetchedValue(keyName(key))
    const collection = value === null ? null : rowsOfSmallCollection(slotOf(key), value)
    if (collection === null || bytes + collection.bytes > READ_AHEAD_BYTES_MAX) continue
    bytes += collection.bytes
    wanted.push(...collection.keys.filter((other) => rows.needsFetch(other)))
  }
  return wanted
}
