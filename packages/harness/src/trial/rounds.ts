// Draws the nemeses of each round: those that struck least often, so that each has its turn however many there are.
import type { Random } from '@quorate/runtime'
import type { Nemesis } from '../nemesis/fault.ts'

/** With more at once no machine is ever free and no copy ever complete, so that faults which need one or the other never strike. */
export const CONCURRENT_FAULTS_MAX = 4

export class NemesisRounds {
  readonly #injections: Map<Nemesis, number>
  readonly #random: Random

  constructor(nemeses: readonly Nemesis[], random: Random) {
    this.#injections = new Map(nemeses.map((nemesis) => [nemesis, 0]))
    this.#random = random
  }

  /** Rounds that are needed until each nemesis has struck. */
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
      // A group has three copies: what one fault has destroyed has to be there again before the next one destroys another.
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
