// The frame type, which is the first byte of every frame. Clients and peers use different ranges, so that a client on a peer port is
// refused immediately.
//
// The comment on each type gives the layout of the remaining bytes, in the notation of packages/protocol/README.md. `npm run fix` copies
// these comments to that page.

export const clientFrameTypes = {
  /** MessagePack `[protocolMin >= 1, protocolMax, clusterId or nil, features]` */
  hello: 0x01,
  /** `mapEpoch nat` (of the client's map), `count u32`, requests, optionally `nearReads nat` (at least 1) */
  requests: 0x02,
  /** MessagePack `[requestId]` */
  status: 0x03,
  /**
   * MessagePack `[requestId, 'assign' or 'cancel' or 'remove', group, change, [node names]]`. For tests: `NOT_ALLOWED` without
   * `--allow-test-admin`.
   */
  admin: 0x04,
  /** MessagePack `[requestId, JSON text]`: an `Operation` of `src/operator/operation.ts`, at most 1 MiB */
  operate: 0x05,
  /** `count u16` (at most 1,000), each `sessionGroup u32, sessionVersion nat` and a seal of 16 bytes */
  claims: 0x06,
  /** MessagePack `[requestId, request, [fields]]`: see [Copies of shards](packages/protocol/README.md#copies-of-shards) */
  copy: 0x07,
  /** `renewal pos, reads nat`: see [Near caches](packages/protocol/README.md#near-caches) */
  renew: 0x08,
  /** `upTo pos`: the number of the last invalidation that the client has applied */
  invalidationAck: 0x09,
  /** `count u16` (at most 4,096), each `holder pos` */
  release: 0x0a,
  /**
   * `stream nat, group u32, credit pos, flags u8` (1 prefix, 2 renewals, 4 keysOnly), `key` (a prefix may be empty), origin:
   * see [Watches](packages/protocol/README.md#watches)
   */
  watch: 0x0b,
  /** `stream nat` */
  unwatch: 0x0c,
  /** `count u16` (at most 1,000), requests: see [Locks](packages/protocol/README.md#locks) */
  locks: 0x0e,
  /** MessagePack `[falseHits, falseMisses, unseenMisses]`: corrections of the hit rate since the last such frame; no reply */
  readCorrection: 0x0f,
  /** part of the body of a large program: see [Fragments](packages/protocol/README.md#fragments) */
  fragment: 0x10,
  /** MessagePack `[node name]`: the connection serves the Redis or operator port of that node; no reply */
  nodeLink: 0x11,
  /** MessagePack `[requestId, first]`, from version 3 on: the reply is `status`, with a `NodeHistory` of `src/operator/history.ts` */
  history: 0x12,
} as const

export const serverFrameTypes = {
  /** MessagePack `[protocol, clusterId, node name, boot, features, map (bin)]` */
  welcome: 0x21,
  /** MessagePack `[code, message]`; may also come later, for example when the token is revoked */
  unwelcome: 0x22,
  /** `mapEpoch nat, count u32`, replies. Fetch a map if the epoch is above yours. */
  replies: 0x23,
  /** MessagePack `[map (bin)]` */
  map: 0x24,
  /** MessagePack `[requestId, JSON text]` */
  status: 0x25,
  /** MessagePack `[requestId, change (0: refused), reason]` */
  admin: 0x26,
  /** MessagePack `[requestId, JSON text]`: an `OperationAnswer` */
  operated: 0x27,
  /**
   * `count u16`, each `from u32, to u32, hasLeader bool, [leader text], count u16`, a `u16` per slot: these slots moved to group `to`. Sent
   * before the refusals that it explains.
   */
  hints: 0x28,
  /** same layout as the client's `claims` */
  grants: 0x29,
  /** MessagePack `[requestId, answer, [fields]]` */
  copied: 0x2a,
  /** `stream nat`, a reach (`version, index, move`), `t nat, count u32`, records: see [Watches](packages/protocol/README.md#watches) */
  changes: 0x2b,
  /**
   * `stream nat, hasBegun bool`; if true, a reach (`version, index, move`), `hasSlots bool, [bitmap]`; if ended, `why text, hasLeader bool,
   * [leader text]`
   */
  stream: 0x2c,
  /** `count u16`, each `group u32` and a reach (`version, index, move`) */
  progress: 0x2d,
  /** `count u16` (at most 1,000), answers: see [Locks](packages/protocol/README.md#locks) */
  locks: 0x2e,
  /** part of the reply of a large program: see [Fragments](packages/protocol/README.md#fragments) */
  fragment: 0x2f,
} as const

export const peerFrameTypes = {
  /**
   * MessagePack `[protocolMin, protocolMax, features, clusterId or nil, dirId, boot, runId, earlierRuns, name, peerAddress, clientAddress,
   * to (dirId or nil), mapEpoch, recoveredLog, channel, link >= 1]`
   */
  hello: 0x41,
  /** MessagePack `[dirId, boot, clusterId or nil, protocol, mapEpoch]` */
  welcome: 0x42,
  /** MessagePack `[code, message]`: `WRONG_CLUSTER`, `WRONG_NODE`, `RESTORED`, `BANNED`, `REMOVED`, `PROTOCOL_VERSION` or `BAD_FRAME` */
  unwelcome: 0x43,
  /** `count u32`, [Raft messages](packages/protocol/README.md#raft-messages) */
  messages: 0x44,
  /**
   * `setNumber nat, sequence nat, answers nat, answersBoot nat, syncedLog log, confirmedAge ms, wallMs ms, flags u8` (1 led groups follow,
   * 2 allows a delayed ack, 4 confirms, 8 idle), `[count u32`, each `group u32, term nat, leader pos, receiver pos]`, `count u32`, each
   * `group u32, commitIndex nat, capped bool`
   */
  heartbeat: 0x45,
  /** `boot nat, setNumber nat, sequence nat, wallMs ms, eligibility u8, count u32`, a `group u32` per exception */
  heartbeatAnswer: 0x46,
  /** MessagePack `[map (bin)]` */
  map: 0x47,
  /** MessagePack `[name, dirId, peerAddress, clientAddress]` */
  join: 0x48,
  /**
   * MessagePack `[group, from, to, term, [id, index, term, configuration (bin), configurationIndex, machine (bin), rowCount], chunk, last,
   * [[kind, slot, key, value, checksum], ...]]`
   */
  snapshotChunk: 0x49,
  /** MessagePack `[group, from, to, snapshot id, nextChunk, 'more' or 'installed' or 'refused']` */
  snapshotAnswer: 0x4a,
  /** MessagePack `[group, from, index, hash (1 to 128 lower-case hex digits)]` */
  stateHash: 0x4b,
  /** `sent nat` */
  probe: 0x4c,
  /** `received nat, done nat` (at most `received`) */
  progress: 0x4d,
  /** MessagePack `[group, to, configurationIndex]`: the sender's committed configuration no longer has replica `to` */
  excluded: 0x4e,
  /** MessagePack `[command (bin, at most 69,632 bytes)]`, for the meta group's leader */
  metaReport: 0x4f,
  /** MessagePack `[groups led]` or `[groups led, busyPercent, freeCpuPercent, work?]` */
  load: 0x50,
  /** MessagePack `[epoch, JSON text (at most 1 MiB)]` */
  plan: 0x51,
  /** same layout as a client's `operate` */
  operate: 0x52,
  /** same layout as `operated` sent to a client */
  operated: 0x53,
  /** MessagePack `[[groups of quarantined replicas], [dirIds of silent members]]` */
  findings: 0x54,
  /** MessagePack `[epoch, moves (bin)]`: `count u16`, each `id pos, from u32, to u32, back bool, maxPauseMs u32, slots` */
  slotMoves: 0x55,
  /** MessagePack `[requestId, group, request, [fields]]`: see [Slot requests](packages/protocol/README.md#slot-requests) */
  slotRequest: 0x56,
  /** MessagePack `[requestId, answer, [fields]]` */
  slotAnswer: 0x57,
  /** MessagePack `[[dirId, silent ms, ...]]`, from the meta group's leader to its members */
  silences: 0x58,
  /** `stream pos, sequence pos, count u32`, [bus messages](packages/protocol/README.md#bus-messages) */
  bus: 0x59,
  /** `stream pos, sequence nat`: acknowledges that `bus` frames up to this sequence are processed */
  busAck: 0x5a,
  // 0x5b is reserved, because an earlier release used it.
  /** MessagePack `[dirId, peerAddress]`: a member's working address, when it differs from the map */
  addressHint: 0x5c,
  /** `round pos, setNumber nat` */
  readRound: 0x5d,
  /** `round pos, setNumber nat, confirms bool`, on the connection of the `readRound` */
  readRoundAnswer: 0x5e,
  /** part of a log entry: see [Fragments](packages/protocol/README.md#fragments) */
  fragment: 0x5f,
  /** MessagePack `[freeBytes, reserveBytes, [group, bytes, ...], [group, declining ms, ...]]` */
  space: 0x60,
} as const
