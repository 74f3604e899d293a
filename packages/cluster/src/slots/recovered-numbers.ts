// Numbers after a recovery from one survivor (docs/operations/tasks.md, "When most copies are lost"). What the lost members knew last may be
// gone, but numbers that they gave still stand in the logs of shards: one that was given twice would make two owners of a slot.
import { fullReconciliation } from './change-reconciliation.ts'
import { lastGroupOf } from './change-slots.ts'
import type { SlotFields } from './slot-fields.ts'

/** More than can have been given in the entries that were lost. */
const RECOVERY_NUMBER_GAP = 4_294_967_296
const RECOVERY_INCARNATION_GAP = 1_048_576
const RECOVERY_GROUP_GAP = 1_000

/** Returns the number that the log entry `index` gives to what it makes: an epoch, a change of members, a move. */
export const epochOfIndex = (index: number, recoveries: number): number =>
  index + recoveries * RECOVERY_NUMBER_GAP

/** Returns how often the meta group had been recovered when it gave this number. */
export const recoveriesBefore = (number: number): number => Math.floor(number / RECOVERY_NUMBER_GAP)

/**
 * Returns what the recovered group goes on with. `index`: of the entry that says that it was recovered. `needsReconciliation`: slots may have moved, and
 * it is not known where to.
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
