/** Limits and times that two processes must agree on, or that several parts relate to (docs/internals/architecture.md, "Numbers"). */
export const limits = {
  keyBytes: 1024,
  /** 1 MiB. */
  valueBytes: 1_048_576,
  /** 3 MiB for a published message, so that it fits a frame beside smaller ones. Nodes below level 9 take only `valueBytes`. */
  publishedBytes: 3_145_728,
  /** Commands in one section: the client cuts a batch call to this. */
  sectionCommands: 1000,
  /** 3 MiB for one section, so that it still fits an append to a peer with frame and entry around it. */
  sectionBytes: 3_145_728,
  /**
   * 12 MiB: the least that a shard of a bounded cluster may hold. With less, the largest section would find no room, however much is
   * evicted.
   */
  shardBytesMin: 12_582_912,
  /** One log entry; a first command is admitted whatever its size. */
  entryBytes: 1_048_576,
  /** 4 MiB. */
  frameBytes: 4_194_304,
  /** 64 MiB: appends sent to a node and not yet synced in its log. */
  appendCreditBytes: 67_108_864,
  /** Chunks of one snapshot that its receiver buffers while it waits for the next in order. */
  snapshotChunksAhead: 16,
  heartbeatMs: 50,
  /** The longest time between two heartbeats of a node at rest. */
  idleHeartbeatMs: 250,
  electionTimeoutMsMin: 300,
  electionTimeoutMsMax: 600,
  checkQuorumMs: 600,
  clockSkewMs: 500,
  /** A client answers from its near cache for so long after it sent the read or the renewal that the leader last confirmed. */
  nearTrustMs: 150,
  /** A leader waits so long for a near cache that is silent: four times `nearTrustMs`, as the rates of two clocks may differ so much. */
  nearWaitMs: 600,
  /** Holders that one `release` frame names. */
  releasedHolders: 4096,
  /** The rates of two clocks may differ so much. The holder of a lock therefore trusts it for only this part of its `ttl`. */
  lockClockRatio: 4,
  lockTtlMsMin: 1_000,
  /** A day. */
  lockTtlMsMax: 86_400_000,
  /** The name of a lock's holder, in UTF-8. */
  lockHolderBytes: 255,
  /** Questions about locks, or their answers, in one frame. */
  lockRequests: 1000,
  /** A node tells each connection with watches so often how far its shards have come. */
  watchProgressMs: 1000,
  /** Streams of watches on one node. A watch of a prefix has one for each shard. */
  watchStreams: 262_144,
  sessionWindow: 1024,
  /** Ten minutes of log clock. */
  sessionIdleMs: 600_000,
  sessionsPerShard: 100_000,
  /** Ten years: the log clock plus a time to live stays a safe integer for ever. */
  ttlMs: 315_576_000_000,
  /** The most entries that one `sweep` removes. */
  sweepEntries: 1000,
  /** The most entries that one `evict` names. */
  evictEntries: 1000,
  /** The most rows that one `stage` or `purge` names: about 256 KiB of the smallest entries. */
  movedRows: 4096,
  /** The most entries in one page of a scan: with the bytes that a page may have, a few milliseconds of a leader's time. */
  scanEntries: 1000,
  storedAnswerBytes: 1024,
  /** 64 MiB. */
  storedAnswersBytesPerShard: 67_108_864,
  operationTimeoutMsDefault: 5_000,
  operationTimeoutMsMax: 60_000,
  /** 2^52: terms and log indexes end long before the last safe integer, so that no counter can leave it. */
  termMax: 4_503_599_627_370_496,
  logIndexMax: 4_503_599_627_370_496,
  /** 2^32: a replica believes terms of its own era and of the next; an era lasts 80 years with an election every 600 ms. */
  termsPerEra: 4_294_967_296,
  /** 2^52 ms of log clock. */
  logTimeMsMax: 4_503_599_627_370_496,
  slots: 16_384,
  /** 2^52: numbers of moves end there. Higher ones say that a shard was recovered, and has to ask whose its slots are. */
  moveMax: 4_503_599_627_370_496,
  /** Replicas in one list of a configuration, and of one group in the map. */
  configurationReplicas: 64,
  /** 3.5 MiB: a whole shard map, which has to fit a frame with a welcome around it. */
  mapBytes: 3_670_016,
  /** Nodes in the shard map. */
  mapNodes: 4096,
  /** Removed directories that the shard map remembers. */
  mapRemoved: 1024,
  /** The newest earlier lives of a directory that peers are told. */
  earlierRuns: 256,
  /** A node's name, in UTF-8. */
  nameBytes: 255,
  /** `host:port`, in UTF-8. */
  addressBytes: 512,
  /** 1 MiB: an operation of an operator, and the plan that the meta group keeps. */
  operationBytes: 1_048_576,
  /** A text for people in a frame, in UTF-8. */
  messageBytes: 4096,
} as const
