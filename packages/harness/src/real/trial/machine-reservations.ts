// Tracks which machines are reserved by a fault, so that no two faults kill, stop or trace the same process.
import type { Machine } from '../../shared/lab/machine.ts'
import { preferredFirst } from '../../shared/nemesis/victims.ts'
import type { SeededRandom } from '../../shared/seeded-random.ts'

export class MachineReservations {
  readonly #machines: readonly Machine[]
  readonly #random: SeededRandom
  readonly #taken = new Set<Machine>()

  constructor(machines: readonly Machine[], random: SeededRandom) {
    this.#machines = machines
    this.#random = random
  }

  /**
   * Reserves and returns `count` free machines. Returns null if less than a majority would remain free, except when `count` is the whole
   * cluster.
   */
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
