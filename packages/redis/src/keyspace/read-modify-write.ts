// Optimistic read-modify-write for commands: the write applies only if the key has not changed since the read.
import { setTimeout as pause } from 'node:timers/promises'
import type { Change, Entry, OperationOptions, Transacted } from '@quorate/client'
import { type Context, keyOf } from '../context.ts'
import { PendingTransaction } from '../multi/pending-transaction.ts'
import { readKey } from './key-read.ts'
import { ErrorReply } from '../protocol/reply.ts'
import { writePinned } from './pinned-writes.ts'
import { toRedisString, valueOf } from './values.ts'

export interface CurrentValue {
  readonly text: Buffer
  /** The remaining ttl in ms, or undefined if the key never expires. */
  readonly ttl: number | undefined
}

/** The new state of a key. Omitted fields stay unchanged, and a `ttl` of null removes the expiry. */
export interface NextValue {
  readonly text?: Buffer
  readonly ttl?: number | null
  /** If false, the new value is exempt from eviction. */
  readonly evict?: false
}

export interface Decision<Result> {
  /** Null deletes the key, and undefined keeps it unchanged. */
  readonly next?: NextValue | null
  readonly result: Result
}

const TIMEOUT_MS = 5_000
const PAUSE_MS_MAX = 32

/** `decide` may be called several times, so it should have no side effects. Resolves with the result of the decision that was applied. */
export function readModifyWrite<Result>(
  context: Context,
  name: Buffer,
  decide: (current: CurrentValue | null) => Decision<Result>,
): Promise<Result | ErrorReply> {
  const key = keyOf(context, name)
  // Skip the mutex inside a transaction: its state is private, and it may already hold this key's mutex.
  if (context.cache instanceof PendingTransaction) return compareAndSwapLoop(context, key, decide)
  return context.keyMutex.runExclusive(key, () => compareAndSwapLoop(context, key, decide))
}

async function compareAndSwapLoop<Result>(
  { cache, now }: Context,
  key: Buffer,
  decide: (current: CurrentValue | null) => Decision<Result>,
): Promise<Result | ErrorReply> {
  const endsAt = now() + TIMEOUT_MS
  for (let pauseMs = 1; now() < endsAt; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
    const { entry, version } = await readKey(cache, key)
    const current = entry === undefined ? null : { text: toRedisString(entry.value), ttl: entry.ttl }
    const { next, result } = decide(current)
    if (next === undefined || (next === null && version === 0)) return result
    const condition = version === 0 ? { ifAbsent: true } : { ifVersion: version }
    const changes = [{ ...changeOf(key, next, entry), ...condition }]
    const write = (options?: OperationOptions): Promise<Transacted> => cache.transact(changes, options)
    const { applied } = await (next?.evict === false ? writePinned(cache, key, write) : write())
    if (applied) return result
    await pause(Math.random() * pauseMs)
  }
  return new ErrorReply('TRYAGAIN too many conflicting writes to the key')
}

function changeOf(key: Buffer, next: NextValue | null, entry: Entry | undefined): Change {
  if (next === null) return { op: 'del', key }
  const { text, ttl, evict } = next
  if (text === undefined) return typeof ttl === 'number' ? { op: 'touch', key, ttl } : { op: 'persist', key }
  const value = valueOf(text)
  // Use `replace` if the ttl stays unchanged. The entry may be a lock, and `replace` keeps it exempt from eviction.
  const keepsTtl = ttl === undefined || (ttl === null && entry?.ttl === undefined && evict === undefined)
  if (entry !== undefined && keepsTtl) return { op: 'replace', key, value }
  return {
    op: 'set',
    key,
    value,
    ...(typeof ttl === 'number' && { ttl }),
    ...(evict === false && { evict }),
  }
}
