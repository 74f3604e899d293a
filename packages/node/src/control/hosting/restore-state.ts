// Builds a group's replicated state from its rows in the store. Entries of users stay there, and are fetched when needed.
import { META_GROUP } from '@quorate/protocol'
import {
  createShardState,
  type ReplicatedState,
  restoreShardState,
  rowKind,
  type ShardStateOptions,
} from '@quorate/state-machine'
import type { ReplicaHead, StateRow, StateStore } from '@quorate/storage'
import { MetaState } from '@quorate/cluster'

/** Bytes of one read of the store. Small, as the last read goes on into the group's entries, which are not wanted. */
const PAGE_BYTES = 64 * 1024

/**
 * Reads and builds the state; `head` null stands for a new group. Rejects with `DamagedRowError`, `BadStateError` or `BadFrameError` if the
 * bytes are damaged.
 */
export async function restoreState(
  store: StateStore,
  group: number,
  clusterId: string,
  head: Pick<ReplicaHead, 'generation' | 'appliedIndex' | 'appliedTerm' | 'machine'> | null,
  options: ShardStateOptions,
): Promise<ReplicatedState> {
  const rows = head === null ? [] : await rowsBeforeEntries(store, group, head.generation)
  return stateFrom(group, clusterId, head, rows, options)
}

/**
 * Builds the state from rows; `head` null stands for a new group. Throws `BadStateError` or `BadFrameError` if head and rows do not belong
 * together.
 */
export function stateFrom(
  group: number,
  clusterId: string,
  head: Pick<ReplicaHead, 'appliedIndex' | 'appliedTerm' | 'machine'> | null,
  rows: readonly StateRow[],
  options: ShardStateOptions,
): ReplicatedState {
  if (head === null)
    return group === META_GROUP ? MetaState.create(clusterId) : createShardState(group, options)
  if (group !== META_GROUP) return restoreShardState(group, { ...head, rows }, options)
  const { appliedIndex: index, appliedTerm: term, machine } = head
  return MetaState.restore(
    { index, term },
    machine,
    rows.map(({ value }) => value),
  )
}

/** Reads the rows in front of the entries. Rows are ordered by kind: slots and sessions (or the map) come first. */
export async function rowsBeforeEntries(
  store: StateStore,
  group: number,
  generation: number,
): Promise<StateRow[]> {
  const rows: StateRow[] = []
  const view = store.openSnapshot(group, generation)
  try {
    for (;;) {
      const page = await view.next(PAGE_BYTES)
      for (const row of page) {
        if (row.kind === rowKind.entry) return rows
        rows.push(row)
      }
      if (page.length === 0) return rows
    }
  } finally {
    await view.close()
  }
}
