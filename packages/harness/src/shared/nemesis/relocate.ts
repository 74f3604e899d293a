// Restarts nodes at different addresses, like containers without fixed addresses, or disks that were moved to new machines.
import { listOf, nodeListArguments, processName } from './argument.ts'
import { type Fault, virtualFault } from './fault.ts'
import { claimAll } from './victims.ts'

/** Hosts that no node uses initially. */
const SPARE_HOSTS = ['p1', 'p2', 'p3', 'p4', 'p5', 'p6', 'p7']

/** Usually relocates all running nodes, so that every address that they know for each other is outdated. */
export const relocate: Fault = virtualFault({
  name: 'move',
  about: 'nodes crash and restart at different addresses, which other nodes may have used before',
  family: 'crash',
  isOnRequest: true,
  arguments: { ...nodeListArguments, to: listOf(processName) },
  draw: (context) => {
    const { cluster, random } = context
    const shuffled = random.shuffle(claimAll(context) ?? [])
    if (shuffled.length === 0) return null
    const nodes = random.chance(0.7) ? shuffled : shuffled.slice(0, 1 + random.below(shuffled.length))
    const staying = cluster.machines.filter(({ name }) => !nodes.includes(name)).map(({ host }) => host)
    const hosts = [...cluster.machines.map(({ name }) => name), ...SPARE_HOSTS]
    const free = random.shuffle(hosts.filter((host) => !staying.includes(host)))
    return { nodes, to: free.slice(0, nodes.length), for: random.wholeBetween(50, 3_000) }
  },
  strike: ({ cluster }, { nodes, to }) => {
    const relocated = nodes.map((name) => cluster.machine(name))
    const taken = cluster.machines.filter((machine) => !relocated.includes(machine)).map(({ host }) => host)
    const isPossible =
      new Set(to).size === nodes.length && !to.some((host) => taken.includes(host)) && nodes.length > 0
    if (!isPossible || !relocated.every((machine) => machine.running)) return null
    for (const machine of relocated) machine.crash(false)
    for (const [at, machine] of relocated.entries()) machine.host = to[at] ?? machine.host
    return {
      proof: () => 'the nodes changed addresses',
      heal: () => {
        for (const name of nodes) cluster.restartNode(name)
      },
    }
  },
})
