// Feature levels, which control what the nodes of a cluster may put into logs and send to each other (docs/internals/shards.md, "Mixed versions").
//
// The cluster's level is stored in the plan. Nodes refuse a peer below that level, because the peer would skip log entries that they apply.

/** The highest level that this release supports. */
export const LEVEL: number = 17
/**
 * Nodes refuse a peer below this level, raise their cluster to it without being asked, and serve no client until it has risen. It is the
 * `LEVEL` of the previous release, so the raise leaves the way back open, and no code needs to ask for this level or a lower one.
 */
export const LEVEL_MIN: number = 16

/** The level of a peer that reads the bus messages about late and lost messages. They are never stored, so the cluster need not have it. */
export const BUS_LOSS_LEVEL: number = 17

/**
 * The level from which every leader serves the commands and options of Redis 7.4, and so hashes whose fields have deadlines. A follower does
 * not look for those, because any client can store such bytes.
 */
export const REDIS_7_4_LEVEL: number = 17
/** The level from which every leader serves the internal commands of the native client's collections. They add nothing to logs. */
export const NATIVE_COLLECTIONS_LEVEL: number = 17

// The next levels are those of stored data. A follower looks for them in what it is sent, and raises its directory's format first.

/** The level of the cache's policy `noeviction`, of its section, and of the checkpoint header that records it. */
export const NOEVICTION_LEVEL: number = 17
/** The level of sections of version 3, of commands with `visibleOnly`, and of the stored answer `undecided`. */
export const VISIBILITY_LEVEL: number = 17
/** The level of sections of version 2, of entries with a class, and of flushes. */
export const ENTRY_CLASSES_LEVEL: number = 16
/** The level of value files. It adds nothing to logs or frames, and only its directory format matters. */
export const VALUE_FILES_LEVEL: number = 15
/** The level of a splice with several ranges. */
export const SPLICE_RANGES_LEVEL: number = 14
/** The level of keys above `limits.shortKeyBytes`. */
export const LONG_KEYS_LEVEL: number = 13
/** The level of everything else in a log. */
export const BASE_LEVEL: number = 12
/** The level of a plan that states none. */
export const FIRST_LEVEL = 1

/**
 * The data directory format that each level requires, from level 0. A level that adds anything to logs needs a new format, so that a
 * downgraded node refuses to open its directory instead of skipping log entries (docs/correctness.md, rule 46). No level has format 10,
 * which earlier releases gave a directory with a long log.
 */
const formatsByLevel = [1, 1, 1, 2, 2, 3, 4, 4, 4, 4, 5, 6, 7, 8, 9, 11, 12, 13] as const

export const directoryFormatOf = (level: number): (typeof formatsByLevel)[number] =>
  formatsByLevel[Math.min(level, LEVEL)] ?? 1

/** Returns the lowest and the highest level of a directory format. A directory with it proves the first, and may hold data of the second. */
export const levelsOfFormat = (format: (typeof formatsByLevel)[number]): readonly [number, number] => [
  formatsByLevel.indexOf(format),
  formatsByLevel.lastIndexOf(format),
]

/** A node advertises its level in the high bits of `features`, as a multiple of this unit. */
const LEVEL_UNIT = 2 ** 20
/** The bits 12 to 18 hold the level that the node knows its cluster to have. */
const CLUSTER_LEVEL_SHIFT = 12
const CLUSTER_LEVEL_MAX = 127

/** Returns the `features` value that a node advertises to its peers if it supports `level`, and its cluster has `clusterLevel`. */
export const peerFeatures = (level: number = LEVEL, clusterLevel: number = 0): number =>
  (Math.min(clusterLevel, CLUSTER_LEVEL_MAX) << CLUSTER_LEVEL_SHIFT) + level * LEVEL_UNIT

/** Returns the level that a peer knows its cluster to have, or 0 if the peer does not say. */
export const clusterLevelFromFeatures = (features: number): number =>
  (features >>> CLUSTER_LEVEL_SHIFT) & CLUSTER_LEVEL_MAX

/** Returns the level that a peer supports, or 0 if the peer does not say. */
export const levelFromFeatures = (features: number): number => Math.floor(features / LEVEL_UNIT)
