export { decodeAnswer, encodeAnswer } from './answer.ts'
export { BadFrameError } from './bad-frame-error.ts'
export { ownBytes, ownCopy, passingCopy } from './bytes/own-bytes.ts'
export type * from './client-frame.ts'
export {
  clientRequestBytes,
  decodeClientFrame,
  encodeClientFrame,
  REQUESTS_HEADER_BYTES,
} from './client/client-frame-codec.ts'
export {
  type NamedDraft,
  REQUEST_HEAD_BYTES_MAX,
  RequestsWriter,
  SCAN_REQUEST_BYTES_MAX,
} from './client/requests-writer.ts'
export {
  clientReplyBytesMax,
  decodeServerFrame,
  encodeServerFrame,
  REPLIES_HEADER_BYTES,
} from './client/server-frame-codec.ts'
export { copiedEntryBytes } from './client/copy-codec.ts'
export type * from './command.ts'
export type * from './copy.ts'
export { decodeConfiguration, encodeConfiguration } from './configuration.ts'
export { type ErrorCode, errorCodes, type Outcome, QuorateError } from './errors.ts'
export type * from './operator/operation.ts'
export * from './operator/cluster-plan.ts'
export { type AccessToken, type Right, rights, tokenHash } from './operator/access-token.ts'
export { noSlotPlan, type SlotOrder, type SlotPlan } from './operator/slot-plan.ts'
export {
  decodeSlotMoves,
  decodeSlots,
  encodeSlotMoves,
  encodeSlots,
  type SlotMove,
} from './operator/slot-move.ts'
export {
  areServed,
  type HealthCheck,
  healthCheck,
  type GroupHealth,
  judgeGroups,
  replicaCheck,
  type ReplicaStanding,
  type ReplicaStatus,
  servingLeader,
  unservedGroups,
} from './health.ts'
export { type ClusterId, type DirId, type GroupId, META_GROUP } from './identity.ts'
export { peerFrameTypes } from './frame-types.ts'
export { assertKey, borrowKey, encodeKey } from './key.ts'
export { LEVEL, LEVEL_MIN, levelIn, levels, peerFeatures } from './levels.ts'
export { limits } from './limits.ts'
export { faultOfShardMap } from './map/check-shard-map.ts'
export { GRANTS_MAX } from './client/grants-codec.ts'
export { decodeShardMap, emptyShardMap, encodeShardMap, type SlotForm } from './map/shard-map-codec.ts'
export type * from './peer-frame.ts'
export { channelOf, channels, travelsOn } from './peer/channel.ts'
export { groupMessageBytesMax } from './peer/group-message-codec.ts'
export { decodePeerFrame, encodePeerFrame, MESSAGES_HEADER_BYTES } from './peer/peer-frame-codec.ts'
export { rowChecksum, snapshotRowBytesMax } from './peer/snapshot-codec.ts'
export { CommandCursor, commandCondition, startsCommands } from './section/command-cursor.ts'
export {
  commandKeys,
  decodeSection,
  decodeSections,
  hasTransaction,
  validateSection,
  validateSections,
} from './section/decode-section.ts'
export {
  commandDraftBytes,
  type Draft,
  DraftChunk,
  keyDraftBytes,
  keyOfDraft,
} from './section/draft-chunk.ts'
export { encodeSection, sectionBytes } from './section/encode-section.ts'
export { stagedEntryBytes } from './section/slot-sections.ts'
export type { SectionHeader } from './section/section-kind.ts'
export type * from './scan.ts'
export { scannedEntryBytes, startsWith } from './scan-codec.ts'
export { defaultShards, faultOfMaxBytes } from './shard-count.ts'
export type * from './shard-map.ts'
export type * from './slot-question.ts'
export { crc16, slotAt, slotOf, slotOfPrefix } from './slot.ts'
export { VACANT } from './vacant.ts'
export { decodeValue, encodeValue, type Value } from './value.ts'
export {
  agreeProtocol,
  FEATURE_CLUSTER_PLAN,
  FEATURE_COPIES,
  FEATURE_TOKENS,
  FEATURE_TRANSACTIONS,
  FEATURE_PACKED_MAPS,
  FEATURE_RELAXED_READS,
  FEATURE_SCANS,
  FEATURE_SLOT_MOVES,
  offersOnlyOtherVersions,
  PROTOCOL_VERSION,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
} from './version.ts'
