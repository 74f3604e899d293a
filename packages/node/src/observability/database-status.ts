// Reports the sizes of the pinned databases that a replica holds.
import { PINNED_DATABASE_FRACTION, pinnedDatabases } from '@quorate/protocol'
import { isServed } from '@quorate/state-machine'
import type { HostedReplica } from '../control/hosting/host-replica.ts'
import { databaseBytesIn } from '../shard/database-quotas.ts'
import type { DatabaseStatus } from '../status.ts'

/** Omits empty databases. While a slot moves, two shards have its entries, so only the shard that serves it reports them. */
export function databaseStatus({ shard }: HostedReplica, clusterBytesMax: number): DatabaseStatus[] {
  if (shard === null) return []
  const { state } = shard
  const bytesMax = Math.floor(clusterBytesMax * PINNED_DATABASE_FRACTION)
  return pinnedDatabases
    .filter(({ slot }) => databaseBytesIn(state, slot) > 0 && isServed(state.slotOwner(slot).state))
    .map(({ number, slot }) => {
      const status = { database: number, bytes: databaseBytesIn(state, slot), bytesMax }
      const policy = shard.evictionPolicyOf(number)
      return policy === 'noeviction' ? status : { ...status, policy }
    })
}
