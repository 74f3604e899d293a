export { createNode } from './create-node.ts'
export type { NodeEvent } from './event.ts'
export type { SlotOwner } from '@quorate/state-machine'
export type { NamedAddress, NodeOptions, NodeTls, QuorateNode } from './node.ts'
export type { ObservedBatch, ObservedRun, ProgramObserver } from './observer.ts'
export type { NodeMeasures, ShardMeasures } from './measures.ts'
export type {
  ClientReport,
  DatabaseStatus,
  HotReport,
  NodeStatus,
  ReadinessCheck,
  ShardStatus,
  ShardTraffic,
  SlotMoveStatus,
} from './status.ts'
export { MembershipRefusedError, type MembershipRefusal } from './control/members/membership-request.ts'
export { defaultSettings, type NodeSettings } from './base/settings.ts'
export { BadRecordingError, decodeRecording, type Recording } from './flight/recording.ts'
export { type Replay, replayRecording } from './flight/replay.ts'
export type { LostGroup } from './control/recovery/lost-groups.ts'
export {
  RecoveryRefusedError,
  type RecoveryOptions,
  UnsafeRecovery,
} from './control/recovery/unsafe-recovery.ts'
export { type ExposureOptions, rejectExposedAddresses } from './lifecycle/exposed-addresses.ts'
export { peekDirectory } from './control/members/peek-directory.ts'
