// The shard map as replicated state, and every plan about it. Pure: nothing here waits, reads a clock or draws a number.
export type { BanCommand } from './ban-command.ts'
export { copyHolders } from './arriving-nodes.ts'
export { CATCH_UP_ROUND_MS, CatchUp } from './catch-up.ts'
export { changePlan, type PlanResult, unfulfilledMoves } from './change-plan.ts'
export { sameMembers } from './members.ts'
export type { Refusal } from './refusal.ts'
export { basisOf, type BegunMove, clusterView } from './cluster-view.ts'
export {
  decodeMetaCommand,
  decodeMetaReport,
  encodeMetaCommand,
  type MembershipCommand,
  type MembershipReport,
  type MetaCommand,
  type MetaReport,
  nodeArray,
  nodeOf,
} from './meta-command.ts'
export { planForSuccessor } from './heritage.ts'
export { isOver } from './is-over.ts'
export { banNodes } from './ban-nodes.ts'
export { selectBootstrapNodes, sharedMachines } from './machines.ts'
export { FIRST_INCARNATION, MetaState } from './meta-state.ts'
export { copiesToAwait, type CopyViews, type MissingCopy, missingCopies } from './missing-copies.ts'
export { nextStep, type MembersStep } from './next-step.ts'
export { movesToBegin } from './moves-to-begin.ts'
export { placeReplicas, placeSlots } from './placement.ts'
export { planMetaMembers } from './plan-meta.ts'
export { planPlacement } from './plan-placement.ts'
export type { PlacementPlan, PlacementViews, PlannedMove } from './placement-plan.ts'
export {
  type LeaderView,
  type LedShard,
  type NodeLoad,
  planTransfer,
  type PlannedTransfer,
} from './plan-transfer.ts'
export { planCancel } from './plan-cancel.ts'
export { routesAsWell } from './routes.ts'
export {
  decodePlanRecord,
  encodePlanRecord,
  noPlan,
  type PlanRecord,
  planRecord,
  hasExplicitLevel,
} from './plan-record.ts'
export {
  type Reconciliation,
  type ReconciliationReport,
  type ReconcilingShard,
  ownersFound,
} from './slots/reconciliation.ts'
export { lastGroupOf } from './slots/change-slots.ts'
export {
  emptiedShards,
  slotMoveInTheWay,
  slotMovesToBegin,
  slotMoveToUndo,
  withoutDoneSlots,
} from './slots/next-slots.ts'
export type { SlotCommand, SlotReport } from './slots/slot-command.ts'
export { noSlotRecord, type SlotRecord } from './slots/slot-record.ts'
export { placeShard } from './slots/place-shard.ts'
export { slotsView } from './slots/slots-view.ts'
export { isSuperseded, planRemoval, supersededName } from './superseded.ts'
