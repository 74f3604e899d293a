// Chooses the nemeses of each round. It prefers those with the fewest injections, so that every nemesis runs, however many there are.
//
// A round has up to four faults, and starts when all copies are complete again. Process and disk faults hit at most a minority of the
// machines, except for those of the nemeses `outage`, `power-loss` and `full-disk`.
import type { Random } from '@quorate/runtime'
import type { Nemesis } from '../../shared/nemesis/fault.ts'

/** Some faults need a free machine or fully caught-up replicas. With more concurrent faults than this, they would never be injected. */
export const CONCURRENT_FAULTS_MAX = 4

export class NemesisRounds {
  readonly #injections: Map<Nemesis, number>
  readonly #random: Random

  constructor(nemeses: readonly Nemesis[], random: Random) {
    this.#injections = new Map(nemeses.map((nemesis) => [nemesis, 0]))
    this.#random = random
  }

  /** The number of rounds still needed for every nemesis to have injected a fault. */
  get missing(): number {
    const idle = [...this.#injections]
      .filter(([, injections]) => injections === 0)
      .map(([nemesis]) => nemesis)
    const destroyers = idle.filter(destroys).length
    return Math.max(destroyers, Math.ceil(idle.length / CONCURRENT_FAULTS_MAX))
  }

  draw(): readonly Nemesis[] {
    const drawn: Nemesis[] = []
    const inTurn = [...this.#injections]
      .map(([nemesis, injections]) => ({ nemesis, injections, draw: this.#random.next() }))
      .toSorted((left, right) => left.injections - right.injections || left.draw - right.draw)
    for (const { nemesis } of inTurn) {
      // Allow only one data-destroying fault per round. A group has three replicas, so a destroyed replica must be rebuilt before another
      // is destroyed.
      const isSecond = destroys(nemesis) && drawn.some(destroys)
      if (drawn.length < CONCURRENT_FAULTS_MAX && !isSecond) drawn.push(nemesis)
    }
    return drawn
  }

  recordInjection(nemesis: Nemesis): void {
    this.#injections.set(nemesis, (this.#injections.get(nemesis) ?? 0) + 1)
  }
}

const destroys = ({ destroysData }: Nemesis): boolean => destroysData === true
