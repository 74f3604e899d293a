// Places slots and replicas by weighted rendezvous hashing with bounded load (docs/internals/architecture.md, "Keys, slots, shards").
//
// Every candidate gets a score from a hash of itself and the item, and the highest score wins. When a candidate comes or goes, only its
// own items move. For replicas, the load of a node is also bounded.
import { limits } from '@quorate/protocol'

/** Returns a well-mixed 32-bit hash of two integers (murmur3's finaliser over both). It must stay the same on every node for ever. */
export const score = (left: number, right: number): number => fmix32(hashLeft(left) ^ hashRight(right))

/** The two halves of `score`, exported so that callers that compare many pairs can compute each half once. */
export const hashLeft = (left: number): number => Math.imul(left + 0x9e3779b9, 0x85ebca6b)
export const hashRight = (right: number): number => Math.imul(right + 0x7f4a7c15, 0xc2b2ae35)

export function fmix32(combined: number): number {
  let hash = combined
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return (hash ^ (hash >>> 16)) >>> 0
}

/** Assigns each slot to the shard with the highest score for it. The lowest id wins a tie. */
export function placeSlots(shards: readonly number[]): Uint32Array {
  const slots = new Uint32Array(limits.slots)
  for (let slot = 0; slot < slots.length; slot += 1) {
    let best = -1
    for (const shard of shards) {
      const value = score(slot, shard)
      if (value > best) {
        best = value
        slots[slot] = shard
      }
    }
  }
  return slots
}

/**
 * Returns the node indexes (0 to nodes - 1) for the replicas of every shard. Higher scores are preferred, but no node gets more than the
 * average load, rounded up. If there are as many nodes as replicas, every node hosts every shard.
 */
export function placeReplicas(shards: readonly number[], nodes: number, replicas: number): number[][] {
  const count = Math.min(replicas, nodes)
  const maxLoad = Math.ceil((shards.length * count) / nodes)
  const load = Array.from({ length: nodes }, () => 0)
  return shards.map((shard, at) => {
    const left = shards.length - at
    const capacityLeft = (node: number): number => maxLoad - (load[node] ?? 0)
    const order = load
      .map((_, node) => node)
      .toSorted((one, other) => score(shard, other + 1) - score(shard, one + 1) || one - other)
    // A node whose free capacity covers all remaining shards must take this shard. Otherwise the last shards would push other nodes over
    // `maxLoad`.
    const forced = order.filter((node) => capacityLeft(node) >= left)
    const free = order.filter((node) => capacityLeft(node) < left && capacityLeft(node) > 0)
    const chosen = [...forced, ...free].slice(0, count)
    for (const node of chosen) load[node] = (load[node] ?? 0) + 1
    return chosen
  })
}
