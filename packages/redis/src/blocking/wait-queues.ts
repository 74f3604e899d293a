// Queues the clients that wait for the same key with the same token. One poll serves the whole queue, and only as many clients pop as the
// key has elements, so that one push does not cause a log entry for each idle worker.
import { CommandError, ErrorReply, type Reply } from '@quorate/commands'
import type { Context } from '../context.ts'
import { nameOf } from '../keyspace/key-read.ts'
import type { Store } from '../keyspace/store.ts'
import type { PreparedCommand } from '../programs/prepare.ts'
import { BlockedClient } from './blocked-client.ts'
import { longPoll } from './long-poll.ts'

export interface PopWaiter {
  readonly blocked: BlockedClient
  readonly pop: () => Promise<Reply>
}

/** For each pooled client, the queues by the command and key that they poll. Invariant: each queue has one running `serve`. */
const queuesByClient = new WeakMap<Store, Map<string, Set<PopWaiter>>>()

/** `length` is the command that counts the key's elements. Returns the function that leaves the queue. */
export function joinQueue(context: Context, length: PreparedCommand, waiter: PopWaiter): () => void {
  const queues = queuesByClient.get(context.cache) ?? new Map<string, Set<PopWaiter>>()
  queuesByClient.set(context.cache, queues)
  const name = [length.database, ...length.argv.map(nameOf)].join(' ')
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
      const attempts: Promise<void>[] = []
      for (const { blocked, pop } of queue) {
        if (attempts.length >= Number(count)) break
        attempts.push(blocked.attempt(pop))
      }
      await Promise.all(attempts)
    }
  } catch (error) {
    for (const { blocked } of queue) blocked.fail(error)
  } finally {
    close()
  }
}
