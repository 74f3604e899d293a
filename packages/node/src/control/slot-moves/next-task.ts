// Decides what the leader of a move's target does next: from the record of the move, the slots in its own log, and what the source has said
// (docs/internals/shards.md, "Moving slots").
import type { SlotMove, SlotDigest } from '@quorate/protocol'
import { awaitsReconciliation, type SlotOwner } from '@quorate/state-machine'

/** A batch holds about 1 MiB, or a single larger slot. Changes made during its copy are transferred while the slots are frozen. */
const BATCH_BYTES = 1_048_576
/** Slots of one batch, however little they hold. */
const BATCH_SLOTS = 4_096
/** The number of digest mismatches after which a batch is rolled back. */
const MISMATCHES_MAX = 3
/** Slots whose size is requested at a time. */
const SIZE_QUERY_SLOTS = 1_024

/** This leader's volatile progress in a move. A new leader starts empty, and reconstructs it from the two shards' logs. */
export class SlotMoveProgress {
  /** Bytes of slots at the source, while it still served them. */
  readonly bytes: Map<number, number> = new Map()
  /**
   * The digests of the slots that the source has frozen. They stay valid while a slot is `arriving` here, because nothing thaws it earlier.
   */
  readonly seals: Map<number, SlotDigest> = new Map()
  /** Slots that were copied since they were frozen. */
  readonly copied: Set<number> = new Set()
  /** Slots that were copied while the source still served them. */
  readonly preCopied: Set<number> = new Set()
  /** Slots that the source serves again. */
  readonly thawed: Set<number> = new Set()
  /** Slots of which the source holds nothing any more. */
  readonly purged: Set<number> = new Set()
  /** The earliest time at which the batch may have been frozen; null if it is not frozen. */
  frozenAt: number | null = null
  mismatches = 0
  /** The reason for rolling back the remaining slots; null if there is no rollback. */
  rollbackReason: string | null = null
}

export interface MoveView {
  readonly move: SlotMove
  /** Slots that the move has touched here, and those that are open in its record, ascending. */
  readonly slots: readonly number[]
  /** Returns the slot as the target's log has it. */
  readonly ownerOf: (slot: number) => SlotOwner
  /** Returns the digest of the slot's rows at the target, for comparison with the source's. */
  readonly sealOf: (slot: number) => SlotDigest
  /** Monotonic ms. */
  readonly now: number
}

export type MoveTask =
  /** At the source: ask how large slots are. */
  | { readonly do: 'look'; readonly slots: readonly number[] }
  /** In the log of the target. */
  | { readonly do: 'expect' | 'accept' | 'drop'; readonly slots: readonly number[] }
  /** In the log of the target: delete what `move` has left in these slots, this move or an earlier one. */
  | { readonly do: 'clean'; readonly move: number; readonly slots: readonly number[] }
  /** In the log of the source. */
  | { readonly do: 'freeze' | 'thaw' | 'purge'; readonly slots: readonly number[] }
  | { readonly do: 'copy'; readonly slots: readonly number[]; readonly isFrozen: boolean }
  /** Everything is decided, and the record does not show it yet. */
  | { readonly do: 'wait' }
  /** Nothing of the move is left at either side. */
  | { readonly do: 'end' }

type Phase =
  /** No command of the move has reached the slot. */
  | 'new'
  /** Rows of an earlier move are in the way. */
  | 'littered'
  | 'arriving'
  | 'accepted'
  /** Dropped, with rows that are still to be deleted. */
  | 'dropped'
  | 'clean'
  /** The record is older than the log, or the log older than the record. */
  | 'other'

/**
 * Returns a slot's phase in the move, according to the target's log. `accepted` and `dropped` are final, and the first of the two commands
 * wins.
 */
export function phaseOf(owner: SlotOwner, move: number): Phase {
  const { state, move: own, epoch, lastMove } = owner
  // What a recovered shard has accepted may never have been committed, and the source may serve the slot again.
  if (awaitsReconciliation(owner)) return 'other'
  if (epoch === move) return 'accepted'
  if (lastMove > move) return 'other'
  if (state === 'arriving') return own === move ? 'arriving' : 'other'
  if (state === 'gone') return own === move ? 'dropped' : 'littered'
  if (state !== 'none') return 'other'
  return lastMove === move ? 'clean' : 'new'
}

export function nextTask(view: MoveView, progress: SlotMoveProgress): MoveTask {
  const { move, slots, ownerOf } = view
  const open = new Set(move.slots)
  const inPhase = (phase: Phase): number[] =>
    slots.filter((slot) => phaseOf(ownerOf(slot), move.id) === phase)
  const dropped = inPhase('dropped')
  // Clients wait for these: they come first.
  const frozen = [...dropped, ...inPhase('clean').filter((slot) => open.has(slot))]
    .filter((slot) => !progress.thawed.has(slot))
    .toSorted((left, right) => left - right)
  if (frozen.length > 0) return { do: 'thaw', slots: frozen }
  const arriving = inPhase('arriving')
  if (arriving.length > 0) return taskForBatch(view, progress, arriving)
  if (dropped.length > 0) return { do: 'clean', move: move.id, slots: dropped }
  // Keep the source's rows until the meta group has recorded the accept. Before that, a recovery of this shard may return the slot to its
  // source.
  const unpurged = inPhase('accepted').filter((slot) => !open.has(slot) && !progress.purged.has(slot))
  if (unpurged.length > 0) return { do: 'purge', slots: unpurged }
  const [withLeftovers] = inPhase('littered')
  if (withLeftovers !== undefined) {
    // A later move of a slot proves that the earlier one has ended, so the rows that it left here are garbage.
    const earlier = ownerOf(withLeftovers).move
    return { do: 'clean', move: earlier, slots: slots.filter((slot) => isLeftBy(ownerOf(slot), earlier)) }
  }
  const fresh = inPhase('new').filter((slot) => open.has(slot))
  if (fresh.length === 0) return { do: move.slots.length === 0 ? 'end' : 'wait' }
  if (move.back || progress.rollbackReason !== null) return { do: 'drop', slots: fresh }
  const [first] = fresh
  if (first === undefined || !progress.bytes.has(first))
    return { do: 'look', slots: fresh.slice(0, SIZE_QUERY_SLOTS) }
  return { do: 'expect', slots: batchOf(fresh, progress.bytes) }
}

const isLeftBy = ({ state, move }: SlotOwner, earlier: number): boolean =>
  state === 'gone' && move === earlier

function taskForBatch(
  { move, now, sealOf }: MoveView,
  progress: SlotMoveProgress,
  arriving: readonly number[],
): MoveTask {
  const { frozenAt, seals, bytes, copied, preCopied } = progress
  const isFrozenTooLong = frozenAt !== null && now - frozenAt >= move.maxPauseMs
  if (
    move.back ||
    progress.rollbackReason !== null ||
    isFrozenTooLong ||
    progress.mismatches >= MISMATCHES_MAX
  )
    return { do: 'drop', slots: arriving }
  const unsealed = arriving.filter((slot) => !seals.has(slot))
  // Copy before the freeze, so that less has to be copied while clients wait.
  const early = arriving.filter((slot) => (bytes.get(slot) ?? 0) > 0 && !preCopied.has(slot))
  if (frozenAt === null && early.length > 0) return { do: 'copy', slots: early, isFrozen: false }
  if (unsealed.length > 0) return { do: 'freeze', slots: unsealed }
  const uncopied = arriving.filter((slot) => !copied.has(slot) && !isEqual(seals.get(slot), sealOf(slot)))
  if (uncopied.length > 0) return { do: 'copy', slots: uncopied, isFrozen: true }
  return { do: 'accept', slots: arriving }
}

const isEqual = (one: SlotDigest | undefined, other: SlotDigest): boolean =>
  one !== undefined && one.count === other.count && one.low === other.low && one.high === other.high

/** Returns as many of the slots as hold about `BATCH_BYTES`, but at least one. */
function batchOf(slots: readonly number[], bytes: ReadonlyMap<number, number>): number[] {
  const batch: number[] = []
  let sum = 0
  for (const slot of slots) {
    const size = bytes.get(slot)
    if (size === undefined || batch.length === BATCH_SLOTS) break
    if (batch.length > 0 && sum + size > BATCH_BYTES) break
    batch.push(slot)
    sum += size
  }
  return batch
}

/** Returns the open slots of the record that are decided; null if there are none. A slot is given back once the source serves it again. */
export function decidedSlots(
  { move, ownerOf }: Pick<MoveView, 'move' | 'ownerOf'>,
  { thawed }: SlotMoveProgress,
): { readonly accepted: readonly number[]; readonly returned: readonly number[] } | null {
  const phase = (slot: number): Phase => phaseOf(ownerOf(slot), move.id)
  const accepted = move.slots.filter((slot) => phase(slot) === 'accepted')
  const returned = move.slots.filter((slot) => phase(slot) === 'clean' && thawed.has(slot))
  return accepted.length + returned.length === 0 ? null : { accepted, returned }
}
