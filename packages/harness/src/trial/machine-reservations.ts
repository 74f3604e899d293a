// Which machines' processes a fault has at the moment: no two faults kill, stop or trace one process.
import type { Machine } from '../lab/machine.ts'
import { preferredFirst } from '../nemesis/victims.ts'
import type { SeededRandom } from '../simulation/seeded-random.ts'

export class MachineReservations {
  readonly #machines: readonly Machine[]
  readonly #random: SeededRandom
  readonly #taken = new Set<Machine>()

  constructor(machines: readonly Machine[], random: SeededRandom) {
    this.#machines = machines
    this.#random = random
  }

  /** Returns so many free machines, and takes them; null if that would leave less than a majority alone, unless all are wanted. */
  take(count: number, preferred?: string | null): readonly Machine[] | null {
    const all = this.#machines.length
    const free = this.#machines.filter((machine) => !this.#taken.has(machine))
    const isAllowed = count === all ? free.length === all : (this.#taken.size + count) * 2 < all
    if (!isAllowed || free.length < count) return null
    const taken = preferredFirst(preferred, this.#random.shuffle(free)).slice(0, count)
    for (const machine of taken) this.#taken.add(machine)
    return taken
  }

  free(machines: readonly Machine[]): void {
    for (const machine of machines) this.#taken.delete(machine)
  }
}
