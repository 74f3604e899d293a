// Weighted rendezvous hashing: every slot ranks the shards in an order of its own, and is best placed at the first.
import { type GroupId, limits } from '@quorate/protocol'
import { hashLeft, fmix32, hashRight, score } from '../placement.ts'

/** Number of scores. */
const SCORES = 2 ** 32

/** Returns how high the slot ranks the shard: a shard with twice the weight comes first twice as often. */
export const rankOf = (slot: number, shard: GroupId, weight: number): number =>
  weight / -Math.log((score(slot, shard) + 0.5) / SCORES)

/** Shards of one weight. Among them the score alone decides, as it does when a cluster is founded. */
interface WeightClass {
  readonly weight: number
  /** Ascending. */
  readonly shards: readonly GroupId[]
  /** Their parts of the scores. */
  readonly shardHashes: Int32Array
}

export interface BestShards {
  /** The first shard of each slot. */
  readonly shards: Uint32Array
  /** How high the slot ranks it; 0 where there is no shard. */
  readonly ranks: Float64Array
}

/** Finds the best place of the slots among shards with these weights; of two that are equally good the one with the lower id. */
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
