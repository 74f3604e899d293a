// Decides which of several hosts runs a periodic command (decision 41). The last start is recorded in a second key, because each election
// would prolong a lock that is kept for the whole period.
//
// A command that never started does not use up the period, unless its host crashed or lost the cluster while it waited. The record is an
// `evict: false` entry, and cannot use the reserve for locks. While such entries fill their tenth of its shard's quota, the command does
// not run: `quorate lock` reports `OVERLOADED` and exits 1.
import type { CallOptions } from '@quorate/inspection'
import { limits, QuorateError } from '@quorate/protocol'
import type { CliCache } from '../context.ts'
import { HintedError } from '../exit-code.ts'
import { setIfMissing } from '../connection/set-if-missing.ts'

/** The next run is due after this fraction of the period, because cron may start a job slightly earlier than it did the previous time. */
const DUE_FRACTION = 0.9
/** The start record's TTL in periods. It is more than one, so that the record survives a jump of the log clock. */
const KEPT_PERIODS = 2

export interface Period {
  /** The name of the lock. */
  readonly name: string
  readonly periodMs: number
  /** The current time on this host's wall clock. */
  readonly wallMs: number
}

/** The value of the key `NAME:once`. */
interface StartRecord {
  /** The start time, on the clock of the host that ran the command. */
  readonly startedAt: number
  /** The time to live that the key was given. */
  readonly keptMs: number
}

export interface PeriodClaim {
  /** Releases the claim if the command was never started. Does nothing if another host has overwritten the record since. */
  undo(): Promise<void>
}

/**
 * Records a start if a run is due, and resolves with null otherwise. The run must be due by both the cluster's clock and this host's clock.
 * Otherwise cron on a host whose clock is an hour slow would repeat the previous hour's run.
 */
export async function claimPeriod(
  cache: Pick<CliCache, 'getEntry' | 'set' | 'del'>,
  call: CallOptions,
  { name, periodMs, wallMs }: Period,
): Promise<PeriodClaim | null> {
  const key = `${name}:once`
  const last = await cache.getEntry(key, call)
  const readAt = performance.now()
  if (last !== undefined) {
    if (!isStart(last.value))
      throw new HintedError(
        `the key ${key} is needed for --once, but already holds an unrelated value`,
        'give the lock another name',
      )
    const { startedAt, keptMs } = last.value
    if (Math.min(wallMs - startedAt, keptMs - (last.ttl ?? 0)) < DUE_FRACTION * periodMs) return null
  }
  const start: StartRecord = { startedAt: wallMs, keptMs: Math.min(KEPT_PERIODS * periodMs, limits.ttlMs) }
  const options = { ...call, ttl: start.keptMs, evict: false }
  const written = await (
    last === undefined
      ? setIfMissing(cache, key, start, options)
      : cache.set(key, start, { ...options, ifVersion: last.version })
  ).catch((error: unknown) => Promise.reject(explained(error, key)))
  // The record expired after it was read and no other host has written a new one, so try again.
  if (!written.applied && written.version === 0) return claimPeriod(cache, call, { name, periodMs, wallMs })
  if (!written.applied) return null
  return {
    async undo() {
      const unchanged = { ...call, ifVersion: written.version }
      // Restore the previous record, because it still prevents a host with a slow clock from repeating that run.
      const ttl = Math.round((last?.ttl ?? 0) - (performance.now() - readAt))
      if (ttl > 0) await cache.set(key, last?.value, { ...unchanged, ttl, evict: false })
      else await cache.del(key, unchanged)
    },
  }
}

/**
 * Explains an OVERLOADED error. `--once` records each start in an entry with `evict: false`. The user does not know of that entry, so the
 * message names it.
 */
function explained(error: unknown, key: string): unknown {
  if (!(error instanceof QuorateError) || error.code !== 'OVERLOADED') return error
  const message = `the command was not run, because its start could not be recorded in ${key}, an entry with evict: false: ${error.message}`
  return new QuorateError(error.code, error.outcome, message, { cause: error, hint: error.hint })
}

function isStart(value: unknown): value is StartRecord {
  const { startedAt, keptMs } = (value ?? {}) as Partial<Record<keyof StartRecord, unknown>>
  return typeof startedAt === 'number' && typeof keptMs === 'number'
}
