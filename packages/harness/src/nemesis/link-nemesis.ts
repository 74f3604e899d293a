// Faults that let links pass, but badly: those of one machine, or of all.
import { networkPackages } from '../lab/enter-namespaces.ts'
import { across, among, bothWays } from '../lab/network-links.ts'
import { CLIENTS, type Impairment, isSlow } from '../lab/network.ts'
import { drawMachines } from './draw-machines.ts'
import type { Nemesis } from './nemesis.ts'
import { untilMet } from './until-met.ts'

const ONE_MACHINE_SHARE = 0.5

/** What is wrong ("3 % of the packets are lost"), and the fault itself. */
export interface Badness {
  readonly what: string
  readonly impairment: Impairment
}

export interface BadLinks {
  readonly name: string
  readonly about: string
  readonly lastsMs?: readonly [number, number]
  /** `between` draws a number between the two. */
  readonly draw: (between: (least: number, most: number) => number) => Badness
}

export function linkNemesis({ draw, ...nemesis }: BadLinks): Nemesis {
  const { impairment: example } = draw((least) => least)
  return {
    ...nemesis,
    get packages() {
      return networkPackages(isSlow(example))
    },
    obstacle: ({ network }) => network.obstacle(example),
    strike: async (context) => {
      const { network } = context.lab
      const next = (): number => context.random.next()
      const machines = await drawMachines(context)
      const [first = '', ...others] = machines
      const clients = network.hasClients ? [CLIENTS] : []
      const isOne = next() < ONE_MACHINE_SHARE
      const links = isOne
        ? bothWays(across([first], [...others, ...clients]))
        : among([...machines, ...clients])
      if (links.length === 0) return null
      const { what, impairment } = draw((least, most) => least + next() * (most - least))
      const impaired = await network.impair(links, impairment)
      return {
        what: isOne ? `${what}, to and from ${first}` : `${what}, everywhere`,
        machines: isOne ? [first] : machines.toSorted(),
        proof: () => untilMet(impaired),
        heal: () => impaired.end(),
      }
    },
  }
}
