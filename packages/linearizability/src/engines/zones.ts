// Computes the zone of each block, the time span between its earliest return and its latest call, and orders the blocks by zone.
import { type Blocks, callOf, chainBetween, type Conflict, endOf, joined, valuesOf } from './value-blocks.ts'
import type { ValueProblem } from './value-problem.ts'

export type UniqueFinding =
  | { readonly kind: 'order'; readonly order: Int32Array }
  | { readonly kind: 'conflict'; readonly conflict: Conflict }

interface Zone {
  readonly head: number
  /** The earliest return among the block's operations. `endValue` is that operation's value. */
  readonly end: number
  readonly endValue: number
  /** The latest call among the block's operations. `callValue` is that operation's value. */
  readonly call: number
  readonly callValue: number
}

export function orderBlocks(problem: ValueProblem, blocks: Blocks): UniqueFinding {
  const zones = blocks.heads.map((head) => zoneOf(problem, blocks, head))
  zones.sort((a, b) => left(a) - left(b) || Number(isForward(a)) - Number(isForward(b)))
  const pair = findContradiction(zones)
  if (pair !== null) {
    const operations = pair.flatMap((zone) => [...partOf(blocks, zone)])
    return { kind: 'conflict', conflict: { operations } }
  }
  return { kind: 'order', order: orderOperations(problem, blocks, zones) }
}

/**
 * Returns whether the zone's earliest return precedes its latest call. The block then occupies the register for the whole zone, whereas any
 * other block needs only one instant of its zone.
 */
function isForward({ end, call }: Zone): boolean {
  return end < call
}

function left({ end, call }: Zone): number {
  return Math.min(end, call)
}

function zoneOf(problem: ValueProblem, blocks: Blocks, head: number): Zone {
  let zone: Zone = { head, end: Infinity, endValue: head, call: -Infinity, callValue: head }
  for (const value of valuesOf(blocks, head)) {
    const end = endOf(problem, blocks, value)
    const call = callOf(problem, blocks, value)
    if (end < zone.end) zone = { ...zone, end, endValue: value }
    if (call > zone.call) zone = { ...zone, call, callValue: value }
  }
  return zone
}

/** Finds two zones each of which must come before the other. `zones` are sorted by their left ends. */
function findContradiction(zones: readonly Zone[]): readonly [Zone, Zone] | null {
  // The forward zones seen so far are disjoint, or the loop would have returned. The last of them therefore extends furthest.
  let forward: Zone | null = null
  for (const zone of zones) {
    if (forward !== null && forward.end < zone.call && zone.end < forward.call) return [forward, zone]
    if (isForward(zone)) forward = zone
  }
  return null
}

/** Returns the operations that define a block's zone, and the writers between them. */
function partOf(blocks: Blocks, { head, endValue, callValue }: Zone): Conflict['operations'] {
  const ends = [blocks.firstEnd[endValue] ?? -1, blocks.lastCall[callValue] ?? -1]
  for (const value of valuesOf(blocks, head)) {
    if (value !== endValue && value !== callValue) continue
    return joined(chainBetween(blocks, value, value === endValue ? callValue : endValue), ends)
  }
  return joined([], ends)
}

function orderOperations(problem: ValueProblem, blocks: Blocks, zones: readonly Zone[]): Int32Array {
  const { operations, values } = problem
  // A linked list of each value's readers, sorted by call time.
  const firstReader = new Int32Array(values).fill(-1)
  const nextReader = new Int32Array(operations.length).fill(-1)
  for (let at = operations.length - 1; at >= 0; at -= 1) {
    const { needs = -1, leadsTo = -1 } = operations[at] ?? {}
    if (leadsTo >= 0 || needs < 0) continue
    nextReader[at] = firstReader[needs] ?? -1
    firstReader[needs] = at
  }
  const order = new Int32Array(operations.length)
  let length = 0
  for (const { head } of zones)
    for (const value of valuesOf(blocks, head)) {
      const writer = blocks.writer[value] ?? -1
      if (writer >= 0) order[length++] = writer
      for (let at = firstReader[value] ?? -1; at !== -1; at = nextReader[at] ?? -1) order[length++] = at
    }
  return order.subarray(0, length)
}
