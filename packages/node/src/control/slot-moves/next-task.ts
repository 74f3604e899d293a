// Decides what the leader of a move's target does next: from the record of the move, the slots in its own log, and what the source has said
// (docs/internals/shards.md, "Moving slots").
import type { SlotMove, SlotDigest } from '@quorate/protocol'
import { awaitsReconciliation, type SlotOwner } from '@quorate/state-machine'

/** 1 MiB: slots of one batch hold about as much, or there is one slot in it. What clients change meanwhile is copied while they stand still. */
const BATCH_BYTES = 1_048_576
/** Slots of one batch, however little they hold. */
const BATCH_SLOTS = 4_096
/** Copies of a batch that do not equal the source before the batch is given back. */
const MISMATCHES_MAX = 3
/** Slots whose size is asked for at a time. */
const SIZE_QUERY_SLOTS = 1_024

/**
 * What this leader has heard of the source and done so far. All of it can be found out again: the next leader begins with nothing, and
 * relies on the two logs.
 */
export class SlotMoveProgress {
  /** Bytes of slots at the source, while it still served them. */
  readonly bytes: Map<number, number> = new Map()
  /** Seals of slots that the source has frozen. They hold as long as the slot is `arriving` here, as nothing thaws it before. */
  readonly seals: Map<number, SlotDigest> = new Map()
  /** Slots that were copied since they were frozen. */
  readonly copied: Set<number> = new Set()
  /** Slots that were copied while the source still served them. */
  readonly preCopied: Set<number> = new Set()
  /** Slots that the source serves again. */
  readonly thawed: Set<number> = new Set()
  /** Slots of which the source holds nothing any more. */
  readonly purged: Set<number> = new Set()
  /** Since when slots of the batch may stand still; null while none does. */
  frozenAt: number | null = null
  mismatches = 0
  /** Why all that is still open is given back; null if it is not. */
  rollbackReason: string | null = null
}

export interface MoveView {
  readonly move: SlotMove
  /** Slots that the move has touched here, and those that are open in its record, ascending. */
  readonly slots: readonly number[]
  /** Returns the slot as the target's log has it. */
  readonly ownerOf: (slot: number) => SlotOwner
  /** Returns what the slot's rows at the target are, as in the seal of its source. */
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
 * Returns how far the move is with a slot, by the log of the target. `accepted` and `dropped` are for ever: whichever command came first
 * in this log has decided.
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
  // Until the meta group knows of it, a recovery of this shard may give the slot back to its source, which has to have all of it then.
  const unpurged = inPhase('accepted').filter((slot) => !open.has(slot) && !progress.purged.has(slot))
  if (unpurged.length > 0) return { do: 'purge', slots: unpurged }
  const [withLeftovers] = inPhase('littered')
  if (withLeftovers !== undefined) {
    // A later move of a slot proves that the earlier one has ended, and that the rows it left here are nobody's.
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
  // What is there before the freeze need not be copied while clients wait.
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
