// Finds shards that are about to refuse locks and entries with `evict: false` (docs/internals/eviction.md, "The limit").
import type { ShardStatus } from '@quorate/node'
import { assessGroups, limits, META_GROUP, PINNED_FRACTION } from '@quorate/protocol'
import { databaseBytes } from '../cluster/pinned-databases.ts'
import { humanBytes } from '../text/units.ts'
import type { Check, Finding } from './finding.ts'
import { setLimit } from './room-checks.ts'
import { QUOTA_FILLING, QUOTA_FULL } from './shard-checks.ts'

export const fullPinnedQuotas: Check = ({ nodes, map }) => {
  const shards = assessGroups<ShardStatus>(nodes, map).flatMap(({ group, leader }) => {
    if (group === META_GROUP || leader == null || leader.bytesMax === 0 || leader.slots === 0) return []
    const { slots, bytesMax } = leader
    return [{ group, slots, bytesMax, bytes: leader.pinnedBytes - databaseBytes(leader) }]
  })
  // The limit holds for all shards, so every finding names the one at which the fullest shard is half full.
  const maxBytes = Math.max(
    ...shards.map(({ bytes, slots }) => (2 * bytes * limits.slots) / slots / PINNED_FRACTION),
  )
  return shards.flatMap(({ group, bytes, bytesMax }): Finding[] => {
    const quota = bytesMax * PINNED_FRACTION
    if (bytes < QUOTA_FILLING * quota) return []
    return [
      {
        level: bytes >= QUOTA_FULL * quota ? 'wrong' : 'advice',
        what: `locks and entries with evict: false use ${humanBytes(bytes)} of their ${humanBytes(quota)} in shard ${group}`,
        means: `they may fill a tenth of the shard's share of the size limit, ${humanBytes(bytesMax)}; then the shard refuses more of them`,
        do: `delete some${shards.length > 1 ? ', or spread them over more hash tags' : ''}; if the disks have room, raise the size limit: ${setLimit(maxBytes)}`,
      },
    ]
  })
}
