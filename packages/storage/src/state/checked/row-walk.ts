// Reads the rows that match a key prefix across several slots. It uses a single view and seeks past non-matching rows.
import type { RowSnapshot, StoredRow } from './row-snapshot.ts'
import type { RowWalk, WalkResult } from '../state-store.ts'

/** `snapshot` must start at the walk's first slot and key. */
export async function walkRows(snapshot: RowSnapshot, walk: RowWalk): Promise<WalkResult> {
  const { kind, slots, prefix, limit, bytesMax } = walk
  const rows: StoredRow[] = []
  let bytes = 0
  for (const [at, slot] of slots.entries()) {
    const matches = (row: StoredRow): boolean =>
      row.kind === kind && row.slot === slot && startsWith(row.key, prefix)
    // LevelDB seeks on the event loop, and steps over every deleted row on its way. The first read finds the start in the thread pool.
    if (at > 0) snapshot.seek({ kind, slot, key: prefix })
    for (let ready = await snapshot.peek(); ready.length > 0; ready = await snapshot.peek()) {
      let taken = 0
      for (const row of ready) {
        if (!matches(row)) break
        if (rows.length === limit || bytes >= bytesMax)
          return { rows: await snapshot.withValues(rows), isWhole: false }
        rows.push(row)
        taken += 1
        bytes += row.key.length + row.value.length
      }
      const ended = taken < ready.length
      snapshot.drop(taken)
      if (ended) break
    }
  }
  return { rows: await snapshot.withValues(rows), isWhole: true }
}

function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  if (key.length < prefix.length) return false
  for (let at = 0; at < prefix.length; at += 1) if (key[at] !== prefix[at]) return false
  return true
}
