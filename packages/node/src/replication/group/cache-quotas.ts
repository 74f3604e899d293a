// Decides how much memory a node uses for clean entries, and divides it among the shards (docs/internals/memory.md, "Quotas").
//
// Each shard gets its demand if possible, and the rest is split evenly. If the demands exceed the total, the largest shards get equal
// parts of what the smaller ones leave. Without `--memory`, the total follows the machine's available memory. It never exceeds what the
// node's container allows, and within that limit never falls below 64 MiB for each shard.
import { ENTRY_COST, type MemorySizes } from './memory-sizes.ts'

/** A growing cache takes memory while this fraction of the machine's is available, and gives memory back below the second fraction. */
const GROW_ABOVE = 1 / 3
const SHRINK_BELOW = 1 / 4
/** One division grants only this part of the spare memory, because other nodes on the machine see the same spare memory. */
const GRANTED_FRACTION = 1 / 4
/** One division keeps this part of a shrinking cache. Freed memory shows only after a garbage collection, so a larger step could overshoot. */
const KEPT_FRACTION = 15 / 16
/** A shard needs this multiple of its entries' size to hold them all: for dead records, for eviction, and as a margin. */
const DEMAND_FACTOR = 1.4
/** Every shard needs this much more (1 MiB), so that a small one beside large ones has room for its next writes. */
const DEMAND_BYTES_MIN = 1_048_576

export interface ShardDemand {
  readonly group: number
  /** The size of all its entries. */
  readonly entryBytes: number
  /** The memory that its cache uses now. */
  readonly cachedBytes: number
}

export interface MachineMemory {
  readonly machineBytes: number
  readonly availableBytes: number
}

export class CacheQuotas {
  readonly #sizes: MemorySizes
  #byGroup: ReadonlyMap<number, number> = new Map()
  #totalBytes = 0

  constructor(sizes: MemorySizes) {
    this.#sizes = sizes
  }

  /** Invariant: the quotas add up to at most this. */
  get totalBytes(): number {
    return this.#totalBytes
  }

  of(group: number): number {
    return this.#byGroup.get(group) ?? 0
  }

  /** `readMachine` is called only if the cache grows, and has nearly used up its fixed size. */
  divide(shards: readonly ShardDemand[], readMachine: () => MachineMemory | null): void {
    const { entryBytesMax, shardEntryBytesMax, grows } = this.#sizes
    const fixedBytes = Math.min(entryBytesMax, shards.length * shardEntryBytesMax)
    const demands = shards.map(({ entryBytes }) => entryBytes * DEMAND_FACTOR + DEMAND_BYTES_MIN)
    const machine = grows && 2 * sum(demands) > fixedBytes ? readMachine() : null
    const grownBytes =
      machine === null ? 0 : this.#grownBytes(sum(shards.map((one) => one.cachedBytes)), machine)
    this.#totalBytes = Math.floor(Math.max(fixedBytes, Math.min(entryBytesMax, grownBytes)))
    const shares = fairShares(this.#totalBytes, demands, grows ? Infinity : shardEntryBytesMax)
    this.#byGroup = new Map(shards.map(({ group }, at) => [group, shares[at] ?? 0]))
  }

  #grownBytes(cachedBytes: number, { machineBytes, availableBytes }: MachineMemory): number {
    if (availableBytes < machineBytes * SHRINK_BELOW)
      return Math.min(this.#totalBytes, cachedBytes) * KEPT_FRACTION
    const granted = (Math.max(0, availableBytes - machineBytes * GROW_ABOVE) * GRANTED_FRACTION) / ENTRY_COST
    // An earlier grant lapses as far as it is unused, because another program may have taken that memory since.
    const kept = Math.min(this.#totalBytes, cachedBytes * DEMAND_FACTOR + granted)
    return granted === 0 ? kept : Math.max(kept, cachedBytes + granted)
  }
}

/** Divides `total` by max-min fairness. What is left after all demands are met is split evenly, as room to grow. */
function fairShares(total: number, demands: readonly number[], shareMax: number): number[] {
  if (total >= shareMax * demands.length) return demands.map(() => shareMax)
  const capped = demands.map((demand) => Math.min(demand, shareMax))
  let left = total
  let level = Infinity
  for (const [at, demand] of capped.toSorted((one, other) => one - other).entries()) {
    level = Math.min(level, demand > left / (capped.length - at) ? left / (capped.length - at) : Infinity)
    left -= Math.min(demand, level)
  }
  const spare = Math.max(0, left) / capped.length
  return capped.map((demand) => Math.floor(Math.min(shareMax, Math.min(demand, level) + spare)))
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0)
