// Decides which of several hosts runs a periodic command (decision 41).
import { limits, QuorateError } from '@quorate/protocol'
import type { Cache, CallOptions } from '../context.ts'
import { HintedError } from '../exit-code.ts'

/** A run is due after this part of the period: cron starts a little earlier in one hour than in the hour before. */
const DUE_FRACTION = 0.9
/** The record of a start lives for so many periods, so that it is still there if the log clock jumps. */
const KEPT_PERIODS = 2

export interface Period {
  /** The name of the lock. */
  readonly name: string
  readonly periodMs: number
  /** This host's time. */
  readonly wallMs: number
}

/** The value of the key `NAME:once`. */
interface StartRecord {
  /** The time of the host that started the command. */
  readonly startedAt: number
  /** The time to live that the key was given. */
  readonly keptMs: number
}

export interface PeriodClaim {
  /** Gives the period back, for a command that was never started. Leaves a record alone that another host has written since. */
  undo(): Promise<void>
}

/**
 * Records a start if a run is due, and resolves with null otherwise. A run must be due by the cluster's clock, and by this host's clock as
 * well: cron on a host whose clock is an hour late asks for the run of an hour ago.
 */
export async function claimPeriod(
  cache: Pick<Cache, 'getEntry' | 'set' | 'del'>,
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
  const condition = last === undefined ? { ifAbsent: true } : { ifVersion: last.version }
  const written = await cache
    .set(key, start, { ...call, ...condition, ttl: start.keptMs, evict: false })
    .catch((error: unknown) => Promise.reject(explained(error, key)))
  // The record has expired since it was read, and no other host has written one.
  if (!written.applied && written.version === 0) return claimPeriod(cache, call, { name, periodMs, wallMs })
  if (!written.applied) return null
  return {
    async undo() {
      const unchanged = { ...call, ifVersion: written.version }
      // The earlier record comes back, because it still keeps a host with a late clock from repeating that run.
      const ttl = Math.round((last?.ttl ?? 0) - (performance.now() - readAt))
      if (ttl > 0) await cache.set(key, last?.value, { ...unchanged, ttl, evict: false })
      else await cache.del(key, unchanged)
    },
  }
}

/** The user of `--once` has not asked for an entry with `evict: false`, and would not understand why there is no room for one. */
function explained(error: unknown, key: string): unknown {
  if (!(error instanceof QuorateError) || error.code !== 'OVERLOADED') return error
  const message = `the command was not run, because its start could not be recorded in ${key}, an entry with evict: false: ${error.message}`
  return new QuorateError(error.code, error.outcome, message, { cause: error, hint: error.hint })
}

function isStart(value: unknown): value is StartRecord {
  const { startedAt, keptMs } = (value ?? {}) as Partial<Record<keyof StartRecord, unknown>>
  return typeof startedAt === 'number' && typeof keptMs === 'number'
}
