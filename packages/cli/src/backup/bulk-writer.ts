// Writes the entries of a file into a cluster, for `restore` and `import` (docs/operations/backup.md, "What a restore does").
import { setMaxListeners } from 'node:events'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import type { CallOptions } from '@quorate/inspection'
import { ENTRY_CLASS, type EntryClass, QuorateError } from '@quorate/protocol'
import type { CliCache } from '../context.ts'
import { interrupted } from '../exit-code.ts'
import { setIfMissing } from '../connection/set-if-missing.ts'
import { type KeyvOutcome, KeyvWriter } from './keyv-writer.ts'
import type { EntryRateLimiter } from './rate-limiter.ts'
import type { SavedEntry, SavedGenerations } from './saved-generations.ts'

/** A command stops after this many failed writes, because the cause is then the cluster or the token, and the rest would fail too. */
export const FAILED_MAX = 100
/** The timeout is long because a write may have to wait for a leader election or for evictions. */
export const WRITE_TIMEOUT_MS = 20_000
/** Limits on the number of writes in flight and on their total size (8 MiB). */
const WRITES_MAX = 1_024
const WRITE_BYTES_MAX = 8_388_608
/** How long to wait for writes in flight after Ctrl-C. Writes that have not completed by then have an unknown outcome. */
const GRACE_MS = 2_000

type Outcome = KeyvOutcome | 'expired'

export interface EntryOptions {
  /** The time that the entry has left, in ms. The writer skips an entry that has none left. */
  readonly ttl: number | undefined
  readonly evict: boolean
  readonly entryClass?: EntryClass | undefined
  /** Keeps an existing key even with `replace`. */
  readonly keepExisting?: boolean
}

export interface BulkWriteDeps<Entry> {
  /** Must use `storedCodec`. */
  readonly cache: Pick<CliCache, 'set'>
  readonly call: CallOptions
  readonly rateLimiter: EntryRateLimiter
  readonly generations: SavedGenerations
  readonly replace: boolean
  readonly counts: Record<Outcome, number>
  /** Each attempt gets the full timeout. A second attempt can find the value of the first, and then counts the entry as present. */
  readonly attemptsMax: number
  readonly sizeOf: (entry: Entry) => number
  /** Runs before each attempt, because the time to live shrinks. Its own requests must use `call`. */
  readonly optionsOf: (entry: Entry, call: CallOptions) => EntryOptions | Promise<EntryOptions>
  /** Records a write that has failed. It throws to stop the run. */
  readonly onFailure: (entry: Entry, error: QuorateError) => void
}

/**
 * Writes the entries concurrently. Their keys must be distinct, so that the order in which writes arrive does not matter, even after an
 * unknown outcome. Settles only once no writes are in flight. On failure, the entries already written are kept.
 */
export async function writeEntries<Entry extends SavedEntry>(
  deps: BulkWriteDeps<Entry>,
  entries: AsyncIterable<Entry>,
): Promise<void> {
  const { rateLimiter, counts } = deps
  const { signal, timeout } = deps.call
  const graceOver = new AbortController()
  // Lift the listener limit, because every write in flight listens to this signal.
  setMaxListeners(0, graceOver.signal)
  const write = entryWriter(deps, { timeout, signal: graceOver.signal })
  const inFlight = { writes: 0, bytes: 0 }
  // Once this is set, no new writes are started.
  let failure: Error | undefined
  let grace: NodeJS.Timeout | undefined
  let wake: (() => void) | undefined
  const nextCompletion = (): Promise<void> =>
    new Promise((resolve) => {
      wake = resolve
    })
  const interrupt = (): void => {
    grace = setTimeout(() => graceOver.abort(), GRACE_MS)
  }
  const track = async (entry: Entry, bytes: number): Promise<void> => {
    inFlight.writes += 1
    inFlight.bytes += bytes
    try {
      const outcome = await write(entry)
      if (outcome !== null) counts[outcome] += 1
      if (outcome === 'expired' || outcome === 'cleared') rateLimiter.refund(bytes)
    } catch (error) {
      failure ??= error as Error
    }
    inFlight.writes -= 1
    inFlight.bytes -= bytes
    wake?.()
  }

  signal.addEventListener('abort', interrupt)
  try {
    for await (const entry of entries) {
      while (inFlight.writes >= WRITES_MAX || inFlight.bytes >= WRITE_BYTES_MAX) await nextCompletion()
      if (signal.aborted) throw interrupted()
      if (failure !== undefined) break
      const bytes = deps.sizeOf(entry)
      const waitMs = rateLimiter.consumeOne(bytes)
      void track(entry, bytes)
      if (waitMs === 0) continue
      // An entry that has expired gets its charge back within this turn.
      await nextTurn()
      // Ctrl-C cuts the sleep short, and the next iteration reports the interruption.
      await sleep(rateLimiter.consume([]), undefined, { signal }).catch(() => undefined)
    }
  } catch (error) {
    failure = error as Error
  }
  while (inFlight.writes > 0) await nextCompletion()
  signal.removeEventListener('abort', interrupt)
  clearTimeout(grace)
  if (graceOver.signal.aborted) throw new QuorateError('ABORTED', 'unknown', 'interrupted')
  if (failure !== undefined) throw failure
}

/** Returns a function that writes one entry, and resolves with null if it has passed a failure to `onFailure`. */
function entryWriter<Entry extends SavedEntry>(
  { cache, generations, replace, attemptsMax, optionsOf, onFailure }: BulkWriteDeps<Entry>,
  call: CallOptions,
): (entry: Entry) => Promise<Outcome | null> {
  const keyv = new KeyvWriter(cache, replace)
  const { timeout, signal } = call
  return async (entry) => {
    for (let attempt = 1; ; attempt += 1) {
      try {
        const { ttl, evict, entryClass, keepExisting = false } = await optionsOf(entry, call)
        if (ttl !== undefined && ttl <= 0) return 'expired'
        const options = { timeout, signal, ttl, evict, [ENTRY_CLASS]: entryClass }
        // A Keyv generation key must not expire, so `--ttl` does not apply to it. The exception is an entry without a version, which may
        // be an ordinary application key.
        const { key, stored, version, expiresAt } = entry
        const role = generations.roleOf(version === undefined ? { key, stored, expiresAt, ttl } : entry)
        if (role !== null) return await keyv.write(entry, role, options)
        const { applied } = await (replace && !keepExisting
          ? cache.set(key, stored, options)
          : setIfMissing(cache, key, stored, options))
        return applied ? 'written' : 'present'
      } catch (error) {
        if (!(error instanceof QuorateError)) throw error
        if (attempt < attemptsMax && !isFinal(error)) continue
        onFailure(entry, error)
        return null
      }
    }
  }
}

const isFinal = ({ code }: QuorateError): boolean =>
  code === 'NOT_ALLOWED' || code === 'VALUE_INVALID' || code === 'ABORTED'
