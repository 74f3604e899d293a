// Reads a key, lets a function change the value, and writes it if nobody else wrote meanwhile; otherwise starts over.
import { QuorateError } from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import type { UpdateOptions } from '../api/options.ts'
import type { ConditionalResult, Updated } from '../api/results.ts'
import {
  UPDATE_ATTEMPTS_DEFAULT,
  UPDATE_ATTEMPTS_MAX,
  UPDATE_PAUSE_MS,
  UPDATE_PROMPT_ATTEMPTS,
  UPDATE_TURN_MS,
} from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'
import type { Seen, SeenKey } from './seen.ts'
import type { Span } from './span.ts'
import type { UpdateTicket, UpdateQueue } from './update-queue.ts'

export interface Update<V> {
  readonly name: string
  readonly access: SeenKey<V>
  readonly change: (value: V | undefined) => V | undefined | PromiseLike<V | undefined>
  readonly options: UpdateOptions
  readonly queue: UpdateQueue
  readonly timers: ClientRuntime['timers']
}

/**
 * Each write has the version that was read as its condition, so no write of others is lost. An outcome `unknown` ends the update: the
 * change may have been made, and another try could make it twice.
 */
export async function updateKey<V>(update: Update<V>, span: Span): Promise<Updated<V>> {
  const { name, access, options, queue } = update
  const attempts = checkedAttempts(options.attempts)
  const turn = await queue.take(name, span)
  try {
    for (let attempt = 1; ; attempt += 1) {
      const beganAt = span.now
      const seen = await access.see(span.callOptions())
      const value = await span.race(changed(update, seen.value, turn))
      if (value === undefined) return { applied: false, version: seen.version, value: seen.value }
      const written = await write(access, seen, value, options, span)
      if (written.applied) return { applied: true, version: written.version, value }
      if (attempt >= attempts) throw conflict(attempts)
      turn.lost(span.now - beganAt)
      // At first without a pause: another client that makes one change after the other would always be ahead.
      const pauseMs = UPDATE_PAUSE_MS * Math.max(0, attempt - UPDATE_PROMPT_ATTEMPTS)
      await span.pause(0, Math.min(pauseMs, span.remainingMs))
    }
  } finally {
    turn.pass()
  }
}

/**
 * Writes the new value. An entry that is there keeps its time to live and its `evict`, as far as the options do not say otherwise. No read
 * tells whether an entry may be evicted, so only the shard can keep that.
 */
async function write(
  access: SeenKey,
  seen: Seen,
  value: unknown,
  { ttl, evict }: UpdateOptions,
  span: Span,
): Promise<Pick<ConditionalResult, 'applied' | 'version'>> {
  // A key that is being loaded would keep the short life of its lease.
  const isNew = seen.value === undefined
  if (isNew || evict !== undefined)
    return access.replace(seen, value, {
      ...span.callOptions(),
      ttl: ttl ?? (isNew ? undefined : ttlLeft(seen)),
      evict,
    })
  const written = await access.revalue(seen, value, span.callOptions()).catch((error: unknown) => {
    if (error instanceof QuorateError && error.code === 'MIXED_VERSIONS') return null
    throw error
  })
  if (written === null)
    return access.replace(seen, value, { ...span.callOptions(), ttl: ttl ?? ttlLeft(seen) })
  return written.applied && ttl !== undefined ? prolong(access, written, value, ttl, span) : written
}

/** Gives the entry that was just written its new time to live. */
async function prolong(
  access: SeenKey,
  written: Pick<Seen, 'version'>,
  value: unknown,
  ttl: number,
  span: Span,
): Promise<Pick<ConditionalResult, 'applied' | 'version'>> {
  try {
    const touched = await access.touch(written, ttl, span.callOptions())
    // The old time to live ended in between. Otherwise somebody has changed the value since, which came after this update.
    if (!touched.applied && touched.version === 0)
      return await access.replace({ version: 0 }, value, { ...span.callOptions(), ttl })
    return { applied: true, version: touched.applied ? touched.version : written.version }
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error
    const { code, message, hint } = error
    throw new QuorateError(
      code,
      'unknown',
      `the value was written, but its ttl may not have been set: ${message}`,
      {
        cause: error,
        hint,
      },
    )
  }
}

/** Returns how long the entry had left to live when it was seen, ms; undefined if it stays. */
const ttlLeft = ({ expiresAt, t }: Seen): number | undefined =>
  expiresAt === 0 ? undefined : Math.max(1, Math.ceil(expiresAt - t))

/** Calls the user's function. If that takes long, or waits for an update of the same key itself, the next change begins beside it. */
async function changed<V>(
  { change, timers }: Pick<Update<V>, 'change' | 'timers'>,
  value: V | undefined,
  turn: UpdateTicket,
): Promise<V | undefined> {
  const timer = timers.after(UPDATE_TURN_MS, () => turn.pass())
  try {
    return await change(value)
  } finally {
    timer.cancel()
  }
}

function checkedAttempts(attempts: number = UPDATE_ATTEMPTS_DEFAULT): number {
  if (Number.isSafeInteger(attempts) && attempts > 0 && attempts <= UPDATE_ATTEMPTS_MAX) return attempts
  const message = `attempts must be an integer from 1 to ${UPDATE_ATTEMPTS_MAX}, got ${String(attempts)}`
  throw argumentInvalid(message)
}

function conflict(attempts: number): QuorateError {
  const message = `the update conflicted with another write ${attempts} times in a row`
  return new QuorateError('CONFLICT', 'not-done', message, {
    hint: 'nothing happened: try again, allow more attempts, or reduce contention on the key',
  })
}
