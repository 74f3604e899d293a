// Tracks which slots the client of one connection may believe this node has (docs/internals/redis-port.md, "Cluster clients").
//
// ioredis and node-redis load the slot map over a separate connection, often from another node. redis-py loads it over a connection that
// it then closes, and go-redis over any connection of its pool. This node therefore cannot see which map a client holds, and counts every
// map as possible until the connection's keys rule it out.
//
// A MOVED does not prove that the client has the new map, because redis-py corrects only one slot. Listings therefore include the former
// slots, and may repeat keys.
import { isDeepStrictEqual } from 'node:util'
import type { FormerSlots, SlotHistory } from './slot-history.ts'
import { hasSlot, rangesWithin, type SlotRange, slotsIn, type PortTopology, unionOf } from './topology.ts'

/** redis-py corrects only one slot for each MOVED, and reloads its map after this many (`reinitialize_steps`). */
export const REDIRECTS_TO_RELOAD = 5
/** Libraries connect on demand, so a connection that opens this soon after a join or a drain may come with the earlier map. */
const INHERIT_MS = 600_000
/** A former map is ruled out once a client with that map would have sent the connection's keys with less than this probability. */
const OUTDATED_CHANCE = 1e-6
/** Bounds the memory and the work for a former map that hardly differs from the current map. */
const SAMPLE_SLOTS_MAX = 512

export class ExpectedSlots {
  readonly #history: SlotHistory
  /** The version of the history that the fields below describe. */
  #version = -1
  /** The oldest version of the slot map that the client may hold. */
  #oldest: number
  #own: readonly SlotRange[] = []
  /** The entries of the history from `#oldest` on that differ from `#own`. */
  #former: readonly FormerSlots[] = []
  #ranges: readonly SlotRange[] = []
  /** The slots of `#own` that the client has used since its last key of another node. */
  readonly #sample = new Set<number>()

  constructor(history: SlotHistory, now: number) {
    this.#history = history
    const inherited = history.former.find(
      ({ isFromOutage, endedAt, ranges }) =>
        !isFromOutage && now - endedAt < INHERIT_MS && !isDeepStrictEqual(ranges, history.current),
    )
    this.#oldest = inherited?.version ?? history.version
  }

  /** This node's slots in all the maps that the client may hold. */
  get ranges(): readonly SlotRange[] {
    return this.#ranges
  }

  /** Call this before the other methods. Returns true if the slot map has changed since the last call. */
  follow(topology: PortTopology, now: number): boolean {
    this.#history.observe(topology, now)
    if (this.#version === this.#history.version) return false
    this.#version = this.#history.version
    this.#own = this.#history.current
    this.#expectFrom(this.#oldest)
    return true
  }

  /** Records that the client holds the current map. */
  learned(): void {
    this.#expectFrom(this.#version)
  }

  usedOwnSlot(slot: number): void {
    const sample = this.#sample
    if (this.#former.length === 0 || sample.size >= SAMPLE_SLOTS_MAX || sample.has(slot)) return
    sample.add(slot)
    if (this.#former.every(({ ranges }) => this.#isRuledOut(ranges))) this.learned()
  }

  /** Returns true if the slot was expected. If this node had the slot before a join or a drain, that map counts as possible again. */
  usedForeignSlot(slot: number): boolean {
    if (this.#sample.size > 0) this.#sample.clear()
    if (hasSlot(this.#ranges, slot)) return true
    const older = this.#history.former.findLast(
      ({ isFromOutage, ranges }) => !isFromOutage && hasSlot(ranges, slot),
    )
    if (older !== undefined) this.#expectFrom(older.version)
    return false
  }

  /** Returns true if this node stood in for the slot's node until the latest change of the map, and that change was after `since`. */
  wasBorrowed(slot: number, since: number): boolean {
    const last = this.#former.at(-1)
    return (
      last?.isFromOutage === true &&
      last.version === this.#version - 1 &&
      last.endedAt >= since &&
      hasSlot(last.ranges, slot)
    )
  }

  #isRuledOut(former: readonly SlotRange[]): boolean {
    const outside = [...this.#sample].filter((slot) => !hasSlot(former, slot)).length
    const kept = slotsIn(former.flatMap((range) => rangesWithin(this.#own, range))) / slotsIn(former)
    return outside >= REDIRECTS_TO_RELOAD || kept ** (this.#sample.size - outside) < OUTDATED_CHANCE
  }

  #expectFrom(oldest: number): void {
    this.#oldest = oldest
    this.#former = this.#history.former.filter(
      ({ version, ranges }) => version >= oldest && !isDeepStrictEqual(ranges, this.#own),
    )
    this.#ranges = unionOf([...this.#own, ...this.#former.flatMap(({ ranges }) => ranges)])
    this.#sample.clear()
  }
}
