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
export { type ErrorCode, errorCodes, type Outcome, QuorateError } from './errors/errors.ts'
export {
  type CodeWithReason,
  describeOverload,
  isOverloadReason,
  overloadError,
  type OverloadReason,
  overloadReasons,
} from './errors/overload.ts'
export { BadFrameError } from './bytes/bad-frame-error.ts'

// Keys, the slots that they belong to, and values.
export {
  assertKey,
  borrowKey,
  encodeKey,
  exceedsKeyLimit,
  isLongKey,
  quotedKey,
  quotedPrefix,
  QUOTES_WHOLE_KEYS,
} from './keys/key.ts'
export { asKeyMap, KeyMap, KeySet } from './keys/key-map.ts'
export { mapKeyOf, UNHASHED_LENGTH } from './keys/map-key.ts'
export { crc16, slotAt, slotOf, slotOfPrefix } from './keys/slot.ts'
export * from './keys/companion-keys.ts'
export * from './values/read-outcome.ts'
export * from './values/stale-window.ts'
export * from './values/tag-origin.ts'
export * from './values/tags.ts'
export { valueHeaderOf } from './values/header.ts'
export { compressValue, decompressValue, isCompressedValue } from './values/compressed.ts'
export { isFillLease, isPlaceholder, PLACEHOLDER_BYTES, PLACEHOLDER_MARK } from './values/placeholder.ts'
export {
  withoutDeletedHeader,
  withoutPlaceholderFlag,
  answerBytesMax,
  decodeAnswer,
  encodeAnswer,
  positionZero,
} from './client/answer-codec.ts'
export {
  decodeValue,
  encodeValue,
  READS_SLICES,
  TAG_BYTES,
  type Value,
  valueLength,
  writeValue,
} from './values/value.ts'
export { clearVisibleOnly } from './section/clear-visible-only.ts'
export { AS_STORED, type AsStoredOption, isAsStored } from './values/as-stored.ts'
export { VACANT } from './values/vacant.ts'
export { Glob } from './keys/glob.ts'

// Writes: commands, the sections that carry them on the wire and in the log, and their answers.
export * from './values/collection.ts'
export * from './values/field-deadlines.ts'
export * from './values/large-value.ts'
export * from './command/command.ts'
export * from './command/slot-move.ts'
export * from './command/write-traits.ts'
export * from './command/write-options.ts'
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
  type DraftLocation,
  DraftChunk,
  keyDraftBytes,
  keyOfDraft,
  keysOfTransactionDraft,
} from './section/draft-chunk.ts'
export { stagedEntryBytes } from './section/slot-sections.ts'

// Reads of many keys: pages of a scan, and copies of a shard.
export * from './scan/read-ahead.ts'
export type * from './scan/scan.ts'
export { nextSlotIn } from './keys/slot-bitmap.ts'
export type { CountPage, DatabaseCount, KeyPage, ScannedKey } from './scan/key-scan.ts'
export {
  isDataKind,
  isFlushedWith,
  keyKindOf,
  mayBeLockOrPlaceholder,
  mayEvictBy,
  redisTypeOf,
} from './scan/key-kind.ts'
export {
  ALL_STORES,
  type AllStoresOption,
  DATABASE_PREFIXES,
  databaseOfKey,
  FILL_LEASE_PREFIX,
  IN_ALL_STORES,
  isUnderPrefixes,
  namesWholeCache,
  splitKey,
  storeOfKey,
  withoutDatabase,
} from './keys/database-of-key.ts'
export { scannedEntryBytes } from './scan/scan-codec.ts'
export { type KeyReservation, reserveKey, type ReservedFor, setKeyReserver } from './client/reserve-key.ts'
export { keepRemoval, type RemovalTarget, setRemovalKeeper } from './client/keep-removal.ts'
export { startsWith } from './bytes/starts-with.ts'
export type * from './client/copy.ts'
export { copiedEntryBytes } from './client/copy-codec.ts'

// Frames between a client and a node.
export type * from './client/client-frame.ts'
export type * from './client/near.ts'
export * from './client/raw-client.ts'
export { flushAtOnce } from './client/flush-database.ts'
export { deleteKeys, deletePrefix, type KeyDeletion } from './client/delete-prefix.ts'
export { requireAllKeys, resultsByKey, withResults } from './client/key-results.ts'
export type * from './client/watch.ts'
export { isAfter, slotOfFilter } from './client/watch.ts'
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
export type * from './peer/peer-frame.ts'
export { clientFrameTypes, peerFrameTypes, serverFrameTypes } from './frame/types.ts'
export {
  decodePeerFrame,
  encodeMessagesInParts,
  encodePeerFrame,
  MESSAGES_HEADER_BYTES,
} from './peer/peer-frame-codec.ts'
export { groupMessageBytesMax } from './peer/group-message-codec.ts'
export { rowChecksum, snapshotRowBytesMax } from './peer/snapshot-row.ts'
export { channelOf, channels, isAllowedOnChannel } from './peer/channel.ts'
export type * from './peer/slot-request.ts'
export { decodeConfiguration, encodeConfiguration } from './peer/configuration.ts'

// Pub/sub: the messages between nodes, and the interface that a node offers to the Redis port.
export * from './pubsub/bus-message.ts'
export type * from './pubsub/message-client.ts'
export type * from './pubsub/port-link.ts'

// Fair queuing: the interface that a node offers to the Redis port.
export * from './fairness/client-work.ts'
export * from './fairness/command-flow.ts'
export {
  formatKeyspaceEvents,
  type KeyspaceEventClass,
  keyspaceEvents,
  parseKeyspaceEvents,
} from './pubsub/keyspace-events.ts'

// The shard map: which group has a slot, and which nodes host a group.
export type * from './map/shard-map.ts'
export { decodeShardMap, emptyShardMap, encodeShardMap, type SlotEncoding } from './map/shard-map-codec.ts'
export { isSuperseded, supersededName } from './map/superseded.ts'
export { validateShardMap } from './map/check-shard-map.ts'
export { defaultShards, PINNED_FRACTION, quotaOf, validateMaxBytes } from './map/shard-count.ts'

// Operator requests, and the state that the meta group keeps for them: the cluster plan, tokens and slot moves.
export type * from './operator/operation.ts'
export * from './operator/cluster-plan.ts'
export * from './operator/history.ts'
export {
  type AccessToken,
  hasTokenForm,
  type Right,
  rights,
  TOKEN_BYTES,
  tokenHash,
} from './operator/access-token.ts'
export {
  defaultRedisSettings,
  cachePolicies,
  type EvictionPolicy,
  evictionPolicies,
  evictionPolicyOf,
  isDefaultRedisSettings,
  parseRedisSettings,
  type RedisSettings,
  STANDALONE_COMMAND,
  STANDALONE_OFF_REFUSAL,
  STANDALONE_STEPS,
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
} from './health/health.ts'
export {
  hasCurrentMajority,
  hasSpaceFor,
  type ReplicaState,
  replicaState,
  spaceNeededFor,
} from './health/replica-state.ts'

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
  PROTOCOL_ENTRY_CLASSES,
  PROTOCOL_VISIBILITY,
  PROTOCOL_VERSION,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
  FEATURE_LARGE_PROGRAMS,
  FEATURE_HEADER_READS,
  FEATURE_CLIENT_TRACKING,
  FEATURE_NODE_LINKS,
  FEATURE_READ_DEADLINES,
  FEATURE_LONG_KEYS,
} from './frame/version.ts'
export {
  encodeLockValue,
  hasLockForm,
  isDecodedLock,
  isLockTtl,
  lockValueBytes,
  type LockAcquisitionInfo,
  decodeLockValue,
} from './values/lock-value.ts'
export { type LockAnswer, type LockOutcome, type LockRequest, type LockRequestBody } from './command/lock.ts'
export {
  decodeLimitValue,
  encodeLimitValue,
  isLimitValue,
  LIMIT_BUCKETS_MAX,
  type LimitBucket,
} from './values/rate-limit.ts'
export {
  BASE_LEVEL,
  BUS_LOSS_LEVEL,
  NATIVE_COLLECTIONS_LEVEL,
  REDIS_7_4_LEVEL,
  clusterLevelFromFeatures,
  directoryFormatOf,
  ENTRY_CLASSES_LEVEL,
  FIRST_LEVEL,
  LEVEL,
  LEVEL_MIN,
  VISIBILITY_LEVEL,
  LONG_KEYS_LEVEL,
  NOEVICTION_LEVEL,
  SPLICE_RANGES_LEVEL,
  VALUE_FILES_LEVEL,
  levelFromFeatures,
  levelsOfFormat,
  peerFeatures,
} from './levels.ts'
export { levelOfKeys, levelOfPayload } from './section/payload-level.ts'

// Functions that copy decoded bytes, for callers that need to retain them.
export { releasedMemory } from './bytes/released-memory.ts'
export { type FrameParts, sendFrame } from './frame/parts.ts'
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
} from './keys/pinned-database.ts'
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
} from './command/program.ts'
export {
  type BundledProgram,
  bundleLimits,
  bundleReplyOverhead,
  type BundleResults,
  decodeBundle,
  decodeBundleReply,
  encodeBundle,
  encodeBundleReply,
} from './program-bodies/bundle.ts'
export * from './program-bodies/body.ts'
export * from './program-bodies/command-settings.ts'
export * from './program-bodies/reply.ts'
export * from './program-bodies/reply-cursor.ts'
export * from './program-bodies/reply-tags.ts'
export * from './program-bodies/transaction-commands.ts'
export * from './command/change-rules.ts'
export * from './values/element-formats.ts'
export {
  decodeLimitError,
  decodeProgramReply,
  encodeLimitError,
  encodeProgramReply,
  type ProgramReply,
  type PublishedMessage,
} from './program-bodies/program-reply.ts'
export { bufferOf, bufferView } from './bytes/buffer-view.ts'
export { FIRST_PART_AT, isWellFramed, joinParts, partAt, PARTS_MARK } from './section/entry-parts.ts'
export {
  decodeStoredReplyRequest,
  encodeStoredReplyRequest,
  type StoredReplyRequest,
} from './program-bodies/stored-reply.ts'
export {
  decodeLargeValueReply,
  encodeLargeHeaderRead,
  encodeLargeRead,
  encodeLargeWrite,
  type LargeValueReply,
  largeWriteOutcomes,
  type ValueReply,
  valueReplyOf,
} from './program-bodies/large-value-program.ts'
export { EFFECTS_HEADER_BYTES, loggedProgramBytes } from './section/effects-section.ts'
export { markBuffers, wrappedBinaryOf } from './bytes/msgpack-buffers.ts'
export {
  MAP_16_FIELDS_MAX,
  packableInstance,
  packableUint8Array,
  toPackable,
} from './bytes/msgpack-extension.ts'
export { describeInstance } from './bytes/msgpack-instance.ts'
export { createBoundedUnpacker, createValuePacker } from './bytes/msgpack-value.ts'
export { compareBytes, offHeap } from './bytes/off-heap.ts'
export { ByteReader } from './bytes/byte-reader.ts'
export { ByteWriter } from './bytes/byte-writer.ts'
export {
  AS_KEPT,
  AS_PLAIN,
  classOrKept,
  KEPT_BYTES_MAX,
  keptIfSmall,
  onlyClassOf,
  AS_LOADED,
  classAfterEdit,
  classIn,
  classOption,
  ENTRY_CLASS,
  ENTRY_FLAGS_MAX,
  type EntryClass,
  type EntryClassOption,
  entryFlagsOf,
  type EntryRetention,
  isPinnedIn,
  PLAIN_FLAGS_MAX,
  readEntryFlags,
} from './values/entry-class.ts'
export { SECTION_VERSION } from './section/section-kind.ts'
export { sectionVersionOf } from './section/section-version.ts'
