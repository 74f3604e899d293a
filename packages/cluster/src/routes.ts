// Decides whether an older shard map still routes a client's requests as well as a newer map (docs/internals/shards.md, "The map at the
// clients").
import type { MapGroup, ShardMap } from '@quorate/protocol'

/**
 * Returns true if a client that has `known` does not need `map`, because both have the same slots, nodes and hosts. The intermediate steps
 * of an open membership change are ignored, provided that all replicas known to the client still exist and at least one will remain.
 * Without open changes, true means that both maps are identical for a client.
 */
export function isRoutingEquivalent(known: ShardMap, map: ShardMap): boolean {
  return sameSlots(known, map) && sameNodes(known, map) && sameHosts(known, map)
}

const sameSlots = (known: ShardMap, map: ShardMap): boolean =>
  known.slots === map.slots || known.slots.every((group, slot) => group === map.slots[slot])

function sameNodes(known: ShardMap, map: ShardMap): boolean {
  if (known.nodes === map.nodes) return true
  const nodes = new Map(known.nodes.map((node) => [node.dirId, node]))
  return (
    nodes.size === map.nodes.length &&
    map.nodes.every(({ dirId, name, clientAddress }) => {
      const before = nodes.get(dirId)
      return before?.name === name && before.clientAddress === clientAddress
    })
  )
}

function sameHosts(known: ShardMap, map: ShardMap): boolean {
  const groups = new Map(known.groups.map((group) => [group.group, group]))
  return (
    groups.size === map.groups.length &&
    map.groups.every((group) => {
      const before = groups.get(group.group)
      return before === group || (before !== undefined && stillRoutesTo(before, group))
    })
  )
}

/** Whether the hosts in `known` still lead a client to the group, and will do so throughout any open membership change. */
function stillRoutesTo(known: MapGroup, { replicas, change }: MapGroup): boolean {
  const isKnown = ({ node }: MapGroup['replicas'][number]): boolean =>
    known.replicas.some((replica) => replica.node === node)
  if (known.replicas.some(({ node }) => replicas.every((replica) => replica.node !== node))) return false
  if (change === null) return replicas.every(isKnown)
  return replicas.some((replica) => change.target.includes(replica.incarnation) && isKnown(replica))
}
