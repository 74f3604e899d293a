// A census gives slots their owners again after a recovery without a quorum: a recovered shard may have an old state, and a recovered meta
// group may have lost moves (docs/internals/shards.md, "Slots after a recovery").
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

/** A shard that has not finished the census. */
export interface ReconcilingShard {
  readonly group: GroupId
  /** The number that its recovery left in its state; 0 if it was not recovered. An answer from before that recovery counts for nothing. */
  readonly recoveryId: number
}

export interface Reconciliation {
  /** Number of the log entry that opened it. All moves with lower numbers have ended. */
  readonly number: number
  readonly shards: readonly ReconcilingShard[]
  /** Slots that no shard was given yet, ascending. The map is right about all others. */
  readonly slots: readonly number[]
}

/** Reports of shards, and decisions that follow from what they say. */
export type ReconciliationReport =
  /** The shard was recovered, and serves nothing until it is told what is its own. */
  | ({ readonly type: 'shardRecovered' } & ReconcilingShard)
  /** The shard is the owner of these slots, ascending. */
  | {
      readonly type: 'slotsFound'
      readonly move: number
      readonly group: GroupId
      readonly slots: readonly number[]
    }
  /** The shard serves all that is its own, and has nothing else. */
  | ({ readonly type: 'shardCounted'; readonly move: number } & ReconcilingShard)

/**
 * Returns the slots that can be given to a shard now. A shard that still serves a slot is its owner. Nobody else is as long as one shard
 * has not answered, as that one may be. Then it is the one that got the slot last; and the map's if no shard has anything of it.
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

/** Above every epoch. */
const SERVED = limits.moveMax

/** `number f64 | shards u32`, and `group u32 | doubt f64` for each. */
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

/** Throws a `BadFrameError` for anything that `encodeReconciliation` does not make. */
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
