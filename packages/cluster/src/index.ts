// The shard map as replicated state, and the planners that change it. The package is pure: it never waits, reads a clock or uses
// randomness.
export type { BanCommand } from './ban-command.ts'
export { nodesWithCopy } from './joining-nodes.ts'
export { CATCH_UP_ROUND_MS, CatchUpTracker } from './catch-up.ts'
export { changePlan, type PlanResult, pendingMoves } from './change-plan.ts'
export { sameMembers } from './members.ts'
export type { Refusal } from './refusal.ts'
export { planFingerprint, clusterView } from './cluster-view.ts'
export type { ChangeReport } from './running-move.ts'
export {
  decodeMetaCommand,
  decodeMetaReport,
  encodeMetaCommand,
  type MembershipCommand,
  type MembershipReport,
  type MetaCommand,
  type MetaReport,
  encodeNodeFields,
  parseNodeFields,
} from './meta-command.ts'
export { planForSuccessor } from './inherit-settings.ts'
export { isReplicaRemoved } from './is-replica-removed.ts'
export { banNodes } from './ban-nodes.ts'
export { selectBootstrapNodes, sharedMachines } from './machines.ts'
export { FIRST_INCARNATION, MetaState } from './meta-state.ts'
export { copiesToAwait, type ReplicationView, type MissingCopy, missingCopies } from './missing-copies.ts'
export { nextMembershipStep, type MembershipStep } from './next-step.ts'
export { movesToStart } from './moves-to-start.ts'
export { placeReplicas, placeSlots } from './placement.ts'
export { planMetaMembers, stuckMetaMember } from './plan-meta.ts'
export { planPlacement } from './plan-placement.ts'
export { skippedNodes } from './skipped-nodes.ts'
export type { NodeSpace, PlacementPlan, PlacementViews, PlannedMove } from './placement-plan.ts'
export {
  type LeaderView,
  type LedShard,
  type NodeLoad,
  isBusyLeader,
  isCpuSaturated,
  planTransfer,
  type PlannedTransfer,
} from './plan-transfer.ts'
export {
  objectionToSuccessor,
  rankSuccessors,
  type SuccessorCandidate,
  type TransferCause,
} from './successor.ts'
export { planCancel } from './plan-cancel.ts'
export { isRoutingEquivalent } from './routes.ts'
export {
  decodePlanRecord,
  encodePlanRecord,
  levelOfPlan,
  noPlan,
  type PlanRecord,
  planRecord,
} from './plan-record.ts'
export {
  type Reconciliation,
  type ReconciliationReport,
  type ReconcilingShard,
  resolveSlotOwners,
} from './slots/reconciliation.ts'
export { lastGroupOf } from './slots/change-slots.ts'
export {
  emptiedShards,
  blockingSlotMove,
  slotMovesToStart,
  slotMoveToUndo,
  withoutDoneSlots,
} from './slots/next-slots.ts'
export type { SlotCommand, SlotReport } from './slots/slot-command.ts'
export { noSlotRecord, type SlotRecord } from './slots/slot-record.ts'
export { placeShard } from './slots/place-shard.ts'
export { plannedOwners } from './slots/change-slot-plan.ts'
export { forecastSlotMoves, type ShardExcess, type SlotForecastInput } from './slots/slot-forecast.ts'
export { type SlotMoveReport, slotsView } from './slots/slots-view.ts'
export { planRemoval } from './superseded.ts'
