// Faults of an upgrade: nodes go back to an older release, and the level rises while a node cannot hear of it (docs/correctness.md, rule 46).
import { BASE_LEVEL, LEVEL, LEVEL_MIN, META_GROUP } from '@quorate/protocol'
import { across, bothWays } from '../lab/network.ts'
import type { SimulatedCluster } from '../../simulator/cluster/simulated-cluster.ts'
import type { SimulatedMachine } from '../../simulator/cluster/simulated-machine.ts'
import { flag, integer, nodeArguments } from './argument.ts'
import { type Fault, virtualFault } from './fault.ts'
import { claimOne } from './victims.ts'

/** A raise is refused while a node runs an older release, and is lost with its leader. */
const RETRY_MS = 200

/** Returns true once some responsive node has a plan with the level. */
export const hasReached = (cluster: SimulatedCluster, wanted: number): boolean =>
  cluster.statuses().some(({ level }) => (level?.cluster ?? 0) >= wanted)

/** Before a raise, the node works beside the others. After it, the node refuses its directory, or the cluster refuses the node. */
export const rollback: Fault = virtualFault({
  name: 'rollback',
  about: 'a node crashes, runs as an older release of this level, and is upgraded again',
  family: 'crash',
  isOnRequest: true,
  arguments: { ...nodeArguments, level: integer, power: flag },
  draw: (context) => {
    const { cluster, random } = context
    // The node with the oldest format is the likeliest to open its directory.
    const [oldest] = random
      .shuffle(cluster.machines)
      .toSorted((one, other) => one.directoryFormat - other.directoryFormat)
    const node = claimOne(context, oldest?.name)
    if (node === null) return null
    const level = random.chance(0.5) ? LEVEL - 1 : random.wholeBetween(BASE_LEVEL, LEVEL - 2)
    return { node, level, power: random.chance(0.5), for: random.wholeBetween(100, 1_500) }
  },
  strike: ({ cluster }, { node, level, power }) => {
    const machine = cluster.machine(node)
    if (!machine.running) return null
    restartAs(machine, level, power)
    return { proof: () => `${node} ran as level ${level}`, heal: () => restartAs(machine, LEVEL, false) }
  },
})

/** Only the meta group's leader sends the plan, so the other nodes may send this node data of a level that it has not heard of. */
export const raiseLevel: Fault = virtualFault({
  name: 'raise-level',
  about: "an operator raises the level while a node is cut off from the meta group's leader",
  isOnRequest: true,
  arguments: { ...nodeArguments, to: integer },
  draw: ({ cluster, random }) => {
    const leader = cluster.metaLeader()
    const others = cluster.machines.filter((machine) => machine.running && machine !== leader)
    if (leader === null || others.length === 0 || hasReached(cluster, LEVEL)) return null
    const to = hasReached(cluster, LEVEL_MIN) ? LEVEL : random.wholeBetween(LEVEL_MIN, LEVEL)
    return { node: random.pick(others).name, to, for: random.wholeBetween(500, 2_000) }
  },
  strike: async ({ cluster, lab }, { node, to }) => {
    const leader = cluster.metaLeader()
    if (leader === null || leader.name === node) return null
    const cut = await lab.network.impair(bothWays(across([node], [leader.name])), { cut: 'drop' })
    // The node must stay in reach of the shards' leaders.
    leader.transferLeadership(cluster.leaders().flatMap(({ group }) => (group === META_GROUP ? [] : group)))
    let isHealed = false
    const request = (): void => {
      if (isHealed || hasReached(cluster, to)) return
      cluster.metaLeader()?.operate({ do: 'change', change: { level: to } }, () => {})
      cluster.world.process.schedule(RETRY_MS, 'raise-level', request)
    }
    request()
    return {
      proof: () => (hasReached(cluster, to) ? 'the level has risen' : null),
      heal: () => {
        isHealed = true
        return cut.end()
      },
    }
  },
})

function restartAs(machine: SimulatedMachine, level: number, powerLoss: boolean): void {
  if (machine.running) machine.crash(powerLoss)
  machine.supportedLevel = level
  if (!machine.refused) machine.start()
}
