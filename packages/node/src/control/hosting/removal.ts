// Detects that a replica was removed from its group, and deletes it: first it logs the removal, then it deletes the rows
// (docs/internals/shards.md, "Identity").
import type { Configuration } from '@quorate/raft'
import type { Storage } from '@quorate/storage'
import type { Checkpointer } from '../../replication/checkpoint/checkpointer.ts'
import { dropRows } from '../../replication/checkpoint/drop-rows.ts'
import type { ReplicaHost } from '../../replication/group/host.ts'
import type { Replica } from '../../replication/group/replica.ts'

export function isMember({ voters, outgoing, learners }: Configuration, incarnation: number): boolean {
  return voters.includes(incarnation) || outgoing.includes(incarnation) || learners.includes(incarnation)
}

/** Returns true if the replica is neither in the newest configuration nor in the committed one, provided that the latter has any voters. */
export function provesExclusion({ raft, appliedConfiguration }: Replica, incarnation: number): boolean {
  if (appliedConfiguration.voters.length === 0) return false
  return !isMember(raft.configuration, incarnation) && !isMember(appliedConfiguration, incarnation)
}

interface RemovalDeps {
  readonly host: ReplicaHost
  readonly storage: Storage
  readonly checkpointer: Checkpointer
}

interface Removed {
  readonly group: number
  /** Null if the record of the removal is in the log already. */
  readonly incarnation: number | null
  /** Returns the generation of the replica's rows, or null. It is called only after no snapshot can install another. */
  readonly generation: () => number | null
}

/**
 * Deletes a replica. Runs without checkpoints or installs beside it, so that nothing of the group is written after the record. Rejects if a
 * store fails.
 */
export async function removeReplica(deps: RemovalDeps, removed: Removed): Promise<void> {
  const { host, storage, checkpointer } = deps
  const { group, incarnation } = removed
  let generation: number | null = null
  await checkpointer.exclusively(async () => {
    if (incarnation !== null)
      await host.journal.whenSynced(host.journal.append({ kind: 'removed', group, incarnation }))
    checkpointer.forget(group)
    generation = removed.generation()
    const { store } = storage
    if (store.remembers(group) && store.damage === null) await store.forget(group, storage.log.syncedPosition)
  })
  if (generation !== null && storage.store.damage === null) await dropRows(host, group, generation)
}
