// What the nodes of a cluster may use among each other, in logs and on the wire.
//
// The plan of a cluster has a level, which only grows. Whatever a release adds to logs, to the plan or to frames between nodes names here the
// level that it needs. Its first use raises the plan's level, and is refused while a node is heard that knows less. From then on nodes that
// know less are kept out: such a node would skip in its log what others apply.

export const levels = {
  /** Every plan. */
  plan: 1,
  /** Slots move between shards: `move`, `stage` and `purge` in logs, and commands that settle. */
  slotMoves: 2,
  /** `transact` in logs. */
  transactions: 3,
  /** The plan says how many bytes the cluster keeps. */
  changedLimits: 4,
  /** What nodes only say to each other needs no plan: a node says it to peers that told this level. */
  machines: 4,
  silences: 4,
  stoppingNodes: 4,
  /** `mark` in logs, and leaders that wait for the near caches of their predecessors. */
  nearCaches: 5,
  /** `lock` in logs. */
  locks: 6,
  /** `watched` in logs: replicas keep their recent changes for watchers. */
  watches: 6,
  /** Published messages travel between nodes, which needs no plan. */
  messages: 6,
  /** Nodes accept `demand`, which needs no plan. */
  fairQueuing: 7,
  /** Nodes tell each other where they reach a member that has moved, which needs no plan. */
  addressHints: 8,
  /** Published messages may be larger than a value, which needs no plan. */
  largeMessages: 9,
} as const

export type Level = (typeof levels)[keyof typeof levels]

/**
 * The format that a data directory needs once the plan has a level. A level that adds something to logs needs a new format, so that a
 * downgraded node refuses its directory instead of skipping log entries.
 */
const formatsByLevel = { 1: null, 2: null, 3: 2, 4: 2, 5: 3, 6: 4, 7: 4, 8: 4, 9: 4 } as const

/** Returns null if the level needs no particular format. */
export function directoryFormatOf(level: number): (typeof formatsByLevel)[Level] {
  return formatsByLevel[Math.min(level, LEVEL) as Level] ?? null
}

/** The highest level that this version knows. */
export const LEVEL: number = Math.max(...Object.values(levels))
/** What 02fa112 knows, the release before. Nodes that know less are refused. */
export const LEVEL_MIN = 3

/**
 * Bits of `features` that nodes of 02fa112 tell, and look for in what their peers tell: each stood for one thing that 507e88b did not know yet.
 * 4: full disks, 8: patient heartbeats, 16: the plan, 32: moves of slots, 64: lost nodes, 128: times, 512: tokens, 1,024: transactions, 2,048:
 * heartbeats at rest.
 */
const RELEASED_BITS = 4 | 8 | 16 | 32 | 64 | 128 | 512 | 1_024 | 2_048
/** Later versions tell their level above these bits. */
const LEVEL_UNIT = 2 ** 20

/** Returns the `features` that a node of this level tells its peers. */
export const peerFeatures = (level: number = LEVEL): number => RELEASED_BITS + level * LEVEL_UNIT

/** Returns the level that a peer knows; 0 for one that is older than 02fa112. */
export function levelFromFeatures(features: number): number {
  if ((features & RELEASED_BITS) !== RELEASED_BITS) return 0
  return Math.max(LEVEL_MIN, Math.floor(features / LEVEL_UNIT))
}
