// Queues the clients that wait for the same key with the same token. One poll serves the whole queue, and only as many clients pop as the
// key has elements, so that one push does not cause a log entry for each idle worker.
import { CommandError } from '@quorate/redis-commands'
import { ErrorReply, KeyMap } from '@quorate/protocol'
import type { Context } from '../context.ts'
import { nameOf } from '../keyspace/key-read.ts'
import type { Store } from '../state/store.ts'
import type { PreparedCommand } from '../programs/prepare.ts'
import type { CommandReply } from '../protocol/reply.ts'
import { BlockedClient } from './blocked-client.ts'
import { INTERVAL_MS_MIN, longPoll } from './long-poll.ts'
import { sleep } from '../state/port-runtime.ts'

export interface PopWaiter {
  readonly blocked: BlockedClient
  readonly pop: () => Promise<CommandReply>
  /** The most elements that one pop takes; 1 by default. */
  readonly takes?: number
}

/** For each pooled client, the queues by the command and key that they poll. Invariant: each queue has one running `serve`. */
const queuesByClient = new WeakMap<Store, Map<string, Set<PopWaiter>>>()

/** `length` is the command that counts the key's elements. Returns the function that leaves the queue. */
export function joinQueue(context: Context, length: PreparedCommand, waiter: PopWaiter): () => void {
  const queues = queuesByClient.get(context.cache) ?? new KeyMap<string, Set<PopWaiter>>()
  queuesByClient.set(context.cache, queues)
  const name = JSON.stringify([length.database, ...length.argv.map(nameOf)])
  const queue = queues.get(name) ?? new Set<PopWaiter>()
  queue.add(waiter)
  if (!queues.has(name)) {
    queues.set(name, queue)
    void serve(context, length, queue, () => queues.delete(name))
  }
  return () => void queue.delete(waiter)
}

async function serve(
  context: Context,
  length: PreparedCommand,
  queue: ReadonlySet<PopWaiter>,
  close: () => void,
): Promise<void> {
  try {
    while (queue.size > 0) {
      const count = await longPoll(context, length, () => queue.size > 0)
      if (count instanceof ErrorReply) throw new CommandError(count)
      await letPop(context, queue, Number(count))
    }
  } catch (error) {
    for (const { blocked } of queue) blocked.fail(error)
  } finally {
    close()
  }
}

/** Lets enough clients pop for `count` elements. A client that is popping another key is passed over, because that key's shard may be down. */
async function letPop({ runtime }: Context, queue: ReadonlySet<PopWaiter>, count: number): Promise<void> {
  const attempts: Promise<void>[] = []
  let otherPop: Promise<unknown> | null = null
  let taken = 0
  for (const { blocked, pop, takes = 1 } of queue) {
    if (taken >= count) break
    if (blocked.popInFlight === null) {
      attempts.push(blocked.attempt(pop))
      taken += takes
    } else otherPop ??= blocked.popInFlight
  }
  if (attempts.length > 0 || otherPop === null) await Promise.all(attempts)
  // The key still has elements, so the next poll would return at once.
  else await Promise.race([Promise.allSettled([otherPop]), sleep(runtime.timers, INTERVAL_MS_MIN)])
}
