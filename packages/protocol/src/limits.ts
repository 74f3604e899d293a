/** Limits and timings that two processes must agree on, or that several packages use (docs/internals/architecture.md, "Numbers"). */
export const limits = {
  /** 16 KiB: a key, without the prefix of its Redis database. */
  keyBytes: 16_384,
  /** A key with the longest such prefix, which has 10 bytes. Codecs accept this length. */
  storedKeyBytes: 16_394,
  /** 1 KiB: the longest key that needs no `LONG_KEYS_LEVEL`. It also limits the name of a lock, and the prefix of a token. */
  shortKeyBytes: 1_024,
  /** 1 MiB: the value of one entry. */
  valueBytes: 1_048_576,
  /** 16 MiB: a value or Redis string that is stored as a head with pages. */
  largeValueBytes: 16_777_216,
  /** 3 MiB per pub/sub message, which leaves space in its frame for smaller messages. */
  publishedBytes: 3_145_728,
  /** Commands per section. The client splits larger batches. */
  sectionCommands: 1000,
  /** 3 MiB per section, so that it fits in an append to a peer, including frame and entry headers. */
  sectionBytes: 3_145_728,
  /** 12 MiB: the minimum shard capacity in a size-limited cluster. With less, the largest section would not fit even after eviction. */
  shardBytesMin: 12_582_912,
  /** The size of a log entry. Its first command may exceed this. */
  entryBytes: 1_048_576,
  /** 4 MiB. */
  frameBytes: 4_194_304,
  /** At most 64 MiB of appends may be in flight to a node: sent, but not yet synced to its log. Further appends wait. */
  appendCreditBytes: 67_108_864,
  /** Out-of-order snapshot chunks that the receiver buffers while it waits for the next one. */
  snapshotChunksAhead: 16,
  heartbeatMs: 50,
  /** The longest interval between heartbeats of an idle node. */
  idleHeartbeatMs: 250,
  electionTimeoutMsMin: 300,
  electionTimeoutMsMax: 600,
  checkQuorumMs: 600,
  clockSkewMs: 500,
  /** How long a client may serve reads from its near cache, measured from sending the last read or renewal that the leader confirmed. */
  nearTrustMs: 150,
  /** How long a leader waits for an unresponsive near cache: four times `nearTrustMs`, as clock rates may differ by that factor. */
  nearWaitMs: 600,
  /** Near cache holders per `release` frame. */
  releasedHolders: 4096,
  /** Clock rates may differ by this factor, so a holder trusts its lock only for `ttl` divided by this number. */
  lockClockRatio: 4,
  lockTtlMsMin: 1_000,
  /** A day. */
  lockTtlMsMax: 86_400_000,
  /** The name of a lock's holder, in UTF-8. */
  lockHolderBytes: 255,
  /** Lock requests or answers per frame. */
  lockRequests: 1000,
  /** The interval at which a node reports shard progress to each connection with watches. */
  watchProgressMs: 1000,
  /** Watch streams per node. A prefix watch uses one stream per shard. */
  watchStreams: 262_144,
  /** The unacknowledged writes of a session. The client sends no more in that session, and a shard would answer `SESSION_WINDOW`. */
  sessionWindow: 1024,
  /** Ten minutes, measured on the log clock. */
  sessionIdleMs: 600_000,
  sessionsPerShard: 100_000,
  /** Ten years, so that the log clock plus a ttl is always a safe integer. */
  ttlMs: 315_576_000_000,
  /** The maximum number of entries per `sweep`. */
  sweepEntries: 1000,
  /** The maximum number of entries per `evict`. */
  evictEntries: 1000,
  /** The maximum number of rows per `stage` or `purge`: about 256 KiB of the smallest entries. */
  movedRows: 4096,
  /** Entries per scan page. Together with the page's byte limit, this keeps a page to a few ms of the leader's time. */
  scanEntries: 1000,
  /** The pattern of a key scan, which the leader compiles for each page. */
  scanPatternBytes: 255,
  storedAnswerBytes: 1024,
  /** While a shard stores 64 MiB of answers, it refuses writes as `stored_answers`. */
  storedAnswersBytesPerShard: 67_108_864,
  operationTimeoutMsDefault: 5_000,
  operationTimeoutMsMax: 60_000,
  /** 2^52: terms and log indexes are capped well below the largest safe integer, so that no counter can overflow. */
  termMax: 4_503_599_627_370_496,
  logIndexMax: 4_503_599_627_370_496,
  /**
   * Terms are grouped into eras of 2^32 terms, and a replica accepts only terms in its current era or the next. An era lasts 80 years at
   * one election every 600 ms.
   */
  termsPerEra: 4_294_967_296,
  /** 2^52 ms: the maximum log clock. */
  logTimeMsMax: 4_503_599_627_370_496,
  slots: 16_384,
  /** 2^52: the highest slot move id. Higher values mark a recovered shard whose slot ownership must be reconciled. */
  moveMax: 4_503_599_627_370_496,
  /** Replicas per list of a Raft configuration, and per group in the map. */
  configurationReplicas: 64,
  /** 3.5 MiB for a whole shard map, which must fit in a `welcome` frame. */
  mapBytes: 3_670_016,
  /** Nodes in the shard map. */
  mapNodes: 4096,
  /** Ids of removed nodes that the shard map retains. */
  mapRemoved: 1024,
  /** How many of its most recent run ids a node reports to peers. */
  earlierRuns: 256,
  /** A node's name, in UTF-8. */
  nameBytes: 255,
  /** `host:port`, in UTF-8. */
  addressBytes: 512,
  /** 1 MiB for an operator request, and for the plan that the meta group keeps. */
  operationBytes: 1_048_576,
  /** A human-readable message in a frame, in UTF-8. */
  messageBytes: 4096,
} as const
