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
/** Nodes write value files from this level on. It adds nothing to logs or frames, and only its directory format matters. */
export const VALUE_FILES_LEVEL: number = 15
/**
 * A splice with several ranges needs this level. No write asks for it: until the upgrade is finalized, a leader logs one range. Both ways
 * without a level are worse. Clients of 0.4.0 cannot read a short string that has pages, and several splices of one key would each copy
 * the row, and show watchers half of a change.
 */
export const SPLICE_RANGES_LEVEL: number = 14
/** Nodes below this level store `preferLeaders` in the plan, but ignore it. The cluster itself need not have the level. */
export const PREFER_LEADERS_LEVEL: number = 14
/** Keys above `limits.shortKeyBytes` need this level. The first write of one raises the cluster to it. */
export const LONG_KEYS_LEVEL: number = 13
/** The level of release 0.5.0. Nodes refuse a peer below it, and raise their cluster to it without being asked. */
export const LEVEL_MIN: number = 12
/** The level of a plan that states none. It allows only the commands whose `CommandForm.level` is 0. */
export const FIRST_LEVEL = 1

/**
 * The data directory format that each level requires, from level 0. A level that adds anything to logs needs a new format, so that a
 * downgraded node refuses to open its directory instead of skipping log entries (docs/correctness.md, rule 46). No level has format 10,
 * which marks a long log.
 */
const formatsByLevel = [1, 1, 1, 2, 2, 3, 4, 4, 4, 4, 5, 6, 7, 8, 9, 11, 12] as const

export const directoryFormatOf = (level: number): (typeof formatsByLevel)[number] =>
  formatsByLevel[Math.min(level, LEVEL)] ?? 1

/** Returns the lowest and the highest level of a directory format. A directory with it proves the first, and may hold data of the second. */
export const levelsOfFormat = (format: (typeof formatsByLevel)[number]): readonly [number, number] => [
  formatsByLevel.indexOf(format),
  formatsByLevel.lastIndexOf(format),
]

/** The bits of `features` that earlier releases look for in a peer. Without them, they would refuse this node or send it no `readRound`. */
const RELEASED_BITS = 4 | 8 | 16 | 32 | 64 | 128 | 512 | 1_024 | 2_048 | (2 ** 19)
/** Set from release 0.8.0 on, for all its features. Later additions raise `PROTOCOL_VERSION` instead of taking a bit. */
const SINCE_0_8_BIT = 256
/** The node decodes log positions above the safe integers. Releases up to 0.7.0 refuse a frame with such a position. */
export const PEER_LONG_LOGS: number = SINCE_0_8_BIT
/** The node reads `space` frames. Releases up to 0.7.0 close a link that carries one. */
export const PEER_SPACE_REPORTS: number = SINCE_0_8_BIT
/** The node reads `hasExpiredCertificate` in the answer to a heartbeat. Releases up to 0.7.0 would close the link. */
export const PEER_CERTIFICATE_EXPIRY: number = SINCE_0_8_BIT
/** The node reads `work` in a `load` frame. Releases up to 0.7.0 would close the link. */
export const PEER_WORK_REPORTS: number = SINCE_0_8_BIT
/** A node advertises its level in the high bits of `features`, as a multiple of this unit. */
const LEVEL_UNIT = 2 ** 20
/** The bits 12 to 18 hold the level that the node knows its cluster to have. Releases up to 0.6.0 neither set nor read them. */
const CLUSTER_LEVEL_SHIFT = 12
const CLUSTER_LEVEL_MAX = 127

/** Returns the `features` value that a node advertises to its peers if it supports `level`, and its cluster has `clusterLevel`. */
export const peerFeatures = (level: number = LEVEL, clusterLevel: number = 0): number =>
  RELEASED_BITS +
  SINCE_0_8_BIT +
  (Math.min(clusterLevel, CLUSTER_LEVEL_MAX) << CLUSTER_LEVEL_SHIFT) +
  level * LEVEL_UNIT

/** Returns the level that a peer knows its cluster to have, or 0 if the peer does not say. */
export const clusterLevelFromFeatures = (features: number): number =>
  (features >>> CLUSTER_LEVEL_SHIFT) & CLUSTER_LEVEL_MAX

/** Returns the level that a peer supports, or 0 for the releases up to 0.2.0. */
export const levelFromFeatures = (features: number): number => Math.floor(features / LEVEL_UNIT)
