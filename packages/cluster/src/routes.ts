// Judges whether a client finds every shard by an older map as well as by a newer one (docs/internals/shards.md, "The map at the clients").
import type { MapGroup, ShardMap } from '@quorate/protocol'

/**
 * Returns true if a client that has the map `known` needs no `map`: it would see the same slots, nodes and hosts. The steps of an open
 * change do not count, as long as the client knows only replicas that still exist, and one of them stays. Where no change is open, true
 * means that a client sees the same in both.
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

/** Returns true if the nodes that a client takes for the group's hosts lead it to the group for as long as the change lasts, if one is open. */
function stillRoutesTo(known: MapGroup, { replicas, change }: MapGroup): boolean {
  const isKnown = ({ node }: MapGroup['replicas'][number]): boolean =>
    known.replicas.some((replica) => replica.node === node)
  if (known.replicas.some(({ node }) => replicas.every((replica) => replica.node !== node))) return false
  if (change === null) return replicas.every(isKnown)
  return replicas.some((replica) => change.target.includes(replica.incarnation) && isKnown(replica))
}
