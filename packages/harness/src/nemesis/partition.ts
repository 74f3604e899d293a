// Machines do not reach each other, in shapes that are drawn by chance. Now and then the links come and go.
import { setTimeout as sleep } from 'node:timers/promises'
import { networkPackages } from '../lab/enter-namespaces.ts'
import { CLIENTS, type Impairment, type Link, type Network } from '../lab/network.ts'
import { drawMachines } from './draw-machines.ts'
import type { Nemesis } from './nemesis.ts'
import { shapesOf } from './partition-shapes.ts'
import { untilMet } from './until-met.ts'

const FLAPPING_SHARE = 0.2
const REJECT_SHARE = 0.25
const FLAP_MS = [100, 1_000] as const

export const partition: Nemesis = {
  name: 'partition',
  about:
    'machines do not reach each other: one alone, a minority, one way, a bridge, a ring, clients, flapping',
  get packages() {
    return networkPackages()
  },
  obstacle: ({ network }) => network.obstacle({ cut: 'drop' }),
  strike: async (context) => {
    const { lab, random } = context
    const shapes = shapesOf(await drawMachines(context), random).filter(
      ({ links }) => lab.network.hasClients || !isNamed(CLIENTS, links),
    )
    const shape = shapes[Math.floor(random.next() * shapes.length)]
    if (shape === undefined) return null
    const { links } = shape
    const cut: Impairment = { cut: random.next() < REJECT_SHARE ? 'reject' : 'drop' }
    const machines = lab.machines.map(({ name }) => name).filter((name) => isNamed(name, links))
    if (random.next() < FLAPPING_SHARE) {
      const flapping = new Flapping(lab.network, links, cut, () => random.next())
      return {
        what: `${shape.what}, again and again`,
        machines,
        proof: () => flapping.proof(),
        heal: () => flapping.end(),
      }
    }
    const impaired = await lab.network.impair(links, cut)
    return { what: shape.what, machines, proof: () => untilMet(impaired), heal: () => impaired.end() }
  },
}

const isNamed = (name: string, links: readonly Link[]): boolean =>
  links.some(({ from, to }) => from === name || to === name)

/** Cuts links and lets them be, in turn. */
class Flapping {
  readonly #ending = new AbortController()
  readonly #done: Promise<void>
  #cuts = 0
  #last: string | null = null

  constructor(network: Network, links: readonly Link[], cut: Impairment, next: () => number) {
    const [least, most] = FLAP_MS
    const pause = (): Promise<void> => sleep(least + next() * (most - least))
    this.#done = this.#run(() => network.impair(links, cut), pause)
    // `proof` and `end` throw it.
    this.#done.catch(() => {})
  }

  /** Waits for the end of the cut that is there, so that even the shortest fault has one. */
  async proof(): Promise<string | null> {
    await this.end()
    return this.#last === null ? null : `${this.#cuts} cuts, in the last ${this.#last}`
  }

  async end(): Promise<void> {
    this.#ending.abort()
    await this.#done
  }

  async #run(cut: () => ReturnType<Network['impair']>, pause: () => Promise<void>): Promise<void> {
    do {
      const impaired = await cut()
      try {
        await pause()
        this.#last = await untilMet(impaired)
      } finally {
        await impaired.end()
      }
      this.#cuts += 1
      // A cut without effect stays the last one, which fails the run.
      if (this.#last === null) return
      await pause()
    } while (!this.#ending.signal.aborted)
  }
}
