// Numbers of the core: the defaults of those that hosts may choose, and the constants that they may not.
import { violated } from './invariant.ts'

export interface RaftLimits {
  /** The shortest election timeout. Default 300. */
  readonly electionTimeoutMsMin: number
  /** The longest election timeout. Default 600. */
  readonly electionTimeoutMsMax: number
  /** A leader without contact to a quorum for this long steps down. Default 600. */
  readonly checkQuorumMs: number
  /** Appends in flight to one peer. Default 4. */
  readonly inflightAppends: number
  /** Payload bytes in flight to one peer; the first append is admitted whatever its size. Default 1 MiB. */
  readonly inflightBytes: number
  /** Payload bytes of one append; the first entry is admitted whatever its size. Default 1 MiB. */
  readonly appendBytes: number
  /**
   * Payload bytes appended and not committed; the first entry is admitted whatever its size. Default 4 MiB: four times what is in flight to a
   * peer keeps its disk busy, and more would only wait longer behind what cannot be taken back.
   */
  readonly uncommittedBytes: number
}

export const defaultLimits: RaftLimits = {
  electionTimeoutMsMin: 300,
  electionTimeoutMsMax: 600,
  checkQuorumMs: 600,
  inflightAppends: 4,
  inflightBytes: 1_048_576,
  appendBytes: 1_048_576,
  uncommittedBytes: 4_194_304,
}

/** An append unanswered for two heartbeats is probably lost; asking again with an empty one costs little. */
export const PROBE_RETRY_MS = 100

/** The pause after a failed snapshot: sending one is expensive, and the reason of the failure probably lasts. */
export const SNAPSHOT_RETRY_MS = 1_000

/**
 * Assumed size of an entry that was on disk at the start, since `Recovered` does not tell it. Sixteen of them fill a default append. If
 * the payloads turn out larger, the host may send a prefix of the append.
 */
export const RECOVERED_ENTRY_BYTES = 65_536

/** Assumed size of a configuration entry made here: the host encodes it, and the core cannot know its size. */
export const CONFIGURATION_ENTRY_BYTES = 256

/** A lease lasts the shortest election timeout divided by this: clocks may run at rates up to four times apart. */
export const LEASE_DIVISOR = 4

/** A no-op has no payload. */
export const NOOP_ENTRY_BYTES = 0

/** Entries of one append: a bound for empty or tiny payloads, of which `appendBytes` would admit too many. */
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
