// Carries out commands that belong together, as one transaction of the cluster: again if others have written meanwhile.
import type { Change, OperationOptions, Transacted } from '@quorate/client'
import { slotOf } from '@quorate/protocol'
import { setTimeout as pause } from 'node:timers/promises'
import { Refused } from './commands/read-argument.ts'
import type { Context } from './context.ts'
import { PendingTransaction } from './pending-transaction.ts'
import { lookAtOnce, type Looks } from './look.ts'
import { Outgoing } from './outgoing.ts'
import { Failure } from './protocol/reply.ts'
import { whileThereIsRoom } from './room.ts'
import type { Watched } from './store.ts'

const TIMEOUT_MS = 5_000
const PAUSE_MS_MAX = 32

const nobody: Watched = new Map()
const nothing: Looks = new Map()

/** Refuses keys that no single shard decides about. */
export function checkSlots(keys: readonly Uint8Array[]): void {
  const [first] = keys
  if (first !== undefined && keys.some((key) => slotOf(key) !== slotOf(first)))
    throw new Refused("CROSSSLOT Keys in request don't hash to the same slot")
}

/**
 * Carries out `run`, which may be called several times, and does nothing but through the cache of its context. Resolves with its newest
 * result, once that is true; with null if one of the watched keys has changed.
 */
export async function together<Result>(
  context: Context,
  run: (context: Context) => Promise<Result>,
  watched: Watched = nobody,
): Promise<Result | Failure | null> {
  const { cache, now } = context
  if (cache instanceof PendingTransaction) return run(context)
  const endsAt = now() + TIMEOUT_MS
  let looks = nothing
  for (let pauseMs = 1; now() < endsAt; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
    const pending = new PendingTransaction(cache, now, looks)
    const outgoing = new Outgoing(context.outgoing)
    const result = await run({ ...context, cache: pending, outgoing })
    const committed = (): Promise<Result> => outgoing.release().then(() => result)
    const changes = pending.changes(watched)
    if (changes === null) return null
    if (changes.length === 0) return committed()
    checkSlots(changes.map(({ key }) => key as Buffer))
    const needed = changes.filter(isConditional).map(({ key }) => key as Buffer)
    if (changes.every(({ op }) => op === 'check')) {
      // Reads alone go without the log, so that a token without the right to write can have them.
      if (pending.sawOneMoment(needed)) return committed()
    } else {
      const write = (options?: OperationOptions): Promise<Transacted> => cache.transact(changes, options)
      const locked = changes.find((one) => one.op === 'set' && one.evict === false)
      const { applied } = await (locked === undefined
        ? write()
        : whileThereIsRoom(cache, locked.key as Buffer, write))
      if (applied) return committed()
      await pause(Math.random() * pauseMs)
    }
    // The next `run` finds its answers there. So a transaction that only reads comes to its end, however often others write.
    looks = await lookAtOnce(cache, needed)
  }
  return new Failure('TRYAGAIN others have changed the keys again and again')
}

const isConditional = ({ ifVersion, ifAbsent }: Change): boolean =>
  ifVersion !== undefined || ifAbsent === true
