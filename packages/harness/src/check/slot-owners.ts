/**
 * Checks who owns a slot, by what replicas have applied, at whatever moment each is asked. A replica may be late, so that two shards may
 * seem to own a slot at once. What a log has once decided stays, though: each epoch of a slot belongs to one shard, and a move either
 * brought the slot to its target or gave it back, never both.
 */
import type { SlotOwner } from '@quorate/node'
import type { Violation } from './violation.ts'

export class SlotOwners {
  readonly violations: Violation[] = []
  /** The shard that owned the slot in that epoch, by `slot.epoch`. */
  readonly #shards = new Map<string, number>()
  /** The shard that serves the slot again after that move, by `slot.move`. */
  readonly #returned = new Map<string, number>()
  readonly #slots = new Set<number>()

  /** How many times a slot has come to another shard. */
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
    // Served again after a move that took it away, or was about to.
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
