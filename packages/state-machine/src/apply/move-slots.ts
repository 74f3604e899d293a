// Applies the steps of a slot move to this shard's state (docs/internals/shards.md, "Moving slots").
//
// The answer lists the slots for which the step now holds. Each command needs a log entry of its own: a replica prefetches the rows for
// a whole entry, and the command could change which rows the rest of the entry needs.
//
// Rows of a slot that is not served are part of checkpoints and the state hash. They are counted separately, so they cause no eviction.
// They are not swept until the slot is served, or the seal would never match. Reads and scans in flight restart only if one of their own
// slots comes or goes.
import {
  encodeValue,
  type MoveSection,
  type PurgeSection,
  type Result,
  slotOf,
  type StageSection,
} from '@quorate/protocol'
import { makeEntry } from '../entries/entry.ts'
import type { SlotStep } from '../slots/slot-steps.ts'
import { type ApplyContext, getEntry, type HashedKey, putEntry } from './apply-context.ts'

/** Applies one step of a move to each listed slot whose state allows that step. */
export function moveSlots(section: MoveSection, context: ApplyContext): Result {
  const { step, move, slots } = section
  if (step === 'accept') return acceptSlots(section, context)
  if (step === 'own') return ownSlots(section, context)
  // A flush does not move with its slot, so the target would serve the flushed entries. No other slot of the batch is frozen meanwhile.
  const { slots: table } = context
  const waits = step === 'freeze' && slots.some((slot) => table.flushes.of(slot) !== undefined)
  const holds = stepSlots(step, move, waits ? slots.filter((slot) => !table.isServed(slot)) : slots, context)
  return {
    type: 'slots',
    holds,
    digests: step === 'freeze' ? holds.map((slot) => context.slots.digest(slot)) : [],
  }
}

/**
 * Accepts the slots whose copied rows match the digest that the source shard reported when it froze them. A slot that does not match can be
 * copied again and accepted later.
 */
function acceptSlots(
  { move, slots, digests, lastVersion, clock }: MoveSection,
  context: ApplyContext,
): Result {
  const complete = slots.filter((slot, at) => {
    if (context.slots.ownerOf(slot).state !== 'arriving') return true
    const [sealed, here] = [digests[at], context.slots.digest(slot)]
    return here.count === sealed?.count && here.low === sealed.low && here.high === sealed.high
  })
  const holds = stepSlots('accept', move, complete, context, lastVersion)
  if (holds.length > 0) {
    // Catch up with the source shard's version counter and clock, so that no key's version decreases and no expired entry reappears.
    context.lastVersion = Math.max(context.lastVersion, lastVersion)
    context.clock = Math.max(context.clock, clock)
  }
  return { type: 'slots', holds, digests: [] }
}

/**
 * Starts or resumes serving the slots that a reconciliation assigned to this shard. A slot with leftover rows that this shard never served
 * must be purged first.
 */
function ownSlots({ move, slots, lastVersion }: MoveSection, context: ApplyContext): Result {
  const clean = slots.filter((slot) => {
    const { state, epoch } = context.slots.ownerOf(slot)
    return state !== 'gone' || epoch > 0 || context.slots.digest(slot).count === 0
  })
  const before = context.slots.totals.owned
  const holds = stepSlots('own', move, clean, context)
  // Another shard may have served these slots in the meantime, and issued versions above this shard's counter.
  if (context.slots.totals.owned > before) context.lastVersion = Math.max(context.lastVersion, lastVersion)
  return { type: 'slots', holds, digests: [] }
}

/**
 * Writes the rows of arriving slots exactly as the source shard has them. The rows keep their versions and deadlines, and consume no new
 * versions.
 */
export function stageRows({ move, entries, absent }: StageSection, context: ApplyContext): void {
  for (const { key, version, value, expiresAt, pinned, entryClass } of entries) {
    const hashedKey = toHashedKey(key, context)
    if (!isIn('arriving', move, hashedKey, context)) continue
    const before = getEntry(hashedKey, context)
    const after = makeEntry(key, encodeValue(value), version, expiresAt, pinned, entryClass)
    const isSame =
      before?.version === version &&
      before.deadline === expiresAt &&
      before.pinned === pinned &&
      before.low === after.low &&
      before.high === after.high
    if (!isSame) putEntry(hashedKey, before, after, context)
  }
  deleteRows(absent, 'arriving', move, context)
}

/**
 * Deletes the rows of slots that this shard no longer serves. Clients cannot observe these deletions, so they are not reported as removals
 * and consume no versions.
 */
export function purgeRows({ move, slots, keys }: PurgeSection, context: ApplyContext): Result {
  const touched = deleteRows(keys, 'gone', move, context)
  const empty = slots.filter((slot) => context.slots.digest(slot).count === 0)
  const broken = [...touched].filter((slot) => context.slots.digest(slot).count > 0)
  stepSlots('break', move, broken, context)
  return { type: 'slots', holds: stepSlots('purge', move, empty, context), digests: [] }
}

/** Returns the slots in which something was deleted. */
function deleteRows(
  keys: readonly Uint8Array[],
  state: 'arriving' | 'gone',
  move: number,
  context: ApplyContext,
): ReadonlySet<number> {
  const touched = new Set<number>()
  for (const key of keys) {
    const hashedKey = toHashedKey(key, context)
    if (!isIn(state, move, hashedKey, context)) continue
    const before = getEntry(hashedKey, context)
    if (before === null) continue
    putEntry(hashedKey, before, null, context)
    touched.add(hashedKey.slot)
  }
  return touched
}

function toHashedKey(key: Uint8Array, { known }: ApplyContext): HashedKey {
  return { key, hash: known.hash(key), slot: slotOf(key) }
}

function isIn(
  state: 'arriving' | 'gone',
  move: number,
  { slot }: HashedKey,
  { slots }: ApplyContext,
): boolean {
  const owner = slots.ownerOf(slot)
  return owner.state === state && owner.move === move
}

function stepSlots(
  step: SlotStep,
  move: number,
  slots: readonly number[],
  context: ApplyContext,
  sourceVersion = 0,
): readonly number[] {
  const { slots: table, deadlines } = context
  const { holds, opened, closed } = table.step(step, move, slots)
  if (closed.length > 0) deadlines.suspendSlots(closed)
  if (opened.length > 0) deadlines.resumeSlots(opened)
  if (step !== 'purge' && step !== 'break') context.slotChange = { step, move, opened, closed, sourceVersion }
  return holds
}
