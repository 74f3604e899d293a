// Estimates the reads and writes of each slot from a sample of the requests.
import { type GroupId, limits, slotOf } from '@quorate/protocol'
import type { ShardTraffic } from '../../status.ts'

/** After each 512 keys, fewer requests are counted, so the cost grows only with the square root of the traffic. */
const KEYS_PER_STRIDE = 512
/** Steps of the golden ratio choose requests evenly, even from clients that take turns. */
const PHASE_STEP = (Math.sqrt(5) - 1) / 2
/** A slot is listed if it has this share of its shard's traffic. */
const BUSY_SHARE = 0.05
/** Without a minimum rate, a quiet shard would list every slot that a client has used. */
const BUSY_PER_SECOND_MIN = 20

export class SlotCounts {
  readonly #operations = new Uint32Array(limits.slots)
  /** The slots whose count in `#operations` is above zero. */
  readonly #usedSlots: number[] = []
  #keys = 0
  #phase = 0

  /** Called once for each request. Returns how many requests this one stands for, or 0 if the sample skips it. */
  nextWeight(): number {
    const stride = 1 + Math.floor(this.#keys / KEYS_PER_STRIDE)
    this.#phase = (this.#phase + PHASE_STEP) % 1
    return this.#phase * stride < 1 ? stride : 0
  }

  add(key: Uint8Array, weight: number): void {
    const slot = slotOf(key)
    this.#keys += 1
    const count = this.#operations[slot] ?? 0
    if (count === 0) this.#usedSlots.push(slot)
    this.#operations[slot] = count + weight
  }

  /** `owners` has the shard of each slot. */
  byShard(owners: Uint32Array, seconds: number): ShardTraffic[] {
    const totals = new Map<GroupId, number>()
    const shardOf = (slot: number): GroupId => owners[slot] ?? 0
    const countOf = (slot: number): number => this.#operations[slot] ?? 0
    const rateOf = (slot: number): number => Math.round(countOf(slot) / seconds)
    for (const slot of this.#usedSlots)
      totals.set(shardOf(slot), (totals.get(shardOf(slot)) ?? 0) + countOf(slot))
    const busy = this.#usedSlots
      .filter((slot) => rateOf(slot) >= BUSY_PER_SECOND_MIN)
      .filter((slot) => countOf(slot) >= BUSY_SHARE * (totals.get(shardOf(slot)) ?? 0))
      .map((slot) => ({ slot, perSecond: rateOf(slot) }))
    return [...totals].map(([shard, total]) => ({
      shard,
      perSecond: Math.round(total / seconds),
      busySlots: busy.filter(({ slot }) => shardOf(slot) === shard),
    }))
  }
}
