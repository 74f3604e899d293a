// Fetches from disk the rows that programs tried to read but did not find in memory.
import type { ProgramRows, ShardState } from '@quorate/state-machine'
import type { ReplicaHost } from '../../replication/group/host.ts'
import type { Replica } from '../../replication/group/replica.ts'
import { READ_BYTES_MAX } from './program-view.ts'

/** The sizes of rows are unknown until they arrive, so this many are read at a time. */
const ROWS_PER_READ = 128

/** Stops early if `rows` exceeds its size limit or the replica's state is replaced. Rejects if the store fails or a row is invalid. */
export async function fetchRows(
  { store }: Pick<ReplicaHost, 'store'>,
  replica: Replica<ShardState>,
  rows: ProgramRows,
  keys: readonly Uint8Array[],
): Promise<void> {
  const { group, generation, state } = replica
  for (let at = 0; at < keys.length && rows.fetchedBytes <= READ_BYTES_MAX; at += ROWS_PER_READ) {
    const some = keys.slice(at, at + ROWS_PER_READ)
    const found = await store.getMany(group, generation, rows.rowKeys(some))
    if (replica.condition !== 'live' || replica.state !== state) return
    rows.complete(some, found)
  }
}
