// Decides the next task of a slot move's target leader, based on the move's record, the slot states in its own log, and the source's
// responses (docs/internals/shards.md, "Moving slots").
//
// Rows are copied in rate-limited `stage` commands of 256 KiB. After the freeze, the target compares keys and versions of the slots that
// do not match their seal, and copies the difference. While slots remain to be moved, it reports accepted slots to the meta group at most
// once a second, and the next batch does not wait for the report. The source purges 1,000 rows at a time.
//
// A batch is not frozen until the rate limit of snapshots allows it, no disk is full, and both log clocks agree within the tolerated skew.
// The target's node must also hold under 64 MiB of changed entries, and under half of the amount that blocks clients.
//
// After a failure, all remaining slots of the move go back. Unless the move was cancelled, the meta leader retries after 10 s, and
// doubles that wait each time, up to 10 min. A new leader of the target restarts the `maxPauseMs` timer.
import type { SlotMove, SlotDigest } from '@quorate/protocol'
import { awaitsReconciliation, type SlotOwner } from '@quorate/state-machine'

/**
 * A batch holds about 1 MiB, or a single larger slot. It is kept small because writes that arrive while it is being copied must be copied
 * again during the freeze, which blocks clients.
 */
const BATCH_BYTES = 1_048_576
/** The maximum number of slots per batch, however small they are. */
const BATCH_SLOTS = 4_096
/** A batch is rolled back after its copy has failed to match the source this many times. */
const MISMATCHES_MAX = 3
/** The number of slots per size query. */
const SIZE_QUERY_SLOTS = 1_024

/**
 * This leader's in-memory progress on a move. All of it can be reconstructed, so the next leader starts empty and relies on the logs of the
 * two shards.
 */
export class SlotMoveProgress {
  /** The size of each slot at the source, measured before the freeze. */
  readonly bytes: Map<number, number> = new Map()
  /**
   * The digests of the slots that the source has frozen. Each stays valid while its slot is `arriving` at the target, because the slot
   * cannot be thawed during that time.
   */
  readonly seals: Map<number, SlotDigest> = new Map()
  /** Slots that were copied since they were frozen. */
  readonly copied: Set<number> = new Set()
  /** Slots that were copied while the source still served them. */
  readonly preCopied: Set<number> = new Set()
  /** Slots that the source serves again. */
  readonly thawed: Set<number> = new Set()
  /** Slots whose rows the source has completely deleted. */
  readonly purged: Set<number> = new Set()
  /** The time from which the batch's slots may have been frozen, or null if none is frozen. */
  frozenAt: number | null = null
  mismatches = 0
  /** The reason why the remaining slots are being returned to the source, or null if they are not. */
  rollbackReason: string | null = null
}

export interface SlotMoveState {
  readonly move: SlotMove
  /** The slots that the move has touched at the target, plus the undecided slots in its record, in ascending order. */
  readonly slots: readonly number[]
  /** Returns the slot's ownership state according to the target's log. */
  readonly ownerOf: (slot: number) => SlotOwner
  /** Returns the digest of the slot's rows at the target, for comparison with the source's digest. */
  readonly sealOf: (slot: number) => SlotDigest
  /** Monotonic time in ms. */
  readonly now: number
}

export type MoveTask =
  /** Query the source for the sizes of the slots. */
  | { readonly do: 'look'; readonly slots: readonly number[] }
  /** Propose this step in the target's log. */
  | { readonly do: 'expect' | 'accept' | 'drop'; readonly slots: readonly number[] }
  /** Delete, through the target's log, the rows that `move` left in these slots. `move` may be an earlier move. */
  | { readonly do: 'clean'; readonly move: number; readonly slots: readonly number[] }
  /** Have the source propose this step in its log. */
  | { readonly do: 'freeze' | 'thaw' | 'purge'; readonly slots: readonly number[] }
  | { readonly do: 'copy'; readonly slots: readonly number[]; readonly isFrozen: boolean }
  /** All slots are decided, but the meta group's record of the move does not reflect that yet. */
  | { readonly do: 'wait' }
  /** Neither shard has any work or leftover rows for the move. */
  | { readonly do: 'end' }

type Phase =
  /** No command of the move has reached the slot. */
  | 'new'
  /** Leftover rows from an earlier move must be deleted first. */
  | 'littered'
  | 'arriving'
  | 'accepted'
  /** Dropped, with rows that are still to be deleted. */
  | 'dropped'
  | 'clean'
  /** The move's record and the target's log disagree, because one lags the other. */
  | 'other'

/**
 * Returns a slot's phase in the move, according to the target's log. `accepted` and `dropped` are final: whichever command comes first in
 * that log decides.
 */
export function phaseOf(owner: SlotOwner, move: number): Phase {
  const { state, move: own, epoch, lastMove } = owner
  // A recovered shard's `accept` may never have been committed, and the source may be serving the slot again.
  if (awaitsReconciliation(owner)) return 'other'
  if (epoch === move) return 'accepted'
  if (lastMove > move) return 'other'
  if (state === 'arriving') return own === move ? 'arriving' : 'other'
  if (state === 'gone') return own === move ? 'dropped' : 'littered'
  if (state !== 'none') return 'other'
  return lastMove === move ? 'clean' : 'new'
}

export function nextTask(view: SlotMoveState, progress: SlotMoveProgress): MoveTask {
  const { move, slots, ownerOf } = view
  const open = new Set(move.slots)
  const inPhase = (phase: Phase): number[] =>
    slots.filter((slot) => phaseOf(ownerOf(slot), move.id) === phase)
  const dropped = inPhase('dropped')
  // Thaw dropped slots first, because clients are blocked on them.
  const frozen = [...dropped, ...inPhase('clean').filter((slot) => open.has(slot))]
    .filter((slot) => !progress.thawed.has(slot))
    .toSorted((left, right) => left - right)
  if (frozen.length > 0) return { do: 'thaw', slots: frozen }
  const arriving = inPhase('arriving')
  if (arriving.length > 0) return taskForBatch(view, progress, arriving)
  if (dropped.length > 0) return { do: 'clean', move: move.id, slots: dropped }
  // Purge a slot only after the meta group has recorded its move. Until then, a recovery of this shard may return the slot to the source,
  // which must still have all its rows.
  const unpurged = inPhase('accepted').filter((slot) => !open.has(slot) && !progress.purged.has(slot))
  if (unpurged.length > 0) return { do: 'purge', slots: unpurged }
  const [withLeftovers] = inPhase('littered')
  if (withLeftovers !== undefined) {
    // A later move of a slot proves that the earlier move has ended, so the rows that it left on this shard are orphaned.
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
  { move, now, sealOf }: SlotMoveState,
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
  // Copy existing rows before the freeze, so that clients are not blocked while they are copied.
  const early = arriving.filter((slot) => (bytes.get(slot) ?? 0) > 0 && !preCopied.has(slot))
  if (frozenAt === null && early.length > 0) return { do: 'copy', slots: early, isFrozen: false }
  if (unsealed.length > 0) return { do: 'freeze', slots: unsealed }
  const uncopied = arriving.filter((slot) => !copied.has(slot) && !isEqual(seals.get(slot), sealOf(slot)))
  if (uncopied.length > 0) return { do: 'copy', slots: uncopied, isFrozen: true }
  return { do: 'accept', slots: arriving }
}

const isEqual = (one: SlotDigest | undefined, other: SlotDigest): boolean =>
  one !== undefined && one.count === other.count && one.low === other.low && one.high === other.high

/** Returns the leading slots that together hold up to `BATCH_BYTES`, but at least one slot. */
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

/**
 * Returns the slots that are decided but still listed in the move's record, or null if there are none. A slot is reported as returned only
 * once the source serves it again.
 */
export function decidedSlots(
  { move, ownerOf }: Pick<SlotMoveState, 'move' | 'ownerOf'>,
  { thawed }: SlotMoveProgress,
): { readonly accepted: readonly number[]; readonly returned: readonly number[] } | null {
  const phase = (slot: number): Phase => phaseOf(ownerOf(slot), move.id)
  const accepted = move.slots.filter((slot) => phase(slot) === 'accepted')
  const returned = move.slots.filter((slot) => phase(slot) === 'clean' && thawed.has(slot))
  return accepted.length + returned.length === 0 ? null : { accepted, returned }
}
