// Weighted rendezvous hashing: each slot ranks the shards in its own order, and is ideally placed on its top-ranked shard.
import { type GroupId, limits } from '@quorate/protocol'
import { hashLeft, fmix32, hashRight, score } from '../placement.ts'

/** The number of possible values of `score`. */
const SCORES = 2 ** 32

/** Returns the shard's weighted score for the slot. A shard with twice the weight ranks first twice as often. */
export const rankOf = (slot: number, shard: GroupId, weight: number): number =>
  weight / -Math.log((score(slot, shard) + 0.5) / SCORES)

/** Shards with the same weight. They can be compared by the unweighted score, as when a cluster is bootstrapped. */
interface WeightClass {
  readonly weight: number
  /** In ascending order. */
  readonly shards: readonly GroupId[]
  /** The precomputed `hashRight` of each shard. */
  readonly shardHashes: Int32Array
}

export interface BestShards {
  /** The top-ranked shard of each slot. */
  readonly shards: Uint32Array
  /** For each slot, the `rankOf` its top-ranked shard; 0 if there is no shard. */
  readonly ranks: Float64Array
}

/** Finds the top-ranked shard for each slot, given the shards' weights. The lower id wins a tie. */
export function bestShards(
  weights: ReadonlyMap<GroupId, number>,
  slots: Iterable<number> = Array(limits.slots).keys(),
): BestShards {
  const classes = classesOf(weights)
  const best = { shards: new Uint32Array(limits.slots), ranks: new Float64Array(limits.slots) }
  for (const slot of slots)
    for (const one of classes) {
      const shard = topShardOf(slot, one)
      const rank = rankOf(slot, shard, one.weight)
      if (rank <= (best.ranks[slot] as number)) continue
      best.ranks[slot] = rank
      best.shards[slot] = shard
    }
  return best
}

function classesOf(weights: ReadonlyMap<GroupId, number>): WeightClass[] {
  const classes = new Map<number, GroupId[]>()
  for (const shard of [...weights.keys()].toSorted((one, other) => one - other)) {
    const weight = weights.get(shard) ?? 1
    const others = classes.get(weight)
    if (others === undefined) classes.set(weight, [shard])
    else others.push(shard)
  }
  return [...classes].map(([weight, shards]) => ({
    weight,
    shards,
    shardHashes: Int32Array.from(shards, hashRight),
  }))
}

function topShardOf(slot: number, { shards, shardHashes }: WeightClass): GroupId {
  const own = hashLeft(slot)
  let first = 0
  let highest = -1
  for (let at = 0; at < shardHashes.length; at += 1) {
    const value = fmix32(own ^ (shardHashes[at] as number))
    if (value <= highest) continue
    highest = value
    first = at
  }
  return shards[first] as GroupId
}
