// The shard's side of a reconciliation. Its leader reports which slots it holds, and is then assigned the slots that it owns
// (docs/internals/shards.md, "Slots after a recovery").
import {
  type ReconciliationRequest,
  limits,
  type MoveStep,
  type SlotAnswer,
  type ReportedSlots,
} from '@quorate/protocol'
import { awaitsReconciliation } from '@quorate/state-machine'
import type { NodeEvent } from '../../event.ts'
import { moveSection, type MovingShard, allSlots } from '../../shard/moving-shard.ts'
import { VERSIONS_PER_MS } from '../../shard/version-bumps.ts'
import { deleteRows, hasLeftoverRows } from './delete-rows.ts'
import { refused } from './source.ts'

type OwnRequest = Extract<ReconciliationRequest, { type: 'own' }>

/** Returns the id of the shard's recovery, or 0 if the shard was not recovered or has been reconciled since. */
export function recoveryIdOf({ state }: Pick<MovingShard, 'state'>): number {
  // Checking one slot is enough, because both a recovery and a reconciliation mark all slots.
  const owner = state.slotOwner(0)
  return awaitsReconciliation(owner) ? owner.lastMove : 0
}

export async function answerReconciliation(
  shard: MovingShard,
  request: ReconciliationRequest,
  event: (event: NodeEvent) => void,
): Promise<SlotAnswer> {
  if (!shard.leads) return refused('NOT_LEADER')
  if (request.type === 'own') return (await takeOwnership(shard, request, event)) ?? refused('OVERLOADED')
  const doubt = recoveryIdOf(shard)
  // The requester does not know the latest recovery, so its reconciliation may predate that recovery.
  if (doubt !== 0 && doubt !== request.recoveryId) return refused('NOT_HERE')
  const { move } = request
  if (!(await propose(shard, 'fence', move, allSlots))) return refused('NOT_LEADER')
  return { type: 'told', reported: localSlots(shard) }
}

/** Returns the slots that the shard serves, and the formerly served slots whose rows it still has, grouped by epoch. */
function localSlots({ state }: MovingShard): ReportedSlots[] {
  const reported = new Map<string, { isServed: boolean; epoch: number; slots: number[] }>()
  for (const slot of allSlots) {
    const { state: now, epoch } = state.slotOwner(slot)
    const isServed = now === 'owned'
    if (!isServed && (now !== 'gone' || epoch === 0)) continue
    const name = `${now} ${epoch}`
    const same = reported.get(name) ?? { isServed, epoch, slots: [] }
    same.slots.push(slot)
    reported.set(name, same)
  }
  return [...reported.values()]
}

/** Resolves with null if the request must be retried. */
async function takeOwnership(
  shard: MovingShard,
  { move, slots, isAll }: OwnRequest,
  event: (event: NodeEvent) => void,
): Promise<SlotAnswer | null> {
  const { group, state } = shard
  const isOwned = (slot: number): boolean => state.slotOwner(slot).state === 'owned'
  const coming = slots.filter((slot) => !isOwned(slot))
  // Purge slots that were still being copied to this shard, because their rows may be incomplete or outdated.
  const halfCopied = coming.filter(
    (slot) => hasLeftoverRows(shard, slot, move) && state.slotOwner(slot).epoch === 0,
  )
  if (!(await purged(shard, move, halfCopied))) return null
  const lost = coming.filter((slot) => state.slotOwner(slot).state === 'none')
  if (coming.length > 0) {
    if (!(await propose(shard, 'own', move, coming)) || !coming.every(isOwned)) return null
    event({ code: 'slots_recovered', group, slots: coming.length })
    if (lost.length > 0) event({ code: 'slots_lost', group, slots: lost.length, which: rangesOf(lost) })
  }
  const others = isAll ? allSlots.filter((slot) => hasLeftoverRows(shard, slot, move)) : []
  if (!(await purged(shard, move, others))) return null
  return { type: 'holds', slots, digests: [], lastVersion: 0, clock: 0 }
}

/** Deletes one batch of these slots' rows. Resolves with true if no rows remain. */
async function purged(shard: MovingShard, move: number, slots: readonly number[]): Promise<boolean> {
  if (slots.length === 0) return true
  return (await deleteRows(shard, move, slots))?.length === slots.length
}

async function propose(
  shard: MovingShard,
  step: Extract<MoveStep, 'fence' | 'own'>,
  move: number,
  slots: readonly number[],
): Promise<boolean> {
  const lastVersion =
    step === 'own' ? Math.min(limits.moveMax, Math.floor(shard.leaderTime()) * VERSIONS_PER_MS) : 0
  const answer = await shard.propose({ ...moveSection(shard, step, move, slots), lastVersion })
  return answer?.type === 'applied'
}

/** Formats sorted slots as ranges, such as `3-9, 12`. */
function rangesOf(slots: readonly number[]): string {
  const ranges: [number, number][] = []
  for (const slot of slots) {
    const last = ranges.at(-1)
    if (last !== undefined && slot === last[1] + 1) last[1] = slot
    else ranges.push([slot, slot])
  }
  return ranges.map(([first, last]) => (first === last ? `${first}` : `${first}-${last}`)).join(', ')
}
