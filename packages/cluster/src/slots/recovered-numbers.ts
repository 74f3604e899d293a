// Numbers after a recovery from one survivor (docs/operations/tasks.md, "When most copies are lost"). What the lost members knew last may be
// gone, but numbers that they gave still stand in the logs of shards: one that was given twice would make two owners of a slot.
import { fullReconciliation } from './change-reconciliation.ts'
import { lastGroupOf } from './change-slots.ts'
import type { SlotFields } from './slot-fields.ts'

/** More than can have been given in the entries that were lost. */
const NUMBERS_LEFT_OUT = 4_294_967_296
const INCARNATIONS_LEFT_OUT = 1_048_576
const GROUPS_LEFT_OUT = 1_000

/** Returns the number that the log entry `index` gives to what it makes: an epoch, a change of members, a move. */
export const numberOf = (index: number, recoveries: number): number => index + recoveries * NUMBERS_LEFT_OUT

/** Returns how often the meta group had been recovered when it gave this number. */
export const recoveriesBefore = (number: number): number => Math.floor(number / NUMBERS_LEFT_OUT)

/**
 * Returns what the recovered group goes on with. `index`: of the entry that says that it was recovered. `needsReconciliation`: slots may have moved, and
 * it is not known where to.
 */
export function recovered(fields: SlotFields, index: number, needsReconciliation: boolean): SlotFields {
  const { map, slots } = fields
  const recoveries = slots.recoveries + 1
  const epoch = numberOf(index, recoveries)
  const reconciling = needsReconciliation ? { moves: [], reconciliation: fullReconciliation(map, epoch) } : {}
  return {
    map: { ...map, nextIncarnation: map.nextIncarnation + INCARNATIONS_LEFT_OUT },
    slots: {
      ...slots,
      epoch,
      lastGroup: lastGroupOf(fields) + GROUPS_LEFT_OUT,
      recoveries,
      ...reconciling,
    },
  }
}
