// Numbers that several parts of a node share, and settings that tests make small. Every other number stands in the file that uses it.
// Relations between these numbers are asserted when a node is created.
import { limits } from '@quorate/protocol'

const MIB = 1_048_576
const TIMER_MS_MAX = 2_147_483_647

/** Numbers that tests make small: sizes of the log, pace of checkpoints and checks. */
export interface NodeSettings {
  /** Size at which the log begins a new file. */
  readonly segmentBytes: number
  /** Bytes of the log that are kept for followers that lag. Only what exceeds them is deleted. */
  readonly retainBytes: number
  /** A checkpoint is due after this many bytes of log. */
  readonly checkpointLogBytes: number
  /** The shortest time between two checkpoints. */
  readonly checkpointMsMin: number
  /** A checkpoint is also due this long after the last one. */
  readonly checkpointMsMax: number
  /** Bytes of rows that a snapshot's sender reads for one chunk. */
  readonly snapshotChunkBytes: number
  /** Entries between two comparisons of state hashes. */
  readonly stateHashEvery: number
  /** How long one pass of the scrubber over everything in the state store takes, ms. */
  readonly scrubMs: number
  /** Ms between two checks whether another node should lead some of this node's shards; 0 = leaders stay where they are. */
  readonly balanceLeadersMs: number
  /** A node that is silent for this long is replaced, and new nodes take their share; 0 = replicas stay where they are. */
  readonly replaceAfterMs: number
  /** The minimum size limit of each shard. Below the default, large writes would not fit. */
  readonly shardBytesMin: number
  /** A retiring shard is kept this long after losing its last slot, so that clients can still resolve their open writes. */
  readonly retireMs: number
}

/** The values that a node uses unless `settings` overrides them. */
export const defaultSettings: NodeSettings = {
  segmentBytes: 64 * MIB,
  retainBytes: 128 * MIB,
  checkpointLogBytes: 64 * MIB,
  checkpointMsMin: 1_000,
  checkpointMsMax: 10_000,
  snapshotChunkBytes: 256 * 1024,
  stateHashEvery: 1_024,
  /** A day. */
  scrubMs: 86_400_000,
  balanceLeadersMs: 500,
  replaceAfterMs: 0,
  shardBytesMin: limits.shardBytesMin,
  /** Twice the longest deadline. */
  retireMs: 2 * limits.operationTimeoutMsMax,
}

/** Numbers that several files use, the same in tests. */
export const fixed = {
  /** A snapshot has failed if its receiver answers nothing for this long. */
  snapshotSilentMs: 10_000,
  /** Every connection to a peer is checked at each second tick, and probed while an answer is due. */
  probeTicks: 2,
  /** How often callers are checked. A caller that is silent on one of its connections for `callerSilentTicks` checks, 5 s, is gone. */
  callerTickMs: 1_000,
  callerSilentTicks: 5,
  /** Committed log entries that are applied before other work can run. */
  applyEntriesPerTurn: 64,
  /** A write or sync in flight for this long makes leaders hand over to healthy peers. */
  diskHandOverMs: 1_000,
  /** A write or sync in flight for this long makes leaders step down. */
  diskStepDownMs: 3_000,
  /** If the oldest uncommitted entry stays the same for this long, three election timeouts, another voter is asked to lead. */
  progressTransferMs: 1_800,
  /** Entries that one eviction removes: about a millisecond of apply. */
  evictEntries: 256,
} as const

/** Fills in the defaults. Throws if settings contradict each other, which is a mistake in a program, never an operator's. */
export function completeSettings(partial: Partial<NodeSettings> | undefined): NodeSettings {
  const settings = { ...defaultSettings, ...partial }
  if (settings.checkpointMsMin > settings.checkpointMsMax)
    throw new RangeError('checkpointMsMin must not exceed checkpointMsMax')
  if (fixed.diskHandOverMs >= fixed.diskStepDownMs)
    throw new RangeError('diskHandOverMs must be less than diskStepDownMs')
  if (fixed.progressTransferMs !== 3 * limits.electionTimeoutMsMax)
    throw new RangeError('progressTransferMs must equal three election timeouts')
  if (settings.segmentBytes < 64 * 1024) throw new RangeError('segmentBytes must be at least 64 KiB')
  if (settings.stateHashEvery < 1) throw new RangeError('stateHashEvery must be at least 1')
  // A timer with a longer delay than it can hold would fire at once.
  if (settings.scrubMs < 1 || settings.scrubMs > TIMER_MS_MAX)
    throw new RangeError(`scrubMs must be between 1 and ${TIMER_MS_MAX}`)
  if (settings.balanceLeadersMs < 0 || settings.balanceLeadersMs > TIMER_MS_MAX)
    throw new RangeError(`balanceLeadersMs must be between 0 and ${TIMER_MS_MAX}`)
  if (settings.replaceAfterMs < 0 || !Number.isFinite(settings.replaceAfterMs))
    throw new RangeError('replaceAfterMs must be a finite, non-negative number')
  return settings
}
