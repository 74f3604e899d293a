// Reads entries by key for a slot move, including expired entries and entries in slots that the shard does not serve.
import { type StagedEntry, stagedEntryBytes } from '@quorate/protocol'
import { keyName, type RowKey, type ShardState } from '@quorate/state-machine'
import { CHANGES_BYTES } from './moving-shard.ts'

/**
 * Implements `MovingShard.lookUp`. `fetch` reads the store, and `entryApplied` waits for the last part of a log entry. They resolve with
 * null and false if `state` is no longer the replica's.
 */
export async function lookUpEntries(
  state: Pick<ShardState, 'programRows' | 'isPartlyApplied'>,
  keys: readonly Uint8Array[],
  fetch: (rows: readonly RowKey[]) => Promise<readonly (Uint8Array | undefined)[] | null>,
  entryApplied: () => Promise<boolean> = async () => false,
): Promise<(StagedEntry | null)[] | null> {
  for (let rows = state.programRows(); ;) {
    while (state.isPartlyApplied) if (!(await entryApplied())) return null
    if (!rows.isCurrent) rows = state.programRows()
    const entries: (StagedEntry | null)[] = []
    const missing: Uint8Array[] = []
    let bytes = 0
    for (const key of keys) {
      const entry = rows.read(key, keyName(key))
      if (entry === undefined) missing.push(key)
      else entries.push(entry && { key, ...entry })
      bytes += entry ? stagedEntryBytes({ key, value: entry.value }) : key.length
      if (bytes >= CHANGES_BYTES) break
    }
    if (missing.length === 0) return entries
    const found = await fetch(rows.rowKeys(missing))
    if (found === null) return null
    if (rows.isCurrent) rows.complete(missing, found)
    else rows = state.programRows()
  }
}
