/**
 * The formats that Quorate processes must agree on byte for byte: the types, encoders and decoders for everything that is sent between
 * clients and nodes or stored in a log. The package is pure: it uses no I/O, clock or randomness.
 *
 * A decoder takes untrusted bytes, and throws `BadFrameError` unless they are exactly one well-formed encoding. An encoder asserts that its
 * input fits the format. Some decoders return views of their input. packages/protocol/README.md lists them and specifies the wire format.
 */

// Ids, limits and errors, which all other modules use.
export { type ClusterId, type DirId, type GroupId, META_GROUP, type SessionId } from './identity.ts'
export { limits } from './limits.ts'
export { type ErrorCode, errorCodes, type Outcome, QuorateError } from './errors.ts'
export {
  type CodeWithReason,
  describeOverload,
  isOverloadReason,
  overloadError,
  type OverloadReason,
  overloadReasons,
} from './overload.ts'
export { BadFrameError } from './bad-frame-error.ts'

// Keys, the slots that they belong to, and values.
export { assertKey, borrowKey, encodeKey, exceedsKeyLimit, isLongKey, quotedKey } from './key.ts'
export { asKeyMap, KeyMap, KeySet } from './key-map.ts'
export { mapKeyOf, UNHASHED_LENGTH } from './map-key.ts'
export { crc16, slotAt, slotOf, slotOfPrefix } from './slot.ts'
export * from './companion-keys.ts'
export * from './read-outcome.ts'
export * from './tags.ts'
export { valueHeaderOf } from './value-header.ts'
export { compressValue, decompressValue, isCompressedValue } from './compressed-value.ts'
export { isPlaceholder, PLACEHOLDER_BYTES, PLACEHOLDER_MARK, withoutPlaceholderFlag } from './placeholder.ts'
export {
  decodeValue,
  encodeValue,
  READS_SLICES,
  TAG_BYTES,
  type Value,
  valueLength,
  writeValue,
} from './value.ts'
export { VACANT } from './vacant.ts'
export { Glob } from './glob.ts'

// Writes: commands, the sections that carry them on the wire and in the log, and their answers.
export * from './collection.ts'
export * from './large-value.ts'
export * from './command.ts'
export * from './write-options.ts'
export { commandExpansionMax } from './section/command-layout.ts'
export type { SectionHeader } from './section/section-kind.ts'
export { encodeSection, sectionBytes } from './section/encode-section.ts'
export {
  commandKeys,
  decodeSection,
  decodeSections,
  validateSection,
  validateSections,
} from './section/decode-section.ts'
export { declaredCommandCount, CommandCursor, isCommandSection } from './section/command-cursor.ts'
export {
  commandDraftBytes,
  type Draft,
  DraftChunk,
  keyDraftBytes,
  keyOfDraft,
  keysOfTransactionDraft,
} from './section/draft-chunk.ts'
export { stagedEntryBytes } from './section/slot-sections.ts'
export { answerBytesMax, decodeAnswer, encodeAnswer, positionZero } from './answer.ts'

// Reads of many keys: pages of a scan, and copies of a shard.
export type * from './scan.ts'
export { nextSlotIn } from './slot-bitmap.ts'
export type { CountPage, DatabaseCount, KeyPage, ScannedKey } from './key-scan.ts'
export { databaseOfKey, isDataKind, keyKindOf, mayBeLockOrPlaceholder, redisTypeOf } from './key-kind.ts'
export { scannedEntryBytes, startsWith } from './scan-codec.ts'
export type * from './copy.ts'
export { copiedEntryBytes } from './client/copy-codec.ts'

// Frames between a client and a node.
export type * from './client-frame.ts'
export type * from './near.ts'
export * from './raw-client.ts'
export type * from './watch.ts'
export { isAfter, slotOfFilter } from './watch.ts'
export { changeBytes, ChangeChunk, type TaggedChange } from './client/change-chunk.ts'
export {
  encodeWatchBatch,
  encodeWatchRecord,
  WATCH_RECORDS_BYTES_MAX,
  watchBatchFrame,
} from './client/watch-codec.ts'
export {
  clientRequestBytes,
  decodeClientFrame,
  encodeClientFrame,
  KNOWN_VERSION_BYTES,
  REQUESTS_HEADER_BYTES,
} from './client/client-frame-codec.ts'
export {
  type SequencedDraft,
  REQUEST_HEAD_BYTES_MAX,
  RequestsWriter,
  scanRequestBytes,
} from './client/requests-writer.ts'
export {
  clientReplyBytesMax,
  decodeServerFrame,
  encodeRepliesInParts,
  encodeServerFrame,
  REPLIES_HEADER_BYTES,
} from './client/server-frame-codec.ts'
export { GRANTS_MAX } from './client/grants-codec.ts'

// Payloads that are too large for one frame.
export { FRAGMENT_BYTES } from './fragment/fragment-codec.ts'
export { FragmentReceiver } from './fragment/fragment-receiver.ts'
export { FragmentSender } from './fragment/fragment-sender.ts'

// Frames between nodes, and the channels that carry them.
export type * from './peer-frame.ts'
export { clientFrameTypes, peerFrameTypes, serverFrameTypes } from './frame-types.ts'
export {
  decodePeerFrame,
  encodeMessagesInParts,
  encodePeerFrame,
  MESSAGES_HEADER_BYTES,
} from './peer/peer-frame-codec.ts'
export { groupMessageBytesMax } from './peer/group-message-codec.ts'
export { rowChecksum, snapshotRowBytesMax } from './peer/snapshot-row.ts'
export { channelOf, channels, isAllowedOnChannel } from './peer/channel.ts'
export type * from './slot-request.ts'
export { decodeConfiguration, encodeConfiguration } from './configuration.ts'

// Pub/sub: the messages between nodes, and the interface that a node offers to the Redis port.
export * from './pubsub/bus-message.ts'
export type * from './pubsub/message-client.ts'
export type * from './pubsub/port-link.ts'

// Fair queuing: the interface that a node offers to the Redis port.
export * from './client-work.ts'
export * from './command-flow.ts'
export { formatKeyspaceEvents, keyspaceEvents, parseKeyspaceEvents } from './pubsub/keyspace-events.ts'

// The shard map: which group has a slot, and which nodes host a group.
export type * from './shard-map.ts'
export { decodeShardMap, emptyShardMap, encodeShardMap, type SlotEncoding } from './map/shard-map-codec.ts'
export { isSuperseded, supersededName } from './map/superseded.ts'
export { validateShardMap } from './map/check-shard-map.ts'
export { defaultShards, quotaOf, validateMaxBytes } from './shard-count.ts'

// Operator requests, and the state that the meta group keeps for them: the cluster plan, tokens and slot moves.
export type * from './operator/operation.ts'
export * from './operator/cluster-plan.ts'
export { type AccessToken, type Right, rights, tokenHash } from './operator/access-token.ts'
export {
  defaultRedisSettings,
  type EvictionPolicy,
  evictionPolicies,
  evictionPolicyOf,
  isDefaultRedisSettings,
  parseRedisSettings,
  type RedisSettings,
} from './operator/redis-settings.ts'
export { noSlotPlan, type SlotOrder, type SlotPlan } from './operator/slot-plan.ts'
export {
  decodeSlotMoves,
  decodeSlots,
  encodeSlotMoves,
  encodeSlots,
  type SlotMove,
} from './operator/slot-move.ts'

// Health: whether groups are served, based on the nodes' status reports.
export {
  areServed,
  type HealthCheck,
  certificateChecks,
  healthCheck,
  isCertificateExpired,
  type GroupHealth,
  isServingLeader,
  assessGroups,
  laggingVoters,
  reportedState,
  type PlacedReplica,
  replicaCheck,
  type ReplicaReadiness,
  type ReplicaStatus,
  servingLeader,
  unservedGroups,
} from './health.ts'
export {
  hasCurrentMajority,
  hasSpaceFor,
  type ReplicaState,
  replicaState,
  spaceNeededFor,
} from './replica-state.ts'

// Versions, feature bits and levels, which let different releases interoperate.
export {
  negotiateProtocol,
  FEATURE_CLUSTER_PLAN,
  FEATURE_COPIES,
  FEATURE_LOCKS,
  FEATURE_NEAR_CACHES,
  FEATURE_NEAR_READ_COUNTS,
  FEATURE_READ_CORRECTIONS,
  FEATURE_WATCHES,
  NODE_FEATURES,
  FEATURE_TOKENS,
  FEATURE_TRANSACTIONS,
  FEATURE_PACKED_MAPS,
  FEATURE_OVERLOAD_REASONS,
  FEATURE_PINNED_IN_PAGES,
  FEATURE_PLACEHOLDER_ANSWERS,
  FEATURE_PROGRAMS,
  FEATURE_RELAXED_READS,
  FEATURE_KEY_SCANS,
  FEATURE_SCAN_PATTERNS,
  FEATURE_SCANS,
  FEATURE_SLOT_MOVES,
  isIncompatibleHello,
  PROTOCOL_UPLOAD_KEEPALIVES,
  PROTOCOL_VERSION,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
  FEATURE_LARGE_PROGRAMS,
  FEATURE_HEADER_READS,
  FEATURE_CLIENT_TRACKING,
  FEATURE_NODE_LINKS,
  FEATURE_READ_DEADLINES,
  FEATURE_LONG_KEYS,
} from './version.ts'
export {
  encodeLockValue,
  isDecodedLock,
  isLockTtl,
  type LockAnswer,
  type LockAcquisitionInfo,
  decodeLockValue,
  type LockOutcome,
  type LockRequest,
  type LockRequestBody,
} from './lock.ts'
export { decodeLimitValue, encodeLimitValue, LIMIT_BUCKETS_MAX, type LimitBucket } from './rate-limit.ts'
export {
  clusterLevelFromFeatures,
  directoryFormatOf,
  FIRST_LEVEL,
  LEVEL,
  LEVEL_MIN,
  LONG_KEYS_LEVEL,
  PEER_LONG_LOGS,
  PREFER_LEADERS_LEVEL,
  SPLICE_RANGES_LEVEL,
  VALUE_FILES_LEVEL,
  levelFromFeatures,
  levelsOfFormat,
  PEER_CERTIFICATE_EXPIRY,
  peerFeatures,
  PEER_SPACE_REPORTS,
  PEER_WORK_REPORTS,
} from './levels.ts'
export { levelOfKeys, levelOfPayload } from './section/payload-level.ts'

// Functions that copy decoded bytes, for callers that need to retain them.
export { releasedMemory } from './bytes/released-memory.ts'
export { type FrameParts, sendFrame } from './frame-parts.ts'
export {
  allocOwned,
  fillsItsBuffer,
  concatParts,
  lengthOfParts,
  ON_HEAP_BYTES_MAX,
  ownedCopy,
  retained,
  retainedPayload,
  SHARED_BYTES_MIN,
  unpooled,
} from './bytes/allocate.ts'
export {
  isPinnedDatabaseSlot,
  keyAfterDatabase,
  PINNED_DATABASE_FRACTION,
  pinnedDatabaseOf,
  pinnedDatabases,
  type PinnedDatabase,
} from './pinned-database.ts'
export {
  type LargeProgramLimits,
  largeProgramLimits,
  programLimits,
  programStatuses,
  type Effect,
  type AbortCheck,
  type EffectsSection,
  type LoggedEffect,
  type LoggedProgram,
  type SpliceRange,
  type Program,
  type ProgramAttempt,
  type ProgramEntry,
  type ProgramResult,
  type VersionRange,
  type ProgramSection,
  type ProgramStatus,
  type SharedProgram,
} from './program.ts'
export {
  type BundledProgram,
  bundleLimits,
  bundleReplyOverhead,
  type BundleResults,
  decodeBundle,
  decodeBundleReply,
  encodeBundle,
  encodeBundleReply,
} from './program-bundle.ts'
export { FIRST_PART_AT, isWellFramed, joinParts, partAt, PARTS_MARK } from './section/entry-parts.ts'
export {
  decodeStoredReplyRequest,
  encodeStoredReplyRequest,
  type StoredReplyRequest,
} from './stored-reply.ts'
export {
  decodeLargeValueReply,
  encodeLargeHeaderRead,
  encodeLargeRead,
  encodeLargeWrite,
  type LargeValueReply,
  largeWriteOutcomes,
} from './large-value-program.ts'
export { EFFECTS_HEADER_BYTES, loggedProgramBytes } from './section/effects-section.ts'
export { MAP_16_FIELDS_MAX, packableInstance, toPackable } from './bytes/msgpack-extension.ts'
export { describeInstance } from './bytes/msgpack-instance.ts'
export { createBoundedUnpacker, createValuePacker } from './bytes/msgpack-value.ts'
export { ByteReader } from './bytes/byte-reader.ts'
export { ByteWriter } from './bytes/byte-writer.ts'
