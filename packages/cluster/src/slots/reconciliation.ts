// A reconciliation re-establishes slot ownership after a recovery without a quorum, because a recovered shard may have outdated state and a
// recovered meta group may have lost moves (docs/internals/shards.md, "Slots after a recovery").
//
// A recovered shard reports `shardRecovered`, and the meta group opens reconciliation r and ends all open moves. The meta leader sends
// `fence(r)` to ask the shards for their slots, logs `slotsFound` for each slot in doubt, and sends `own(r)`. Each shard then serves its
// slots and purges the rest.
//
// A slot that no shard has is empty afterwards, and the node logs `slots_lost`. A shard that has purged a part of a slot counts as not
// having that slot.
import {
  BadFrameError,
  decodeSlots,
  encodeSlots,
  type GroupId,
  limits,
  META_GROUP,
  type ShardMap,
  type ReportedSlots,
} from '@quorate/protocol'

/** A shard that has not finished the reconciliation. */
export interface ReconcilingShard {
  readonly group: GroupId
  /** The id that the shard's recovery stored in its state; 0 if it was not recovered. Responses from before that recovery are ignored. */
  readonly recoveryId: number
}

export interface Reconciliation {
  /** The number of the log entry that opened the reconciliation. All moves with lower numbers have ended. */
  readonly number: number
  readonly shards: readonly ReconcilingShard[]
  /** The slots whose owner is still undecided, in ascending order. The map is correct for all other slots. */
  readonly slots: readonly number[]
}

/** The shards' reports during a reconciliation, and the ownership decisions based on them. */
export type ReconciliationReport =
  /** The shard was recovered, and serves nothing until it learns which slots it owns. */
  | ({ readonly type: 'shardRecovered' } & ReconcilingShard)
  /** The shard owns these slots, which are listed in ascending order. */
  | {
      readonly type: 'slotsFound'
      readonly move: number
      readonly group: GroupId
      readonly slots: readonly number[]
    }
  /** The shard has finished reconciling: it serves all the slots that it owns, and holds no others. */
  | ({ readonly type: 'shardCounted'; readonly move: number } & ReconcilingShard)

/**
 * Returns the slots whose owner can be decided now, grouped by owner.
 * - A shard that still serves a slot owns it.
 * - An unserved slot stays undecided until all shards have responded, because a missing shard may own it. The slot is then assigned to the
 *   shard that received it last, or to its shard in the map if no shard has a record of it.
 */
export function resolveSlotOwners(
  { shards, slots }: Pick<Reconciliation, 'shards' | 'slots'>,
  map: Pick<ShardMap, 'slots'>,
  reported: ReadonlyMap<GroupId, readonly ReportedSlots[]>,
): ReadonlyMap<GroupId, number[]> {
  const owners = new Map<number, { readonly group: GroupId; readonly rank: number }>()
  for (const [group, answers] of reported)
    for (const { isServed, epoch, slots: some } of answers) {
      const rank = isServed ? epoch + SERVED : epoch
      for (const slot of some) if (rank > (owners.get(slot)?.rank ?? 0)) owners.set(slot, { group, rank })
    }
  const isComplete = shards.every(({ group }) => reported.has(group))
  const found = new Map<GroupId, number[]>()
  for (const slot of slots) {
    const owner = owners.get(slot)
    if (!isComplete && (owner === undefined || owner.rank < SERVED)) continue
    const group = owner?.group ?? map.slots[slot] ?? META_GROUP
    const others = found.get(group)
    if (others === undefined) found.set(group, [slot])
    else others.push(slot)
  }
  return found
}

/** Larger than any epoch, so that a shard that serves a slot outranks all others. */
const SERVED = limits.moveMax

/** Layout: `number f64 | shards u32`, then `group u32 | recoveryId f64` for each shard. */
const HEAD_BYTES = 12
const SHARD_BYTES = 12

export function encodeReconciliation(reconciliation: Reconciliation | null): Uint8Array {
  if (reconciliation === null) return new Uint8Array(0)
  const { number, shards, slots } = reconciliation
  const head = Buffer.alloc(HEAD_BYTES + shards.length * SHARD_BYTES)
  head.writeDoubleLE(number)
  head.writeUInt32LE(shards.length, 8)
  for (const [at, { group, recoveryId }] of shards.entries()) {
    head.writeUInt32LE(group, HEAD_BYTES + at * SHARD_BYTES)
    head.writeDoubleLE(recoveryId, HEAD_BYTES + at * SHARD_BYTES + 4)
  }
  return Buffer.concat([head, encodeSlots(slots)])
}

/** Throws a `BadFrameError` for input that `encodeReconciliation` could not have produced. */
export function decodeReconciliation(bytes: Buffer): Reconciliation | null {
  if (bytes.length === 0) return null
  const count = bytes.length < HEAD_BYTES ? 0 : bytes.readUInt32LE(8)
  const end = HEAD_BYTES + count * SHARD_BYTES
  if (count === 0 || bytes.length < end)
    throw new BadFrameError('slot reconciliation record is truncated or lists no shards')
  const shards = Array.from({ length: count }, (_, at) => ({
    group: bytes.readUInt32LE(HEAD_BYTES + at * SHARD_BYTES),
    recoveryId: bytes.readDoubleLE(HEAD_BYTES + at * SHARD_BYTES + 4),
  }))
  return { number: bytes.readDoubleLE(), shards, slots: decodeSlots(bytes.subarray(end)) }
}
