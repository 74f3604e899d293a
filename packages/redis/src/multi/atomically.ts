// Runs commands as one optimistic cluster transaction, and retries them if other clients have written their keys meanwhile (decision 32).
import type { Change, OperationOptions, Transacted } from '@quorate/client'
import { setTimeout as pause } from 'node:timers/promises'
import { CommandError } from '../commands/arguments.ts'
import type { Context } from '../context.ts'
import { PendingTransaction } from './pending-transaction.ts'
import { readSnapshot, type KeyReads } from '../keyspace/key-read.ts'
import { PendingPublishes } from './pending-publishes.ts'
import { CONFLICT, retryOnConflict } from '../keyspace/retry.ts'
import { writePinned } from '../keyspace/pinned-writes.ts'
import type { Store, Watched } from '../keyspace/store.ts'
import { TransactionMemory } from './transaction-memory.ts'

const PAUSE_MS_MAX = 32

const noWatchedKeys: Watched = new Map()
const noReads: KeyReads = new Map()

export interface TransactionOptions {
  readonly watched?: Watched
  /** The slot that all keys must be in. Defaults to the slot of the first key that the commands use. */
  readonly slot?: number | undefined
}

/**
 * Calls `run` in a transaction. It may be retried, so it must have no side effects except through the context's `cache` and `publishes`.
 * Resolves with the result of the attempt that committed, or with null if a watched key has changed. If `run` throws `CommandError`, none
 * of its writes and messages take effect, even inside an outer transaction.
 * @throws CommandError, only if nothing was done.
 */
export async function atomically<Result>(
  context: Context,
  run: (context: Context) => Promise<Result>,
  { watched = noWatchedKeys, slot }: TransactionOptions = {},
): Promise<Result | null> {
  const { cache, now } = context
  if (cache instanceof PendingTransaction) return finish(await attempt(context, cache, run))
  let reads = noReads
  const memory = new TransactionMemory(context.client.heldBytes)
  return retryOnConflict(now, async (conflicts) => {
    memory.release()
    const pending = new PendingTransaction(cache, now, memory, reads, slot)
    const end = await attempt(context, pending, run)
    const changes = pending.changes(watched)
    if (changes === null) return null
    const read = changes.filter(isConditional).map(({ key }) => key as Buffer)
    // Validate the reads even if the attempt ended in an error, because inconsistent reads may have caused that error. Read-only attempts
    // are validated without a log write, so that they work with read-only tokens.
    if (changes.every(({ op }) => op === 'check')) {
      if (pending.sawConsistentSnapshot(read)) return finish(end)
    } else {
      if (await commit(cache, changes)) return finish(end)
      await pause(Math.random() * Math.min(2 ** conflicts, PAUSE_MS_MAX))
    }
    // The next attempt reads from this snapshot, so a read-only transaction finishes no matter how often other clients write.
    reads = await readSnapshot(cache, read, { earlier: pending.reads })
    return CONFLICT
  }).finally(() => memory.release())
}

type Attempt<Result> = { readonly result: Result; readonly publishes: PendingPublishes } | CommandError

async function attempt<Result>(
  context: Context,
  pending: PendingTransaction,
  run: (context: Context) => Promise<Result>,
): Promise<Attempt<Result>> {
  const publishes = new PendingPublishes(context.publishes)
  try {
    return {
      result: await pending.withRollback(() => run({ ...context, cache: pending, publishes })),
      publishes,
    }
  } catch (error) {
    if (error instanceof CommandError) return error
    throw error
  }
}

async function finish<Result>(end: Attempt<Result>): Promise<Result> {
  if (end instanceof CommandError) throw end
  await end.publishes.release()
  return end.result
}

/** Resolves with false if a condition failed. The caller must not retry after an error, because the outcome may be unknown. */
async function commit(cache: Store, changes: readonly Change[]): Promise<boolean> {
  const write = (options?: OperationOptions): Promise<Transacted> => cache.transact(changes, options)
  const lock = changes.find((one) => one.op === 'set' && one.evict === false)
  const { applied } = await (lock === undefined ? write() : writePinned(cache, lock.key as Buffer, write))
  return applied
}

const isConditional = ({ ifVersion, ifAbsent }: Change): boolean =>
  ifVersion !== undefined || ifAbsent === true
