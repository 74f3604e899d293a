// Removes permanently lost nodes from the map, and updates the groups that lost their quorum with them (docs/operations/tasks.md, "When
// most copies are lost").
import { type DirId, type GroupId, limits, type MapGroup, META_GROUP, type ShardMap } from '@quorate/protocol'
import type { BanCommand } from './ban-command.ts'
import type { ChangeResult } from './change-members.ts'

/** A banned data directory can never rejoin: peers refuse it, and its data is neither used nor deleted. */
export function banNodes(map: ShardMap, { nodes, survivors, needsReconciliation }: BanCommand): ChangeResult {
  const banned = new Set(map.nodes.map(({ dirId }) => dirId).filter((dirId) => nodes.includes(dirId)))
  if (banned.size === 0) return { refused: 'UNKNOWN_NODE' }
  if (banned.size === map.nodes.length) return { refused: 'LAST_NODE' }
  const survivorByGroup = new Map(survivors.map(({ group, incarnation }) => [group, incarnation]))
  const groups = map.groups.map((group) => withoutBanned(group, banned, survivorByGroup.get(group.group)))
  const left = groups.filter(({ replicas }) => replicas.length > 0)
  const shards = left.map(({ group }) => group).filter((group) => group !== META_GROUP)
  const willReconcile = needsReconciliation === true && survivorByGroup.has(META_GROUP) && shards.length > 0
  if (left.length < groups.length && !willReconcile) return { refused: 'NOTHING_LEFT' }
  return {
    map: {
      ...map,
      groups: left,
      slots: left.length < groups.length ? reassignLostSlots(map.slots, shards) : map.slots,
      nodes: map.nodes.filter(({ dirId }) => !banned.has(dirId)),
      leaving: map.leaving.filter((dirId) => !banned.has(dirId)),
      removed: [...map.removed, ...banned].slice(-limits.mapRemoved),
    },
  }
}

/**
 * Distributes the slots of completely lost shards among the remaining shards. If a remaining shard already owns such a slot, reconciliation
 * detects that.
 */
const reassignLostSlots = (slots: Uint32Array, shards: readonly GroupId[]): Uint32Array =>
  slots.map((group, slot) => (shards.includes(group) ? group : (shards[slot % shards.length] ?? group)))

function withoutBanned(group: MapGroup, banned: ReadonlySet<DirId>, survivor: number | undefined): MapGroup {
  if (survivor !== undefined) {
    const replicas = group.replicas.filter(({ incarnation }) => incarnation === survivor)
    return { ...group, replicas, change: null }
  }
  const replicas = group.replicas.filter(({ node }) => !banned.has(node))
  const left = new Set(replicas.map(({ incarnation }) => incarnation))
  const target = group.change?.target.filter((incarnation) => left.has(incarnation)) ?? []
  // An open membership change continues without the lost replicas.
  const change = group.change === null || target.length === 0 ? null : { ...group.change, target }
  return { ...group, replicas, change }
}
