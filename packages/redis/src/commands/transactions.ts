// MULTI, EXEC and WATCH. Commands are queued, and then executed together.
import { ErrorReply, NULL_ARRAY, OK, type Reply } from '@quorate/protocol'
import { CommandError } from '@quorate/redis-commands'
import { checkSlots } from '../cluster/slots.ts'
import { type CommandExecutor, type Commands, type Context, keyOf } from '../context.ts'
import { startInSlices } from '../keyspace/batches.ts'
import { nameOf } from '../keyspace/key-read.ts'
import type { Watched } from '../state/store.ts'
import { executeMulti } from '../multi/execute.ts'
import { deletePlaceholder, watchKey } from '../multi/placeholders.ts'
import type { PortReply } from '../protocol/reply.ts'

const noWatchedKeys: Watched = new Map()

/** A pooled connection may have passed to code that uses no WATCH, and would take a null for success. */
const watchFailed = new ErrorReply('EXECABORT Transaction discarded because an earlier WATCH failed.')

/** The maximum number of watched keys per connection. They are all read concurrently, and each missing key costs two writes. */
const WATCHED_MAX = 10_000
/** 10 MiB of keys. */
const WATCHED_BYTES_MAX = 10_485_760

async function watch(names: readonly Buffer[], context: Context): Promise<Reply> {
  const { cache, client } = context
  if (client.queue !== null) throw new CommandError('ERR WATCH inside MULTI is not allowed')
  const { watched } = client
  const keys = new Map<string, Buffer>()
  await client.slice.forEach(names, (name) => {
    const key = keyOf(context, name)
    keys.set(nameOf(key), key)
  })
  checkSlots([...keys.values()])
  // A key that is already watched keeps the version from its first WATCH.
  const added = [...keys].filter(([name]) => !watched.has(name))
  const all = [...Array.from(watched.values(), ({ key }) => key), ...added.map(([, key]) => key)]
  if (all.length > WATCHED_MAX)
    throw new CommandError(`ERR a connection can watch at most ${WATCHED_MAX} keys`)
  if (all.reduce((bytes, key) => bytes + key.length, 0) > WATCHED_BYTES_MAX)
    throw new CommandError(`ERR a connection can watch at most ${WATCHED_BYTES_MAX} bytes of keys`)
  const seen = await startInSlices(
    client.slice,
    added,
    async ([name, key]) => [name, await watchKey(cache, key)] as const,
  )
  client.watched = new Map([...watched, ...seen])
  return OK
}

/**
 * Resolves once the connection's placeholders are deleted. A later deletion would abort the client's next transaction on the key, which may
 * come through another connection or node. Failures are ignored, because placeholders expire anyway.
 */
async function unwatch({ cache, client }: Context): Promise<Reply> {
  const written = [...client.watched.values()].filter(({ hasPlaceholder }) => hasPlaceholder)
  client.watched = noWatchedKeys
  client.hasFailedWatch = false
  await startInSlices(client.slice, written, (watched) => deletePlaceholder(cache, watched).catch(() => null))
  return OK
}

async function exec(context: Context, executor: CommandExecutor): Promise<PortReply> {
  const { queue } = context.client
  if (queue === null) throw new CommandError('ERR EXEC without MULTI')
  context.client.queue = null
  try {
    if (queue.isDirty) return new ErrorReply('EXECABORT Transaction discarded because of previous errors.')
    if (queue.refusal !== undefined) return queue.refusal
    if (context.client.hasFailedWatch) return context.client.watched.size > 0 ? NULL_ARRAY : watchFailed
    return await executeMulti(queue.commands, context, executor)
  } finally {
    if (context.client.watched.size > 0 || context.client.hasFailedWatch) await unwatch(context)
  }
}

export const transactionCommands = (executor: CommandExecutor): Commands => ({
  multi: {
    arguments: [0, 0],
    order: 'atOnce',
    inMulti: 'runs',
    run: (_, { client }) => {
      if (client.queue !== null) throw new CommandError('ERR MULTI calls can not be nested')
      client.queue = { commands: [], database: client.database, bytes: 0, unpooled: 0, isDirty: false }
      return OK
    },
  },
  exec: { arguments: [0, 0], inMulti: 'commits', run: (_, context) => exec(context, executor) },
  discard: {
    arguments: [0, 0],
    inMulti: 'runs',
    run: (_, context) => {
      const { client } = context
      if (client.queue === null) throw new CommandError('ERR DISCARD without MULTI')
      client.queue = null
      return unwatch(context)
    },
  },
  watch: { arguments: [1, Infinity], inMulti: 'runs', run: watch },
  unwatch: { arguments: [0, 0], run: (_, context) => unwatch(context) },
})
