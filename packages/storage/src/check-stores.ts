// Cross-checks the log against the state store (docs/internals/storage.md, "Recovery" and "The state store").
import path from 'node:path'
import type { ReplicaKey } from './log/record.ts'
import type { MissingData, RecoveredLog } from './log/recover.ts'
import type { ReplicaLog } from './log/replica-log.ts'
import type { ReplicaTable } from './log/replica-table.ts'
import type { ReplicaHead, StateStore } from './state/state-store.ts'

export interface StoreCheck {
  /** These replicas are not quarantined yet, because a quarantine is final. */
  readonly missing: readonly MissingData[]
  /** True if the store has every batch that the log relies on. Otherwise a value file without an index may still be needed. */
  readonly hasAllBatches: boolean
}

/** Quarantines every replica whose data is damaged or contradicts the other store. `directory` is that of the store. */
export function checkAgainstStore(
  { table }: RecoveredLog,
  store: StateStore,
  heads: readonly ReplicaHead[],
  directory: string,
): StoreCheck {
  if (store.damage !== null)
    for (const replica of table.all())
      table.quarantine(replica, `the state store in ${directory} is damaged: ${store.damage}`)
  for (const group of store.damagedGroups) {
    const replica = table.get(group)
    if (replica !== undefined)
      table.quarantine(replica, `rows of the state store in ${directory} fail their checksum`)
  }
  // Every replica with a checkpoint head in the store must also appear in the log. This holds because a head is written only after the log
  // record that creates the replica is synced, and a removed replica's tombstone stays in the log until the head is deleted.
  for (const head of heads) {
    const known = table.get(head.group)
    if (known === undefined || known.incarnation < head.incarnation) {
      table.quarantine(head, 'the state store has a checkpoint of it, the log has nothing')
    }
  }
  // Only live replicas count. After an accepted loss, the log still names the lost checkpoint for the replicas that were given up.
  const newest = newestCheckpointOf(liveReplicas(table))
  if (newest > store.checkpointNumber) {
    // LevelDB drops the end of its log without an error, opens at an older checkpoint, and ignores that log ever after.
    const reason =
      `${path.join(directory, '*.log')} was missing, short or damaged, and only a new copy of all of ${directory} can replace it: ` +
      `the log relies on checkpoint ${newest}, the newest in the state store is ${store.checkpointNumber}`
    return { missing: missingOf(reason, liveReplicas(table)), hasAllBatches: false }
  }
  const coversLog = checkCompactionPoints(table, heads)
  const missing = store.shortFiles.flatMap(({ reason, groups }) =>
    missingOf(
      reason,
      liveReplicas(table).filter(({ group }) => groups.includes(group)),
    ),
  )
  const hasAllCheckpoints = newestCheckpointOf(table.all()) <= store.checkpointNumber
  return { missing, hasAllBatches: hasAllCheckpoints && coversLog && store.damage === null }
}

/** Gives up the replicas that lack data. */
export function quarantineMissing({ table }: RecoveredLog, missing: readonly MissingData[]): void {
  for (const { reason, replicas } of missing) for (const key of replicas) table.quarantine(key, reason)
}

/** Quarantines the live replicas whose log begins after their checkpoint. Returns true if there is none. */
function checkCompactionPoints(table: ReplicaTable, heads: readonly ReplicaHead[]): boolean {
  let isCovered = true
  for (const replica of table.all()) {
    const { compacted, state, group, incarnation } = replica
    if (state !== 'live' || compacted === null || compacted.index === 0) continue
    const head = heads.find((other) => other.group === group && other.incarnation === incarnation)
    if (head !== undefined && head.appliedIndex >= compacted.index) continue
    const reached = head === undefined ? 'none' : `index ${head.appliedIndex}`
    table.quarantine(replica, `the log begins behind ${compacted.index}, its checkpoint reaches ${reached}`)
    isCovered = false
  }
  return isCovered
}

function newestCheckpointOf(replicas: readonly ReplicaLog[]): number {
  return Math.max(0, ...replicas.map(({ compacted }) => compacted?.checkpoint ?? 0))
}

function liveReplicas(table: ReplicaTable): ReplicaLog[] {
  return table.all().filter(({ state }) => state === 'live')
}

function missingOf(reason: string, replicas: readonly ReplicaKey[]): MissingData[] {
  return replicas.length === 0 ? [] : [{ reason, replicas }]
}
