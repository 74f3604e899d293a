// Cross-checks the log against the state store (docs/internals/storage.md, "Recovery" and "The state store").
import type { RecoveredLog } from './log/recover.ts'
import type { ReplicaHead, StateStore } from './state/state-store.ts'

/** Quarantines every replica that has lost data in either the log or the state store. */
export function checkAgainstStore(
  { table }: RecoveredLog,
  store: StateStore,
  heads: readonly ReplicaHead[],
): void {
  const quarantineAll = (reason: string): void => {
    for (const { group, incarnation } of table.all()) table.quarantine({ group, incarnation }, reason)
  }
  if (store.damage !== null) quarantineAll(`the state store is damaged: ${store.damage}`)
  const newest = Math.max(0, ...table.all().map(({ compacted }) => compacted?.checkpoint ?? 0))
  if (newest > store.checkpointNumber) {
    quarantineAll(
      `the log relies on checkpoint ${newest}, the newest in the state store is ${store.checkpointNumber}`,
    )
  }
  for (const group of store.damagedGroups) {
    const replica = table.get(group)
    if (replica !== undefined) table.quarantine(replica, 'rows of the state store fail their checksum')
  }
  // Every replica with a checkpoint head in the store must also appear in the log. This holds because a head is written only after the log
  // record that creates the replica is synced, and a removed replica's tombstone stays in the log until the head is deleted.
  for (const head of heads) {
    const known = table.get(head.group)
    if (known === undefined || known.incarnation < head.incarnation) {
      table.quarantine(head, 'the state store has a checkpoint of it, the log has nothing')
    }
  }
  for (const replica of table.all()) {
    const { compacted, state, group, incarnation } = replica
    if (state !== 'live' || compacted === null || compacted.index === 0) continue
    const head = heads.find((other) => other.group === group && other.incarnation === incarnation)
    if (head !== undefined && head.appliedIndex >= compacted.index) continue
    const reached = head === undefined ? 'none' : `index ${head.appliedIndex}`
    table.quarantine(replica, `the log begins behind ${compacted.index}, its checkpoint reaches ${reached}`)
  }
}
