// Remembers the slots that this node has advertised, because clients keep a slot map until they have a reason to reload it.
import { isDeepStrictEqual } from 'node:util'
import { hasUnreachableNode, type SlotRange, type PortTopology, unionOf } from './topology.ts'

/** Beyond this many entries, the two oldest are merged, so that no slot is forgotten. */
const ENTRIES_MAX = 32

export interface FormerSlots {
  readonly ranges: readonly SlotRange[]
  /** The version of the history in which the node last advertised these slots. */
  readonly version: number
  /** When the node stopped advertising them, in wall-clock ms. */
  readonly endedAt: number
  /** True if the node advertised them while another node was unreachable. */
  readonly isFromOutage: boolean
}

export class SlotHistory {
  #topology: PortTopology | null = null
  #version = 0
  #changedAt = -Infinity
  /** Invariant: in ascending order of version, and all versions are below `#version`. */
  #former: readonly FormerSlots[] = []

  /** Grows with each change of the slot map. A change of leaders or of the size limit leaves it as it is. */
  get version(): number {
    return this.#version
  }

  /** When the slot map last changed, in wall-clock ms. */
  get changedAt(): number {
    return this.#changedAt
  }

  get current(): readonly SlotRange[] {
    return this.#topology?.own?.ranges ?? []
  }

  get former(): readonly FormerSlots[] {
    return this.#former
  }

  observe(topology: PortTopology, now: number): void {
    const before = this.#topology
    if (before === topology) return
    this.#topology = topology
    if (before === null || isDeepStrictEqual(before.endpoints, topology.endpoints)) return
    const ranges = before.own?.ranges ?? []
    if (ranges.length > 0)
      this.#add({ ranges, version: this.#version, endedAt: now, isFromOutage: hasUnreachableNode(before) })
    this.#version += 1
    this.#changedAt = now
  }

  #add(entry: FormerSlots): void {
    const others = this.#former.filter(
      ({ ranges, isFromOutage }) =>
        isFromOutage !== entry.isFromOutage || !isDeepStrictEqual(ranges, entry.ranges),
    )
    const [oldest, next] = others
    if (others.length >= ENTRIES_MAX && oldest !== undefined && next !== undefined)
      others.splice(0, 2, {
        ...next,
        ranges: unionOf([...oldest.ranges, ...next.ranges]),
        isFromOutage: oldest.isFromOutage && next.isFromOutage,
      })
    this.#former = [...others, entry]
  }
}
