// Generic key commands, including expiry.
import { QuorateError } from '@quorate/client'
import { readModifyWrite } from '../keyspace/read-modify-write.ts'
import { ALWAYS, type Command, type Commands, type Context, keyOf } from '../context.ts'
import { failureOf, failureOfSome } from '../dispatch/failure-of.ts'
import { deleteMany, readMany } from '../keyspace/many-keys.ts'
import { type Reply, StatusReply } from '../protocol/reply.ts'
import { ttlOf, type Unit } from './ttl.ts'
import { parseOptions, CommandError } from './arguments.ts'

const EMPTY_BUFFER = Buffer.alloc(0)

/** Returns how many of the keys exist. A key that is listed twice is counted twice. */
async function countOf(names: readonly Buffer[], context: Context): Promise<number> {
  let count = 0
  await readMany(
    context,
    names.map((name) => keyOf(context, name)),
    { withValues: false },
    () => (count += 1),
  )
  return count
}

async function deleteKeys(names: readonly Buffer[], context: Context): Promise<Reply> {
  const results = await deleteMany(
    context,
    names.map((name) => keyOf(context, name)),
  )
  const failed = results.filter((end) => end instanceof QuorateError).map(failureOf)
  return failureOfSome(failed, results.length) ?? results.filter((end) => end === true).length
}

const DELETE = { op: 'del', condition: ALWAYS } as const

const del: Command = {
  keys: 'all',
  arguments: [1, Infinity],
  split: { writes: true, reply: 'count' },
  direct: () => DELETE,
  run: deleteKeys,
}
const exists: Command = {
  keys: 'all',
  arguments: [1, Infinity],
  split: { writes: false, reply: 'count' },
  run: countOf,
}

const expire =
  (unit: Unit, command: string) =>
  async ([key = EMPTY_BUFFER, time, ...rest]: readonly Buffer[], context: Context): Promise<Reply> => {
    const options = parseOptions(
      rest,
      { NX: 'flag', XX: 'flag', GT: 'flag', LT: 'flag' } as const,
      (option) => {
        throw new CommandError(`ERR Unsupported option ${option}`)
      },
    )
    if (options.has('NX') && options.size > 1)
      throw new CommandError('ERR NX and XX, GT or LT options at the same time are not compatible')
    if (options.has('GT') && options.has('LT'))
      throw new CommandError('ERR GT and LT options at the same time are not compatible')
    const ttl = ttlOf(unit, time, context.now(), command)
    const name = keyOf(context, key)
    if (options.size === 0)
      return Number(await (ttl > 0 ? context.cache.touch(name, ttl) : context.cache.del(name)))
    return readModifyWrite<Reply>(context, key, (current) => {
      if (current === null) return { result: 0 }
      const before = current.ttl ?? Infinity
      const isWanted =
        !(options.has('NX') && current.ttl !== undefined) &&
        !(options.has('XX') && current.ttl === undefined) &&
        !(options.has('GT') && ttl <= before) &&
        !(options.has('LT') && ttl >= before)
      return isWanted ? { next: ttl > 0 ? { ttl } : null, result: 1 } : { result: 0 }
    })
  }

const expireCommand = (unit: Unit, command: string): Command => ({
  keyAt: 0,
  arguments: [2, Infinity],
  direct: (args, now) => {
    if (args.length > 2) return null
    const ttl = ttlOf(unit, args[1], now(), command)
    return ttl > 0 ? { op: 'touch', condition: ALWAYS, ttl } : DELETE
  },
  run: expire(unit, command),
})

/** Builds a handler that reports when a key expires. It replies -2 if the key is missing, and -1 if it never expires. */
const ttlCommand =
  (convert: (ttl: number, now: number) => number) =>
  async ([key = EMPTY_BUFFER]: readonly Buffer[], context: Context): Promise<Reply> => {
    const entry = await context.cache.getEntry(keyOf(context, key))
    if (entry === undefined) return -2
    return entry.ttl === undefined ? -1 : Math.round(convert(entry.ttl, context.now()))
  }

export const keyCommands: Commands = {
  del,
  unlink: del,
  exists,
  touch: exists,
  type: {
    keyAt: 0,
    arguments: [1, 1],
    run: async (names, context) => new StatusReply((await countOf(names, context)) === 0 ? 'none' : 'string'),
  },
  expire: expireCommand('EX', 'expire'),
  pexpire: expireCommand('PX', 'pexpire'),
  expireat: expireCommand('EXAT', 'expireat'),
  pexpireat: expireCommand('PXAT', 'pexpireat'),
  ttl: { keyAt: 0, arguments: [1, 1], run: ttlCommand((ttl) => ttl / 1_000) },
  pttl: { keyAt: 0, arguments: [1, 1], run: ttlCommand((ttl) => ttl) },
  expiretime: { keyAt: 0, arguments: [1, 1], run: ttlCommand((ttl, now) => (now + ttl) / 1_000) },
  pexpiretime: { keyAt: 0, arguments: [1, 1], run: ttlCommand((ttl, now) => now + ttl) },
  persist: {
    keyAt: 0,
    arguments: [1, 1],
    run: ([key = EMPTY_BUFFER], context) =>
      readModifyWrite<Reply>(context, key, (current) =>
        current?.ttl === undefined ? { result: 0 } : { next: { ttl: null }, result: 1 },
      ),
  },
}
