// Finds shards that are about to refuse locks and entries with `evict: false`, or under `noeviction` all new data (docs/internals/eviction.md, "The limit").
import type { ShardStatus } from '@quorate/node'
import { assessGroups, limits, META_GROUP, PINNED_FRACTION } from '@quorate/protocol'
import { databaseBytes } from '../cluster/pinned-databases.ts'
import { humanBytes } from '../text/units.ts'
import type { Check, ClusterInfo, Finding } from './finding.ts'
import { setLimit } from './room-checks.ts'
import { QUOTA_FILLING, QUOTA_FULL } from './shard-checks.ts'

/** Returns the leaders of the shards that have a limit. Their `bytes` are those of the field, without the databases. */
const boundedShards = ({ nodes, map }: ClusterInfo, field: 'bytes' | 'pinnedBytes'): ShardStatus[] =>
  assessGroups<ShardStatus>(nodes, map).flatMap(({ group, leader }) =>
    group === META_GROUP || leader == null || leader.bytesMax === 0 || leader.slots === 0
      ? []
      : [{ ...leader, bytes: leader[field] - databaseBytes(leader) }],
  )

export const fullShards: Check = (info) => {
  const shards = boundedShards(info, 'bytes').filter(({ policy }) => policy === 'noeviction')
  const maxBytes = Math.max(...shards.map(({ bytes, slots }) => (2 * bytes * limits.slots) / slots))
  return shards
    .filter(({ bytes, bytesMax }) => bytes >= QUOTA_FILLING * bytesMax)
    .map(({ group, bytes, bytesMax }) => ({
      level: bytes >= QUOTA_FULL * bytesMax ? 'wrong' : 'advice',
      what: `shard ${group} uses ${humanBytes(bytes)} of its ${humanBytes(bytesMax)}`,
      means: 'the cache has the policy noeviction, so a full shard refuses new data',
      do: `delete keys, or add workers; if the disks have room, raise the size limit: ${setLimit(maxBytes)}`,
    }))
}

export const fullPinnedQuotas: Check = (info) => {
  const shards = boundedShards(info, 'pinnedBytes')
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
