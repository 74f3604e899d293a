// MULTI, EXEC and WATCH. Commands are queued, and then executed together.
import { CommandError, ErrorReply, OK, type Reply } from '@quorate/commands'
import { VACANT } from '@quorate/protocol'
import { type CommandExecutor, type Commands, type Context, keyOf } from '../context.ts'
import { nameOf, readKey } from '../keyspace/key-read.ts'
import type { Store, Watched, WatchedKey } from '../state/store.ts'
import { executeMulti } from '../multi/execute.ts'
import type { PortReply } from '../protocol/reply.ts'

const noWatchedKeys: Watched = new Map()

/** How long a missing key can be watched. After this time its placeholder expires and the transaction aborts. */
const PLACEHOLDER_TTL_MS = 60_000
/** The maximum number of watched keys per connection. They are all read concurrently, and each missing key costs two writes. */
const WATCHED_MAX = 10_000
/** 10 MiB of keys. */
const WATCHED_BYTES_MAX = 10_485_760

async function watch(names: readonly Buffer[], context: Context): Promise<Reply> {
  const { cache, client } = context
  if (client.queue !== null) throw new CommandError('ERR WATCH inside MULTI is not allowed')
  const { watched } = client
  const keys = new Map(names.map((name) => keyOf(context, name)).map((key) => [nameOf(key), key]))
  // A key that is already watched keeps the version from its first WATCH.
  const added = [...keys].filter(([name]) => !watched.has(name))
  const all = [...Array.from(watched.values(), ({ key }) => key), ...added.map(([, key]) => key)]
  if (all.length > WATCHED_MAX)
    throw new CommandError(`ERR a connection can watch at most ${WATCHED_MAX} keys`)
  if (all.reduce((bytes, key) => bytes + key.length, 0) > WATCHED_BYTES_MAX)
    throw new CommandError(`ERR a connection can watch at most ${WATCHED_BYTES_MAX} bytes of keys`)
  const seen = await Promise.all(
    added.map(async ([name, key]) => [name, await watchedKey(cache, key)] as const),
  )
  client.watched = new Map([...watched, ...seen])
  return OK
}

/**
 * Returns the key with its current version. If the key is missing, writes a placeholder, which has a version but is invisible to reads.
 * Without it, WATCH could not detect that the key was created and deleted again.
 */
async function watchedKey(cache: Store, key: Buffer): Promise<WatchedKey> {
  const { version } = await readKey(cache, key)
  if (version > 0) return { key, version, hasPlaceholder: false }
  const mark = await cache.set(key, VACANT, { ifAbsent: true, ttl: PLACEHOLDER_TTL_MS })
  return { key, version: mark.version, hasPlaceholder: mark.applied }
}

/** Placeholders are deleted in the background. Failures are ignored, because placeholders expire anyway. */
function unwatch({ cache, client }: Context): void {
  for (const { key, version, hasPlaceholder } of client.watched.values())
    if (hasPlaceholder) void deletePlaceholder(cache, key, version).catch(() => undefined)
  client.watched = noWatchedKeys
}

async function deletePlaceholder(cache: Store, key: Buffer, ifVersion: number): Promise<void> {
  if ((await cache.del(key, { ifVersion })).applied) return
  // An EXPIRE may have changed the placeholder's version and extended its ttl by years, so retry with the current version.
  const { entry, version } = await readKey(cache, key)
  if (entry === undefined && version > 0) await cache.del(key, { ifVersion: version })
}

async function exec(context: Context, executor: CommandExecutor): Promise<PortReply> {
  const { queue } = context.client
  if (queue === null) throw new CommandError('ERR EXEC without MULTI')
  context.client.queue = null
  try {
    if (queue.isDirty) return new ErrorReply('EXECABORT Transaction discarded because of previous errors.')
    return await executeMulti(queue.commands, context, executor)
  } finally {
    unwatch(context)
  }
}

export const transactionCommands = (executor: CommandExecutor): Commands => ({
  multi: {
    arguments: [0, 0],
    order: 'atOnce',
    inMulti: 'runs',
    run: (_, { client }) => {
      if (client.queue !== null) throw new CommandError('ERR MULTI calls can not be nested')
      client.queue = { commands: [], bytes: 0, isDirty: false }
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
      unwatch(context)
      return OK
    },
  },
  watch: { arguments: [1, Infinity], inMulti: 'runs', run: watch },
  unwatch: {
    arguments: [0, 0],
    run: (_, context) => {
      unwatch(context)
      return OK
    },
  },
})
