// Forecasts how much each shard evicts when slots move (docs/internals/eviction.md, "The limit"). Every slot carries the same part of the
// size limit with it, however many bytes it holds.
import { type GroupId, limits, quotaOf } from '@quorate/protocol'

export interface SlotForecastInput {
  /** The current shard of each slot. */
  readonly owners: Uint32Array
  /** The shard of each slot after the moves. */
  readonly planned: Uint32Array
  /** The bytes of each slot that count against the quota of its shard. */
  readonly slotBytes: Float64Array
  /** The cluster's size limit; 0 means no limit. */
  readonly maxBytes: number
  readonly shardBytesMin: number
}

export interface ShardExcess {
  /** The bytes above the quota once all slots have moved. */
  readonly bytes: number
  /**
   * A bound on the bytes above the quota while the slots move, for example because a large slot arrives before the slots that bring its
   * room. Invariant: at least `bytes`.
   */
  readonly peakBytes: number
}

/** The slots that a shard gives to one other shard, or gets from it. They move in ascending order. */
interface Transfer {
  /** The bytes that the slots so far add to the shard, minus the quota that they add. */
  surplus: number
  surplusMax: number
}

interface ShardTotals {
  slots: number
  bytes: number
  slotsPlanned: number
  bytesPlanned: number
  bytesArriving: number
  readonly incoming: Map<GroupId, Transfer>
  readonly outgoing: Map<GroupId, Transfer>
}

/** Returns the excess of each shard that has slots before or after the moves. */
export function forecastSlotMoves(input: SlotForecastInput): Map<GroupId, ShardExcess> {
  return new Map([...totalsOf(input)].map(([shard, totals]) => [shard, excessOf(totals, input)]))
}

function totalsOf({ owners, planned, slotBytes, maxBytes }: SlotForecastInput): Map<GroupId, ShardTotals> {
  const shards = new Map<GroupId, ShardTotals>()
  const totalsFor = (shard: GroupId): ShardTotals => {
    const totals = shards.get(shard) ?? emptyTotals()
    shards.set(shard, totals)
    return totals
  }
  for (const [slot, from] of owners.entries()) {
    const to = planned[slot] ?? from
    const bytes = slotBytes[slot] ?? 0
    const source = totalsFor(from)
    const target = totalsFor(to)
    source.slots += 1
    source.bytes += bytes
    target.slotsPlanned += 1
    target.bytesPlanned += bytes
    if (from === to) continue
    const surplus = bytes - maxBytes / limits.slots
    target.bytesArriving += bytes
    addSurplus(target.incoming, from, surplus)
    addSurplus(source.outgoing, to, -surplus)
  }
  return shards
}

const emptyTotals = (): ShardTotals => ({
  slots: 0,
  bytes: 0,
  slotsPlanned: 0,
  bytesPlanned: 0,
  bytesArriving: 0,
  incoming: new Map(),
  outgoing: new Map(),
})

function addSurplus(transfers: Map<GroupId, Transfer>, peer: GroupId, surplus: number): void {
  const transfer = transfers.get(peer) ?? { surplus: 0, surplusMax: 0 }
  transfer.surplus += surplus
  transfer.surplusMax = Math.max(transfer.surplusMax, transfer.surplus)
  transfers.set(peer, transfer)
}

function excessOf(shard: ShardTotals, { maxBytes, shardBytesMin }: SlotForecastInput): ShardExcess {
  if (maxBytes === 0) return { bytes: 0, peakBytes: 0 }
  const bytes = Math.max(0, shard.bytesPlanned - quotaOf(maxBytes, shard.slotsPlanned, shardBytesMin))
  // The order of the transfers is unknown, so assume that all are at their worst point together.
  let aboveShare = shard.bytes - (maxBytes * shard.slots) / limits.slots
  for (const { surplusMax } of [...shard.incoming.values(), ...shard.outgoing.values()])
    aboveShare += surplusMax
  const aboveMinimum = shard.bytes + shard.bytesArriving - shardBytesMin
  return { bytes, peakBytes: Math.max(bytes, Math.ceil(Math.min(aboveShare, aboveMinimum))) }
}
