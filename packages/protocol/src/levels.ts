// Feature levels, which control the features that the nodes of a cluster may use in logs and on the wire. Every addition to logs, the
// cluster plan or peer frames declares its required level in this file.
//
// The cluster's level is stored in the plan, and only increases. The first use of a feature raises it, but is refused while any reachable
// node is too old for the new level. After the level is raised, the cluster rejects nodes that are too old, because they would skip log
// entries that newer nodes apply.

export const levels = {
  /** The minimum level of any cluster plan. */
  plan: 1,
  /** Slots can move between shards. Adds the log sections `move`, `stage` and `purge`, and the `settles` flag of commands. */
  slotMoves: 2,
  /** Logs may contain `transact` commands. */
  transactions: 3,
  /** The plan can set the cluster's size limit. */
  changedLimits: 4,
  /**
   * These features only affect peer frames, so they do not raise the plan's level. A node uses them with peers that advertise this level.
   */
  machines: 4,
  silences: 4,
  stoppingNodes: 4,
  /** Logs may contain `mark` sections, and a new leader waits for the near cache grants of its predecessors to expire. */
  nearCaches: 5,
  /** Logs may contain `lock` sections. */
  locks: 6,
  /** Logs may contain `watched` sections, which make replicas keep their recent changes for watchers. */
  watches: 6,
  /** Nodes forward pub/sub messages to each other. This does not raise the plan's level. */
  messages: 6,
  /** Nodes accept `demand` frames. This does not raise the plan's level. */
  fairQueuing: 7,
  /** Nodes gossip the new address of a member that has moved. This does not raise the plan's level. */
  addressHints: 8,
  /** Pub/sub messages may exceed the size limit for values. This does not raise the plan's level. */
  largeMessages: 9,
  /** `limit` in logs. */
  rateLimits: 10,
  /** Logs may contain `effects` sections, and sessions may store the results of programs. */
  programs: 11,
  /** A source shard answers requests for the changes of a moving slot. This does not raise the plan's level. */
  slotChanges: 11,
  /** Logs may contain the entries of large programs, which peers send in fragments, and shards may hold large values and members. */
  largePrograms: 12,
  /** The Redis ports of the nodes send each other requests. This does not raise the plan's level. */
  portRequests: 12,
  /** Streams may have consumer groups, which an older leader could not read. */
  consumerGroups: 12,
  /** The plan can hold settings of the Redis port, which an older node would ignore, and logs may evict from pinned databases. */
  redisSettings: 12,
} as const

export type Level = (typeof levels)[keyof typeof levels]

/**
 * The data directory format that each plan level requires. A level that adds anything to logs needs a new format, so that a downgraded node
 * refuses to open its directory instead of skipping log entries.
 */
const formatsByLevel = {
  1: null,
  2: null,
  3: 2,
  4: 2,
  5: 3,
  6: 4,
  7: 4,
  8: 4,
  9: 4,
  10: 5,
  11: 6,
  12: 7,
} as const

/** Returns null if the level needs no particular format. */
export function directoryFormatOf(level: number): (typeof formatsByLevel)[Level] {
  return formatsByLevel[Math.min(level, LEVEL) as Level] ?? null
}

/** The highest level that this release supports. */
export const LEVEL: number = Math.max(...Object.values(levels))
/** The level of release 0.2.0. Nodes with a lower level are refused. */
export const LEVEL_MIN = 3

/**
 * The `features` bits that 0.2.0 nodes advertise and check for in their peers. Each bit denotes a feature that 0.1.0 lacked:
 * - 4: full disks
 * - 8: delayed heartbeat acks
 * - 16: the cluster plan
 * - 32: slot moves
 * - 64: lost nodes
 * - 128: node utilization in load reports
 * - 512: tokens
 * - 1,024: transactions
 * - 2,048: idle heartbeats
 */
const RELEASED_BITS = 4 | 8 | 16 | 32 | 64 | 128 | 512 | 1_024 | 2_048
/** Releases after 0.2.0 advertise their level in the high bits of `features`, as a multiple of this unit. */
const LEVEL_UNIT = 2 ** 20

/** The node answers `readRound` frames. This is no level, because a cluster that forms at a new level could not return to older nodes. */
export const PEER_READ_ROUNDS: number = 2 ** 19

/** Returns the `features` value that a node of this level advertises to its peers. */
export const peerFeatures = (level: number = LEVEL): number =>
  RELEASED_BITS + PEER_READ_ROUNDS + level * LEVEL_UNIT

/** Returns the level that a peer supports, or 0 if the peer is older than 0.2.0. */
export function levelFromFeatures(features: number): number {
  if ((features & RELEASED_BITS) !== RELEASED_BITS) return 0
  return Math.max(LEVEL_MIN, Math.floor(features / LEVEL_UNIT))
}
