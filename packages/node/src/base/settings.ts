// Constants that several components of a node use, and settings that tests reduce. Every other constant is defined in the file that uses
// it. The relations between these values are asserted when a node is created.
import { FRAGMENT_BYTES, LEVEL, LEVEL_MIN, FIRST_LEVEL, limits } from '@quorate/protocol'
import { DELAY_MS_MAX, TURN_BUDGET_US } from '@quorate/runtime'

export const MIB = 1_048_576

/** Settings that tests reduce: log sizes, and intervals of checkpoints and checks. */
export interface NodeSettings {
  /** Size at which the log begins a new file. */
  readonly segmentBytes: number
  /** Bytes of log retained for lagging followers. Only the excess is deleted. */
  readonly retainBytes: number
  /** A checkpoint is due after this many bytes of log. */
  readonly checkpointLogBytes: number
  /** The shortest time between two checkpoints. */
  readonly checkpointMsMin: number
  /** A checkpoint is also due this long after the last one. */
  readonly checkpointMsMax: number
  /** Bytes of rows that a snapshot's sender reads for one chunk. */
  readonly snapshotChunkBytes: number
  /**
   * The payload bytes in one `fragment` frame. The reply of a large program travels in fragments if it is longer. A log entry does so if it
   * exceeds a frame, or if this setting is reduced and the entry is longer.
   */
  readonly fragmentBytes: number
  /** Entries between two comparisons of state hashes. */
  readonly stateHashEvery: number
  /** The duration of one scrubber pass over the whole state store, in ms. */
  readonly scrubMs: number
  /** The interval in ms at which this node checks whether to rebalance its leaders. 0 disables balancing. */
  readonly balanceLeadersMs: number
  /** If true, a new cluster's leaders do not begin on its first node. The simulator sets it to test leaders on different nodes. */
  readonly randomFirstLeaders?: boolean
  /** A node unreachable for this long is replaced, and new nodes receive replicas. 0 disables both. */
  readonly replaceAfterMs: number
  /** Each shard's minimum quota of `maxBytes`. Below the default, large writes would not fit. */
  readonly shardBytesMin: number
  /** A removed shard is retired this long after losing its last slot. Until then, clients can settle in-flight writes. */
  readonly retireMs: number
  /** The size at which a page of a collection splits. */
  readonly pageBytes: number
  /** The size above which a page or a value takes several rows, which only a large program may write. At least 128. */
  readonly rowBytes: number
  /** A large program's log entry is applied in parts of at most this many effects, one part in each turn. */
  readonly entryPartEffects: number
  /** A large program's reply stays in its session up to this size. */
  readonly sessionReplyBytes: number
  /**
   * A stored reply is overdue if nobody has asked for it for this long. By default, a live caller finds even a silent leader's successor
   * sooner, and a waiting program outlasts ten crashes in a row within its 60 s.
   */
  readonly replyOverdueMs: number
  /** The budget for clients' work in one turn, in estimated microseconds. Apply has four times as much. */
  readonly turnBudgetUs: number
  /** If false, large programs run on the node's own thread, as they do in a runtime without `memory`. */
  readonly largeProgramThread: boolean
  /** The feature level of a cluster that this node forms, if all listed nodes support it. */
  readonly initialLevel: number
  /** The highest feature level that this node supports. Tests lower it to imitate an older release. */
  readonly supportedLevel: number
  /** The level that this node demands of its peers, and raises its cluster to. Tests lower it to keep an older cluster's level. */
  readonly levelMin: number
  /** The cluster finalizes an upgrade once every member has run the new release for this long. */
  readonly finalizeAfterMs: number
  /** If true, the only member of a cluster finalizes at its start. `quorate serve` turns this off, because its operator may want to go back. */
  readonly finalizesAlone: boolean
}

/** The values that a node uses unless `settings` overrides them. */
export const defaultSettings: NodeSettings = {
  segmentBytes: 64 * MIB,
  retainBytes: 128 * MIB,
  checkpointLogBytes: 64 * MIB,
  checkpointMsMin: 1_000,
  checkpointMsMax: 10_000,
  snapshotChunkBytes: 256 * 1024,
  fragmentBytes: FRAGMENT_BYTES,
  stateHashEvery: 1_024,
  /** A day. */
  scrubMs: 86_400_000,
  balanceLeadersMs: 500,
  replaceAfterMs: 0,
  shardBytesMin: limits.shardBytesMin,
  /** Twice the maximum operation timeout. */
  retireMs: 2 * limits.operationTimeoutMsMax,
  pageBytes: 2_048,
  rowBytes: limits.valueBytes,
  entryPartEffects: 1_024,
  sessionReplyBytes: 256 * 1024,
  replyOverdueMs: 5_000,
  turnBudgetUs: TURN_BUDGET_US,
  largeProgramThread: true,
  initialLevel: LEVEL,
  supportedLevel: LEVEL,
  levelMin: LEVEL_MIN,
  /** A day. */
  finalizeAfterMs: 86_400_000,
  finalizesAlone: true,
}

/** Constants that several files use and that tests do not override. */
export const fixed = {
  /** A snapshot transfer fails if the receiver does not respond for this long. */
  snapshotSilentMs: 10_000,
  /** Every peer connection is checked on every second tick, and probed while a response is outstanding. */
  probeTicks: 2,
  /**
   * How often incoming peer connections are checked. A peer that is silent on one of them for `callerSilentTicks` checks (5 s) is
   * considered dead.
   */
  callerTickMs: 1_000,
  callerSilentTicks: 5,
  /** The number of committed log entries to apply before yielding to other work. */
  applyEntriesPerTurn: 64,
  /** If a disk write or sync takes this long, leaders transfer leadership to healthy peers. */
  diskHandOverMs: 1_000,
  /** If a disk write or sync takes this long, leaders step down. */
  diskStepDownMs: 3_000,
  /**
   * If the oldest uncommitted entry stays the same for this long (three election timeouts), the leader transfers leadership to another
   * voter.
   */
  progressTransferMs: 1_800,
  /** The slowest assumed transfer rate between peers (4 MiB/s). Timeouts are extended by the time that a large frame or entry takes. */
  slowestPeerBytesPerMs: 4_194,
  /** The number of entries that one eviction removes. Applying it takes about 1 ms. */
  evictEntries: 256,
} as const

/** Fills in the defaults. Throws if the settings are inconsistent, which is always a programming error, never an operator's. */
export function completeSettings(partial: Partial<NodeSettings> | undefined): NodeSettings {
  const settings = { ...defaultSettings, ...partial }
  if (settings.checkpointMsMin > settings.checkpointMsMax)
    throw new RangeError('checkpointMsMin must not exceed checkpointMsMax')
  if (fixed.diskHandOverMs >= fixed.diskStepDownMs)
    throw new RangeError('diskHandOverMs must be less than diskStepDownMs')
  if (fixed.progressTransferMs !== 3 * limits.electionTimeoutMsMax)
    throw new RangeError('progressTransferMs must equal three election timeouts')
  if (settings.segmentBytes < 64 * 1024) throw new RangeError('segmentBytes must be at least 64 KiB')
  if (
    !Number.isInteger(settings.fragmentBytes) ||
    settings.fragmentBytes < 1 ||
    settings.fragmentBytes > FRAGMENT_BYTES
  )
    throw new RangeError(`fragmentBytes must be an integer between 1 and ${FRAGMENT_BYTES}`)
  if (!(settings.turnBudgetUs > 0)) throw new RangeError('turnBudgetUs must be positive')
  if (settings.stateHashEvery < 1) throw new RangeError('stateHashEvery must be at least 1')
  // A delay above `DELAY_MS_MAX` overflows the timer, which would then fire immediately.
  if (settings.scrubMs < 1 || settings.scrubMs > DELAY_MS_MAX)
    throw new RangeError(`scrubMs must be between 1 and ${DELAY_MS_MAX}`)
  if (settings.balanceLeadersMs < 0 || settings.balanceLeadersMs > DELAY_MS_MAX)
    throw new RangeError(`balanceLeadersMs must be between 0 and ${DELAY_MS_MAX}`)
  if (settings.replaceAfterMs < 0 || !Number.isFinite(settings.replaceAfterMs))
    throw new RangeError('replaceAfterMs must be a finite, non-negative number')
  for (const name of ['initialLevel', 'supportedLevel', 'levelMin'] as const)
    if (!Number.isInteger(settings[name]) || settings[name] < FIRST_LEVEL || settings[name] > LEVEL)
      throw new RangeError(`${name} must be an integer between ${FIRST_LEVEL} and ${LEVEL}`)
  return settings
}
