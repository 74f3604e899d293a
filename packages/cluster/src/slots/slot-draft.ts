// Plans the assignment of slots to shards. Each change starts from the current assignment and moves as few slots as possible, never between
// two shards that the change does not involve.
import { type GroupId, limits } from '@quorate/protocol'
import { bestShards, rankOf } from './rendezvous.ts'

export class SlotDraft {
  /** The shard of each slot. */
  readonly owners: Uint32Array
  /** Weights of the shards that may have slots. */
  readonly weights: Map<GroupId, number>

  constructor(owners: Uint32Array, weights: ReadonlyMap<GroupId, number>) {
    this.owners = new Uint32Array(owners)
    this.weights = new Map(weights)
  }

  countOf(shard: GroupId): number {
    let count = 0
    for (const owner of this.owners) if (owner === shard) count += 1
    return count
  }

  /**
   * Gives the new shards their quota of slots. Picks the slots for which a new shard's hash score is highest relative to that of the best
   * existing shard.
   */
  add(shards: readonly GroupId[], weight: number): void {
    const before = bestShards(this.weights)
    const coming = new Map(shards.map((shard) => [shard, weight]))
    const after = bestShards(coming)
    for (const shard of shards) this.weights.set(shard, weight)
    const count = this.#slotQuota(weight * shards.length)
    const all = this.#slots(() => true)
    const order = ranked(all, (slot) => (after.ranks[slot] as number) / (before.ranks[slot] as number))
    for (const slot of order.slice(0, count)) this.owners[slot] = after.shards[slot] as number
  }

  /** Removes a shard and distributes its slots among the remaining shards. */
  remove(shard: GroupId): void {
    this.weights.delete(shard)
    this.#spread(this.#slotsOf(shard))
  }

  /** Gives half of a shard's slots, and half of its weight, to a new one. */
  split(shard: GroupId, other: GroupId): void {
    const half = this.#weightOf(shard) / 2
    this.weights.set(shard, half)
    this.weights.set(other, half)
    this.move(shard, other, Math.floor(this.countOf(shard) / 2))
  }

  /** Gives all slots of a shard, and its weight, to another one. */
  merge(shard: GroupId, into: GroupId): void {
    this.weights.set(into, this.#weightOf(into) + this.#weightOf(shard))
    this.weights.delete(shard)
    for (const slot of this.#slotsOf(shard)) this.owners[slot] = into
  }

  /** Sets a shard's weight, and adds or removes slots until the shard has its quota. */
  setWeight(shard: GroupId, weight: number): void {
    this.weights.set(shard, weight)
    const own = this.#slotsOf(shard)
    const others = new Map(this.weights)
    others.delete(shard)
    if (others.size === 0) return
    const { ranks } = bestShards(others)
    const value = (slot: number): number => rankOf(slot, shard, weight) / (ranks[slot] as number)
    const surplus = own.length - this.#slotQuota(weight)
    if (surplus > 0) this.#spread(ranked(own, value).slice(-surplus), others)
    else {
      const foreign = this.#slots((owner) => owner !== shard)
      for (const slot of ranked(foreign, value).slice(0, -surplus)) this.owners[slot] = shard
    }
  }

  /** Moves `count` slots. Picks the slots for which the hash score of `to` is highest relative to that of `from`. */
  move(from: GroupId, to: GroupId, count: number): void {
    const value = (slot: number): number => rankOf(slot, to, 1) / rankOf(slot, from, 1)
    for (const slot of ranked(this.#slotsOf(from), value).slice(0, count)) this.owners[slot] = to
  }

  /** Assigns each of the slots to its top-ranked shard. */
  #spread(slots: readonly number[], weights: ReadonlyMap<GroupId, number> = this.weights): void {
    const { shards } = bestShards(weights, slots)
    for (const slot of slots) this.owners[slot] = shards[slot] as number
  }

  #weightOf(shard: GroupId): number {
    return this.weights.get(shard) ?? 1
  }

  /** Returns the number of slots due to shards with this total weight. */
  #slotQuota(weight: number): number {
    let all = 0
    for (const one of this.weights.values()) all += one
    return Math.round((this.owners.length * weight) / all)
  }

  #slotsOf(shard: GroupId): number[] {
    return this.#slots((owner) => owner === shard)
  }

  #slots(isWanted: (owner: GroupId) => boolean): number[] {
    const slots: number[] = []
    for (let slot = 0; slot < this.owners.length; slot += 1)
      if (isWanted(this.owners[slot] as number)) slots.push(slot)
    return slots
  }
}

/** Sorts the slots by descending value, breaking ties by slot number. */
function ranked(slots: readonly number[], valueOf: (slot: number) => number): number[] {
  const values = new Float64Array(limits.slots)
  for (const slot of slots) values[slot] = valueOf(slot)
  return slots.toSorted((one, other) => (values[other] as number) - (values[one] as number) || one - other)
}
