// The core's tuning parameters: defaults for the limits that hosts can configure, and fixed constants.
import { violated } from './invariant.ts'

export interface RaftLimits {
  /** The shortest election timeout. Default 300. */
  readonly electionTimeoutMsMin: number
  /** The longest election timeout. Default 600. */
  readonly electionTimeoutMsMax: number
  /** A leader that has had no contact with a quorum for this long steps down. Default 600. */
  readonly checkQuorumMs: number
  /** The maximum number of appends in flight to one peer. At the limit, the leader waits for an acknowledgement. Default 64. */
  readonly inflightAppends: number
  /** The maximum payload bytes in flight to one peer. The first append is allowed regardless of its size. Default 1 MiB. */
  readonly inflightBytes: number
  /** The maximum payload bytes per append. The first entry is allowed regardless of its size. Default 1 MiB. */
  readonly appendBytes: number
  /**
   * The maximum payload bytes that are appended but not yet committed. The first entry is allowed regardless of its size.
   *
   * Default 4 MiB, four times `inflightBytes`, which is enough to keep a peer's disk busy. A higher limit would only queue more entries in
   * the log, where they can no longer be cancelled. At the limit, the leader accepts no proposal.
   */
  readonly uncommittedBytes: number
}

export const defaultLimits: RaftLimits = {
  electionTimeoutMsMin: 300,
  electionTimeoutMsMax: 600,
  checkQuorumMs: 600,
  inflightAppends: 64,
  inflightBytes: 1_048_576,
  appendBytes: 1_048_576,
  uncommittedBytes: 4_194_304,
}

/** After elections that produced no leader, the election timeout grows to at most this multiple. */
export const ELECTION_BACKOFF_MAX = 8

/** Less than a heartbeat interval, so that the first candidate of a new group asks again at its host's next tick. */
export const FIRST_PRE_VOTE_RETRY_MS = 25

/** An append that is unanswered for two heartbeat intervals is probably lost, and retrying with an empty append is cheap. */
export const PROBE_RETRY_MS = 100

/** The delay before retrying a failed snapshot. Snapshots are expensive, and the cause of the failure is likely to persist. */
export const SNAPSHOT_RETRY_MS = 1_000

/**
 * The assumed size of an entry recovered from disk, since `Recovered` has no sizes. Sixteen such entries fill a default append. If the real
 * payloads are larger, the host may send a prefix of the append.
 */
export const RECOVERED_ENTRY_BYTES = 65_536

/**
 * The assumed size of a configuration entry that this replica creates. The host encodes the entry, so the core cannot know its real size.
 */
export const CONFIGURATION_ENTRY_BYTES = 256

/** A lease lasts for the minimum election timeout divided by this number, because clock rates may differ by up to a factor of four. */
export const LEASE_DIVISOR = 4

/** A no-op has no payload. */
export const NOOP_ENTRY_BYTES = 0

/** The maximum number of entries per append. With empty or tiny payloads, `appendBytes` alone would allow too many. */
export const APPEND_ENTRIES_MAX = 1_024

export function resolveLimits(given: Partial<RaftLimits> | undefined): RaftLimits {
  const limits = { ...defaultLimits, ...given }
  for (const [name, value] of Object.entries(limits)) {
    if (!(value > 0 && Number.isFinite(value)))
      violated('HOST', `limit ${name} must be a positive number, got ${value}`)
  }
  if (limits.electionTimeoutMsMax < limits.electionTimeoutMsMin) {
    violated(
      'HOST',
      `electionTimeoutMsMin (${limits.electionTimeoutMsMin}) exceeds electionTimeoutMsMax (${limits.electionTimeoutMsMax})`,
    )
  }
  return limits
}
