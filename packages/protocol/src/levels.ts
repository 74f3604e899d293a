// Feature levels, which control what the nodes of a cluster may put into logs and send to each other (docs/internals/shards.md, "Mixed versions").
//
// The cluster's level is stored in the plan. Nodes refuse a peer below that level, because the peer would skip log entries that they apply.

/** The highest level that this release supports. */
export const LEVEL: number = 16
/**
 * Sections of version 2 need this level: entries have a class, a `del` can depend on it, every command can pin its entry, and a
 * transaction can give a ttl or a pin to a value that it replaces. No write asks for it, so that the cluster can roll back until the
 * upgrade is finalized.
 */
export const ENTRY_CLASSES_LEVEL: number = 16
/** The effect `flush` needs this level. Until the upgrade is finalized, a database is flushed key by key. */
export const FLUSH_LEVEL: number = 16
/**
 * Nodes refuse a peer below this level, and raise their cluster to it without being asked. The previous release must support it, or the
 * raise would end the way back. Until the raise has committed, a cluster serves at its lower level.
 */
export const LEVEL_MIN: number = 15
/** Nodes write value files from this level on. It adds nothing to logs or frames, and only its directory format matters. */
export const VALUE_FILES_LEVEL: number = 15
/** A splice with several ranges needs this level. No write asks for it, because a leader can log one range instead. */
export const SPLICE_RANGES_LEVEL: number = 14
/** Keys above `limits.shortKeyBytes` need this level. */
export const LONG_KEYS_LEVEL: number = 13
/** Everything in a log needs this level, unless it needs a higher one. A node serves no client below it. */
export const BASE_LEVEL: number = 12
/** The level of a plan that states none. */
export const FIRST_LEVEL = 1

/**
 * The data directory format that each level requires, from level 0. A level that adds anything to logs needs a new format, so that a
 * downgraded node refuses to open its directory instead of skipping log entries (docs/correctness.md, rule 46). No level has format 10,
 * which earlier releases gave a directory with a long log.
 */
const formatsByLevel = [1, 1, 1, 2, 2, 3, 4, 4, 4, 4, 5, 6, 7, 8, 9, 11, 12] as const

export const directoryFormatOf = (level: number): (typeof formatsByLevel)[number] =>
  formatsByLevel[Math.min(level, LEVEL)] ?? 1

/** Returns the lowest and the highest level of a directory format. A directory with it proves the first, and may hold data of the second. */
export const levelsOfFormat = (format: (typeof formatsByLevel)[number]): readonly [number, number] => [
  formatsByLevel.indexOf(format),
  formatsByLevel.lastIndexOf(format),
]

/** The bits of `features` that the previous release tests in a peer. Additions raise `PROTOCOL_VERSION` instead of taking a bit. */
const RELEASED_BITS = 4 | 8 | 16 | 32 | 64 | 128 | 256 | 512 | 1_024 | 2_048 | (2 ** 19)
/** A node advertises its level in the high bits of `features`, as a multiple of this unit. */
const LEVEL_UNIT = 2 ** 20
/** The bits 12 to 18 hold the level that the node knows its cluster to have. */
const CLUSTER_LEVEL_SHIFT = 12
const CLUSTER_LEVEL_MAX = 127

/** Returns the `features` value that a node advertises to its peers if it supports `level`, and its cluster has `clusterLevel`. */
export const peerFeatures = (level: number = LEVEL, clusterLevel: number = 0): number =>
  RELEASED_BITS + (Math.min(clusterLevel, CLUSTER_LEVEL_MAX) << CLUSTER_LEVEL_SHIFT) + level * LEVEL_UNIT

/** Returns the level that a peer knows its cluster to have, or 0 if the peer does not say. */
export const clusterLevelFromFeatures = (features: number): number =>
  (features >>> CLUSTER_LEVEL_SHIFT) & CLUSTER_LEVEL_MAX

/** Returns the level that a peer supports, or 0 if the peer does not say. */
export const levelFromFeatures = (features: number): number => Math.floor(features / LEVEL_UNIT)
