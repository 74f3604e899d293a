/**
 * Checks slot ownership, using the state that each replica has applied when it is queried. A replica may lag, so two shards may appear to
 * own a slot at once. But decisions in a log are final: each epoch of a slot belongs to one shard, and a move either transfers the slot to
 * its target or returns it to its source, never both.
 */
import type { SlotOwner } from '@quorate/node'
import type { Violation } from './violation.ts'

export class SlotOwners {
  readonly violations: Violation[] = []
  /** The shard that owned a slot in a given epoch, keyed by `slot.epoch`. */
  readonly #shards = new Map<string, number>()
  /** The shard to which an aborted move returned a slot, keyed by `slot.move`. */
  readonly #returned = new Map<string, number>()
  readonly #slots = new Set<number>()

  /** The number of times that a slot has moved to another shard. */
  get moved(): number {
    return this.#shards.size - this.#slots.size
  }

  observe(group: number, slot: number, { state, epoch, lastMove }: SlotOwner): void {
    if (epoch === 0) return
    const name = `${slot}.${epoch}`
    this.#slots.add(slot)
    const other = this.#shards.get(name) ?? group
    this.#shards.set(name, group)
    if (other !== group) this.#violate(`shards ${other} and ${group} both own slot ${slot} in epoch ${epoch}`)
    // The shard still owns the slot, although a move began after the shard acquired it. So that move was aborted and returned the slot.
    if (state === 'owned' && lastMove > epoch) this.#returned.set(`${slot}.${lastMove}`, group)
    for (const move of new Set([epoch, lastMove])) {
      const [from, to] = [this.#returned.get(`${slot}.${move}`), this.#shards.get(`${slot}.${move}`)]
      if (from !== undefined && to !== undefined)
        this.#violate(`move ${move} both moved slot ${slot} to shard ${to} and returned it to shard ${from}`)
    }
  }

  #violate(message: string): void {
    this.violations.push({ checker: 'slot-owners', message, operations: [] })
  }
}
