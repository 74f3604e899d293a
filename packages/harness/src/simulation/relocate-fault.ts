// Lets nodes come back at other addresses, like containers without fixed ones, or machines that were replaced under their disks.
import type { FaultArguments } from '../schedule/fault-shapes.ts'
import { type Fault, running } from './fault.ts'

/** Places where no node is at the beginning. */
const SPARE_PLACES = ['p1', 'p2', 'p3', 'p4', 'p5', 'p6', 'p7']

/** Mostly relocates all running nodes, so that none is where the others know it to be. */
export const relocate: Fault<FaultArguments['move']> = {
  draw: (context) => {
    const { cluster, random } = context
    const shuffled = random.shuffle(running(context))
    if (shuffled.length === 0) return null
    const nodes = random.chance(0.7) ? shuffled : shuffled.slice(0, 1 + random.below(shuffled.length))
    const staying = cluster.machines.filter(({ name }) => !nodes.includes(name)).map(({ place }) => place)
    const places = [...cluster.machines.map(({ name }) => name), ...SPARE_PLACES]
    const free = random.shuffle(places.filter((place) => !staying.includes(place)))
    return { nodes, to: free.slice(0, nodes.length), for: random.wholeBetween(50, 3_000) }
  },
  inject: ({ cluster }, { nodes, to }) => {
    const relocated = nodes.map((name) => cluster.machine(name))
    const taken = cluster.machines.filter((machine) => !relocated.includes(machine)).map(({ place }) => place)
    const isPossible =
      new Set(to).size === nodes.length && !to.some((place) => taken.includes(place)) && nodes.length > 0
    if (!isPossible || !relocated.every((machine) => machine.running)) return null
    for (const { name } of relocated) cluster.crashNode(name, { powerLoss: false })
    for (const [at, machine] of relocated.entries()) machine.place = to[at] ?? machine.place
    return {
      heal: () => {
        for (const name of nodes) cluster.restartNode(name)
      },
      bit: () => true,
    }
  },
}
