// Keeps epochs and ids unique after the meta group is recovered from one survivor (docs/operations/tasks.md, "When most copies are lost").
// The last meta log entries may be lost, but the numbers that they issued remain in the shards' logs, and reissuing a number could give a
// slot two owners.
//
// Other numbers also keep old messages and values out. After `fence(r)`, commands of earlier moves have no effect. A recovery's own
// fence has a random number above 2^52, and only a reconciliation that names this number lifts it. A meta leader that slept through the
// recovery cannot give slots away. In slots that a reconciliation assigns, versions start above 1,000 × the log clock in ms, higher than
// any that another shard can have issued.
import { fullReconciliation } from './change-reconciliation.ts'
import { lastGroupOf } from './change-slots.ts'
import type { SlotFields } from './slot-fields.ts'

/** How far each counter jumps at a recovery: further than the lost log entries can have advanced it. */
const RECOVERY_NUMBER_GAP = 4_294_967_296
const RECOVERY_INCARNATION_GAP = 1_048_576
const RECOVERY_GROUP_GAP = 1_000

/** Returns the unique number of the log entry at `index`, which is used as an epoch, or as the id of a membership change or slot move. */
export const epochOfIndex = (index: number, recoveries: number): number =>
  index + recoveries * RECOVERY_NUMBER_GAP

/** Returns how many times the meta group had been recovered when it issued this number. */
export const recoveriesBefore = (number: number): number => Math.floor(number / RECOVERY_NUMBER_GAP)

/**
 * Returns the state with which the recovered meta group continues. `index` is the log index of the recovery entry. `needsReconciliation` is
 * true if slots may have moved to unknown shards.
 */
export function stateAfterRecovery(
  fields: SlotFields,
  index: number,
  needsReconciliation: boolean,
): SlotFields {
  const { map, slots } = fields
  const recoveries = slots.recoveries + 1
  const epoch = epochOfIndex(index, recoveries)
  const reconciling = needsReconciliation ? { moves: [], reconciliation: fullReconciliation(map, epoch) } : {}
  return {
    map: { ...map, nextIncarnation: map.nextIncarnation + RECOVERY_INCARNATION_GAP },
    slots: {
      ...slots,
      epoch,
      lastGroup: lastGroupOf(fields) + RECOVERY_GROUP_GAP,
      recoveries,
      ...reconciling,
    },
  }
}
