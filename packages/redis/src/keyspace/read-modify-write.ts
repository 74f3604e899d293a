// Commands that read a value and write another one: the write holds only if nobody else has written meanwhile.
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
  /** Ms that it has left to live; undefined for ever. */
  readonly ttl: number | undefined
}

/** The next state of a key. Fields that are left out stay as they are; a `ttl` of null is for ever. */
export interface NextValue {
  readonly text?: Buffer
  readonly ttl?: number | null
  /** The new text stays when memory runs short. */
  readonly evict?: false
}

export interface Decision<Result> {
  /** Null deletes the key, undefined leaves it as it is. */
  readonly next?: NextValue | null
  readonly result: Result
}

const TIMEOUT_MS = 5_000
const PAUSE_MS_MAX = 32

/** `decide` may be called several times, and should only compute. Resolves with the result of the decision that was carried out. */
export function readModifyWrite<Result>(
  context: Context,
  name: Buffer,
  decide: (current: CurrentValue | null) => Decision<Result>,
): Promise<Result | ErrorReply> {
  const key = keyOf(context, name)
  // Nobody else changes a pending transaction, and that transaction may have the turn of this key.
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
  // An entry without an end that gets none may have been a lock, and then stays one.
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
