// Implements `update`: an optimistic read-modify-write that retries if another write came in between.
import { type EntryClassOption, KeyMap, onlyClassOf, QuorateError } from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import { callbackError } from '../api/named-error.ts'
import type { UpdateOptions } from '../api/options.ts'
import type { ConditionalResult, Updated } from '../api/results.ts'
import { UPDATE_ATTEMPTS_DEFAULT, UPDATE_ATTEMPTS_MAX } from '../limits.ts'
import { ConflictGuard } from './conflict-guard.ts'
import type { KeyState, KeyHandle } from './key-handle.ts'
import type { DeadlineScope } from './deadline-scope.ts'
import type { UpdateTicket, UpdateQueue } from './update-queue.ts'

export interface Update<V> {
  /** Stands for the client, whose caches and keyspaces share it. */
  readonly client: object
  readonly name: string
  readonly access: KeyHandle<V>
  readonly change: (value: V | undefined) => V | undefined | PromiseLike<V | undefined>
  readonly options: UpdateOptions & EntryClassOption
  readonly queue: UpdateQueue
}

/**
 * Each write is conditional on the version that was read, so no concurrent write is lost. An `unknown` outcome ends the update, because the
 * change may have been applied and a retry could apply it twice.
 */
export async function updateKey<V>(update: Update<V>, scope: DeadlineScope): Promise<Updated<V>> {
  const { name, access, options, queue } = update
  const attempts = checkedAttempts(options.attempts)
  const ticket = await queue.take(new KeyMap([[name, true]]), scope)
  const guard = new ConflictGuard(update.client, 'update')
  try {
    for (let attempt = 1; ; attempt += 1) {
      const startedAt = scope.now
      const seen = await access.read(scope.callOptions())
      const value = await callUpdater(update, seen.value, { ticket, guard, scope })
      // A placeholder and a stale value have a version, but are no entry for the caller.
      if (value === undefined)
        return { applied: false, version: seen.value === undefined ? 0 : seen.version, value: seen.value }
      guard.committing()
      const written = await write(access, seen, value, options, scope)
      if (written.applied) return { applied: true, version: written.version, value }
      if (attempt >= attempts) throw conflict(attempts)
      await ticket.backOff(scope.now - startedAt, scope)
    }
  } finally {
    ticket.release()
    guard.end()
  }
}

/**
 * Writes the new value. An existing entry keeps its time to live and `evict` flag unless the options override them. Reads do not return the
 * `evict` flag, so only the shard can preserve it.
 */
function write(
  access: KeyHandle,
  seen: KeyState,
  value: unknown,
  options: Update<unknown>['options'],
  scope: DeadlineScope,
): Promise<Pick<ConditionalResult, 'applied' | 'version'>> {
  const { ttl, evict } = options
  const entryClass = onlyClassOf(options)
  // Treat a key that is being loaded as new. Otherwise the value would inherit the short ttl of the fill lease.
  const isNew = seen.value === undefined
  // A shard leaves the stale window out of the time to live only for an entry of the class `loaded`, and older entries have no class.
  if (isNew || evict !== undefined || seen.hasWindow)
    return access[seen.hasWindow && !isNew ? 'replaceFresh' : 'replace'](seen, value, {
      ...scope.callOptions(),
      ttl: ttl ?? (isNew ? undefined : ttlLeft(seen)),
      evict,
      ...entryClass,
    })
  return access.replaceValue(seen, value, ttl, { ...scope.callOptions(), ...entryClass })
}

/** Returns the entry's remaining time to live at the time of the read, in ms; undefined if it never expires. */
const ttlLeft = ({ expiresAt, t }: KeyState): number | undefined =>
  expiresAt === 0 ? undefined : Math.max(1, Math.ceil(expiresAt - t))

/** Most functions return at once, and need no timer for the deadline or for the ticket. */
function callUpdater<V>(
  { name, change }: Update<V>,
  value: V | undefined,
  { ticket, guard, scope }: { ticket: UpdateTicket; guard: ConflictGuard; scope: DeadlineScope },
): V | undefined | Promise<V | undefined> {
  let result: ReturnType<typeof change>
  try {
    result = guard.run(
      (written) => written === name,
      () => change(value),
    )
  } catch (error) {
    throw callbackError(error)
  }
  if (!isPromiseLike(result)) return result
  const timer = ticket.releaseIfSlow()
  const changed = Promise.resolve(result).catch((error: unknown) => Promise.reject(callbackError(error)))
  return scope.race(changed.finally(() => timer.cancel()))
}

const isPromiseLike = <T>(value: T | PromiseLike<T>): value is PromiseLike<T> =>
  typeof (value as { then?: unknown } | null | undefined)?.then === 'function'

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
