// Determines whether a replica was removed from its group, and deletes it. The removal is recorded in the log before the rows are deleted
// (docs/internals/shards.md, "Identity").
//
// If a peer's committed configuration no longer contains a replica, the peer answers that replica's messages with the configuration's
// index. If the replica's own state shows it as a member at a lower index, it has been removed. It falls silent, writes a tombstone and
// deletes its rows.
import type { Configuration } from '@quorate/raft'
import type { Storage } from '@quorate/storage'
import type { Checkpointer } from '../../replication/checkpoint/checkpointer.ts'
import { dropRows } from '../../replication/checkpoint/drop-rows.ts'
import type { ReplicaHost } from '../../replication/group/host.ts'
import type { Replica } from '../../replication/group/replica.ts'

export function isMember({ voters, outgoing, learners }: Configuration, incarnation: number): boolean {
  return voters.includes(incarnation) || outgoing.includes(incarnation) || learners.includes(incarnation)
}

/**
 * Returns true if `incarnation` is in neither the newest nor the committed configuration. A committed configuration without voters proves
 * nothing.
 */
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
  /** Null if the removal is already recorded in the log. */
  readonly incarnation: number | null
  /**
   * Returns the generation of the replica's rows, or null if it never had any. It is called after snapshot installs are locked out, so the
   * result is final.
   */
  readonly generation: () => number | null
}

/**
 * Deletes a replica. Checkpoints and snapshot installs are locked out meanwhile, so that nothing is written for the group after its removal
 * record. Rejects if storage fails.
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
