// Finds evictions that the cluster has the room to avoid: in one shard while the others are not full, or under a size limit that is lower
// than the nodes could carry.
import type { ClusterView } from '@quorate/client'
import type { ShardStatus } from '@quorate/node'
import { assessGroups, limits, META_GROUP, quotaOf, type SlotSize } from '@quorate/protocol'
import { sum } from '../cluster/cache-totals.ts'
import { capacitiesOf } from '../cluster/capacity.ts'
import { humanBytes } from '../text/units.ts'
import { databaseBytes } from '../cluster/pinned-databases.ts'
import { type Check, type ClusterInfo, withPlan } from './finding.ts'

/** A shard that evicts stays above this fraction of its quota. */
const SHARD_FULL = 0.9
/** A cluster or a database counts as full from this fraction of its limit, because keys never spread quite evenly. */
const FULL = 0.8
/** A slot is named if it holds this fraction of its shard's bytes. */
const LARGE_SLOT = 0.1
/** The size of the evicted entries is unknown, so advice multiplies the room by this factor, and is repeated if evictions go on. */
const GROWTH = 2
/** A smaller gain is within the error of the estimate. */
const GROWTH_MIN = 1.25
/** With more slots than this, one shard's leader would serve nearly all requests. */
const SLOTS_MAX = 0.75 * limits.slots
const MIB = 1_048_576
const MORE_NODES =
  'enlarge the disks, or add nodes with --join (a hash tag or a database of the --redis port must fit on one node), and run doctor again'

export interface ShardFill {
  readonly group: number
  readonly slots: number
  /** The bytes that count against `quota`. */
  readonly bytes: number
  readonly quota: number
  readonly largeSlot: SlotSize | null
  readonly isEvicting: boolean
  readonly hasEvictingDatabase: boolean
}

/** The size limits that the nodes of an evicting cluster could carry. */
export interface RoomHint {
  /** The suggested limit, at most twice the current one. Null if the nodes cannot carry clearly more. */
  readonly maxBytes: number | null
  /** Sets that limit. */
  readonly command: string | null
  /** The highest limit that the disks could carry. */
  readonly maxBytesOnDisk: number
  /** The highest limit at which all entries stay in memory. */
  readonly maxBytesInMemory: number
}

export const crowdedShards: Check = withPlan((view, info) => {
  const fills = fillsOf(info)
  const used = `${humanBytes(sum(fills.map(({ bytes }) => bytes)))} of ${humanBytes(view.maxBytes ?? 0)}`
  return listCrowded(info).map((shard) => ({
    level: 'advice',
    what: `shard ${shard.group} evicts at ${humanBytes(shard.quota)}, although the cluster holds only ${used}`,
    means: `a shard's quota is its share of the slots${describeLargeSlot(shard, info)}`,
    do: cureOf(
      shard,
      fills.filter(({ group }) => group !== shard.group),
      view,
      info,
    ),
  }))
})

/** Returns the shards that evict although the cluster has room. Returns none while slots move, because the quotas are changing. */
export function listCrowded(info: ClusterInfo): ShardFill[] {
  const { view } = info
  if (typeof view === 'string' || (view.slots?.left ?? 0) > 0) return []
  const fills = fillsOf(info)
  return isFull(fills, view) ? [] : fills.filter(({ isEvicting }) => isEvicting)
}

/** Returns null unless the cluster is full and evicts. */
export function roomHintOf(info: ClusterInfo): RoomHint | null {
  const { view, nodes } = info
  // A raise must wait for the moves, because the old nodes would have to carry it until then.
  if (typeof view === 'string' || view.underWay.length + view.next.length > 0) return null
  if (nodes.some((node) => node.state === 'unreachable' || node.disk === undefined)) return null
  const fills = fillsOf(info)
  const isEvicting = isFull(fills, view) && fills.some((shard) => shard.isEvicting)
  if (!isEvicting && !fills.some((shard) => shard.hasEvictingDatabase)) return null
  const capacities = capacitiesOf(view, nodes)
  const maxBytesOnDisk = Math.min(...capacities.map(({ onDisk }) => onDisk))
  const maxBytesInMemory = Math.min(maxBytesOnDisk, ...capacities.map(({ inMemory }) => inMemory))
  const { maxBytes: current = 0 } = view
  const maxBytes = Math.floor(Math.min(GROWTH * current, maxBytesOnDisk) / MIB) * MIB
  if (maxBytes <= GROWTH_MIN * current)
    return { maxBytes: null, command: null, maxBytesOnDisk, maxBytesInMemory }
  return { maxBytes, command: setLimit(maxBytes), maxBytesOnDisk, maxBytesInMemory }
}

export const describeRoom = ({ command, maxBytesOnDisk, maxBytesInMemory }: RoomHint): string =>
  `the cache is full and evicts; its nodes could carry a limit of about ${humanBytes(maxBytesOnDisk)} on disk, or ${humanBytes(maxBytesInMemory)} in memory; for more room: ${command ?? MORE_NODES}`

/** Returns no shard while one of them has no leader, because the total would be too low. */
function fillsOf({ nodes, map }: ClusterInfo): ShardFill[] {
  const shards = assessGroups<ShardStatus>(nodes, map).filter(({ group }) => group !== META_GROUP)
  const fills = shards.flatMap(({ group, leader, replicas }): ShardFill[] => {
    if (leader == null) return []
    const { slots, bytesMax: quota, largestSlot, databases = [] } = leader
    const bytes = leader.bytes - databaseBytes(leader)
    // A replica counts only since its own start.
    const hasEvicted = quota > 0 && replicas.some(({ evictions }) => evictions > 0)
    // Evictions under a smaller quota do not count, or the advice would outlast its cure.
    const formerQuotas = replicas.flatMap(({ bytesMaxAtEviction }) => bytesMaxAtEviction ?? [])
    const hasGrown = formerQuotas.length > 0 && Math.max(...formerQuotas) < quota
    return [
      {
        group,
        slots,
        bytes,
        quota,
        largeSlot: largestSlot !== undefined && largestSlot.bytes >= LARGE_SLOT * bytes ? largestSlot : null,
        isEvicting: leader.policy === undefined && hasEvicted && !hasGrown && bytes >= SHARD_FULL * quota,
        hasEvictingDatabase:
          hasEvicted && databases.some((one) => one.policy !== undefined && one.bytes >= FULL * one.bytesMax),
      },
    ]
  })
  return fills.length === shards.length ? fills : []
}

const isFull = (fills: readonly ShardFill[], { maxBytes = 0 }: ClusterView): boolean =>
  sum(fills.map(({ bytes }) => bytes)) >= FULL * maxBytes

function describeLargeSlot({ largeSlot }: ShardFill, { hashTags }: ClusterInfo): string {
  if (largeSlot === null) return ''
  const { slot, bytes } = largeSlot
  const tag = hashTags?.get(slot)
  return `, and ${tag === undefined ? 'a hash tag or a large key' : `the hash tag ${tag}`} keeps ${humanBytes(bytes)} in the one slot ${slot}`
}

/** Prefers a higher weight, which uses room that the cluster already has. */
function cureOf(
  shard: ShardFill,
  others: readonly ShardFill[],
  view: ClusterView,
  { nodes }: ClusterInfo,
): string {
  const weight = curingWeight(shard, others, view)
  if (weight !== null) return `give the shard more slots: quorate shard weight ${shard.group} ${weight}`
  const maxBytes = (GROWTH * shard.quota * limits.slots) / Math.max(1, shard.slots)
  const fits = capacitiesOf(view, nodes).every(({ onDisk }) => maxBytes <= onDisk)
  return `${fits ? 'raise' : 'enlarge the disks and raise'} the size limit: ${setLimit(maxBytes)}; or spread the keys over more hash tags`
}

/** Returns the weight at which the shard's present slots have `GROWTH` times the room, or null if the other shards cannot spare it. */
function curingWeight(
  shard: ShardFill,
  others: readonly ShardFill[],
  { maxBytes = 0, slots }: ClusterView,
): number | null {
  const otherSlots = limits.slots - shard.slots
  const slotQuota = maxBytes / limits.slots
  // A slot brings its entries with it, so only the unused part of its quota is a gain.
  const gainPerSlot = slotQuota - sum(others.map(({ bytes }) => bytes)) / otherSlots
  const wanted = shard.slots + (GROWTH * shard.quota - shard.slots * slotQuota) / gainPerSlot
  if (!(gainPerSlot > 0 && wanted <= SLOTS_MAX)) return null
  const weightOf = ({ group }: ShardFill): number =>
    slots?.shards.find((one) => one.shard === group)?.weight ?? 1
  const otherWeight = sum(others.map(weightOf))
  const weight = Math.ceil((10 * otherWeight * wanted) / (limits.slots - wanted)) / 10
  const kept = (limits.slots * otherWeight) / (otherWeight + weight) / otherSlots
  const stillFits = ({ bytes, slots: owned, largeSlot }: ShardFill): boolean => {
    const staying = largeSlot?.bytes ?? 0
    return (
      staying + kept * (bytes - staying) <= SHARD_FULL * quotaOf(maxBytes, kept * owned, limits.shardBytesMin)
    )
  }
  return others.every(stillFits) ? weight : null
}

export const setLimit = (maxBytes: number): string =>
  `quorate rebalance set --max-bytes ${Math.ceil(maxBytes / MIB)}MiB`
