// Builds a group's replicated state from its rows in the store. User entries stay in the store and are loaded on demand.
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

/** The size of one read from the store. It is small because the last read overshoots into the group's entries, which are not needed. */
const PAGE_BYTES = 64 * 1024

/**
 * Reads the rows and builds the state. A null `head` means a new group. Rejects with `DamagedRowError`, `BadStateError` or `BadFrameError`
 * if the data is damaged.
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
 * Builds the state from rows. A null `head` means a new group. Throws `BadStateError` or `BadFrameError` if `head` and `rows` do not match.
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

/** Reads all rows that precede the user entries. Rows are sorted by kind, and slots and sessions (or the map) come first. */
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
