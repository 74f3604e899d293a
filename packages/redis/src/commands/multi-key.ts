// Commands that change several keys.
import { QuorateError } from '@quorate/client'
import { inBatches } from '../keyspace/batches.ts'
import { type Commands, type Context, keyOf, prefixOf } from '../context.ts'
import { PendingTransaction } from '../multi/pending-transaction.ts'
import { failureOf, failureOfSome } from '../dispatch/failure-of.ts'
import { ErrorReply, OK, type Reply } from '../protocol/reply.ts'
import { checkSlots, groupBySlot } from '../cluster/slots.ts'
import { atomically } from '../multi/atomically.ts'
import { valueOf } from '../keyspace/values.ts'
import { parseDatabase, parseOptions, CommandError } from './arguments.ts'

const EMPTY_BUFFER = Buffer.alloc(0)

interface Pair {
  readonly key: Buffer
  readonly text: Buffer
}

/** Parses the key-value pairs. If a key is repeated, its last value wins. */
function pairsOf(args: readonly Buffer[], context: Context, command: string): Pair[] {
  if (args.length % 2 !== 0) throw new CommandError(`ERR wrong number of arguments for '${command}' command`)
  const pairs = new Map<string, Pair>()
  for (let at = 0; at < args.length; at += 2) {
    const key = keyOf(context, args[at] ?? EMPTY_BUFFER)
    pairs.set(key.toString('latin1'), { key, text: args[at + 1] ?? EMPTY_BUFFER })
  }
  return [...pairs.values()]
}

/** MSET is atomic within each slot, but not across slots. */
async function mset(args: readonly Buffer[], context: Context): Promise<Reply> {
  const pairs = pairsOf(args, context, 'mset')
  const write = (some: readonly Pair[]): Promise<Reply> =>
    atomically<Reply>(context, async ({ cache }) => {
      for (const { key, text } of some) await cache.set(key, valueOf(text))
      return OK
    })
  if (context.cache instanceof PendingTransaction) return write(pairs)
  const writeOrFail = (some: readonly Pair[]): Promise<Reply> =>
    write(some).catch((error: unknown) => {
      if (error instanceof QuorateError) return failureOf(error)
      throw error
    })
  const slots = [...groupBySlot(pairs, ({ key }) => key).values()]
  const results = await inBatches(slots, (some) => Promise.all(some.map(writeOrFail)))
  return (
    failureOfSome(
      results.filter((end) => end instanceof ErrorReply),
      results.length,
    ) ?? OK
  )
}

const msetnx = (args: readonly Buffer[], context: Context): Promise<Reply> => {
  const pairs = pairsOf(args, context, 'msetnx')
  checkSlots(pairs.map(({ key }) => key))
  return atomically<Reply>(context, async ({ cache }) => {
    if ((await cache.getMany(pairs.map(({ key }) => key))).size > 0) return 0
    for (const { key, text } of pairs) await cache.set(key, valueOf(text))
    return 1
  })
}

/** Builds a handler that copies a key's value and ttl to another key. */
const copyCommand =
  (specOf: (rest: readonly Buffer[]) => CopySpec) =>
  (
    [from = EMPTY_BUFFER, to = EMPTY_BUFFER, ...rest]: readonly Buffer[],
    context: Context,
  ): Promise<Reply> => {
    const spec = specOf(rest)
    const source = keyOf(context, from)
    const target = spec.database === undefined ? keyOf(context, to) : Buffer.concat([spec.database, to])
    checkSlots([source, target])
    const isSame = source.equals(target)
    if (isSame && spec.refusesSame) throw new CommandError('ERR source and destination objects are the same')
    return atomically<Reply>(context, async ({ cache }) => {
      const entry = await cache.getEntry(source)
      if (entry === undefined) {
        if (spec.requiresSource) throw new CommandError('ERR no such key')
        return 0
      }
      if (spec.keepsTarget && (await cache.getEntry(target)) !== undefined) return 0
      if (!isSame) {
        await cache.set(target, entry.value, entry.ttl === undefined ? {} : { ttl: entry.ttl })
        if (spec.moves) await cache.del(source)
      }
      return spec.done
    })
  }

interface CopySpec {
  readonly done: Reply
  readonly moves: boolean
  readonly keepsTarget: boolean
  readonly requiresSource: boolean
  readonly refusesSame: boolean
  /** The key prefix of the destination database, if the command specifies a database. */
  readonly database?: Buffer
}

const renamed = { moves: true, requiresSource: true, refusesSame: false }

export const multiKeyCommands: Commands = {
  mset: { keys: 'every second', arguments: [2, Infinity], split: { writes: true, reply: 'ok' }, run: mset },
  msetnx: { keys: 'every second', arguments: [2, Infinity], run: msetnx },
  rename: {
    keys: 'first two',
    arguments: [2, 2],
    run: copyCommand(() => ({ ...renamed, done: OK, keepsTarget: false })),
  },
  renamenx: {
    keys: 'first two',
    arguments: [2, 2],
    run: copyCommand(() => ({ ...renamed, done: 1, keepsTarget: true })),
  },
  copy: {
    keys: 'first two',
    arguments: [2, Infinity],
    run: copyCommand((rest) => {
      const options = parseOptions(rest, { REPLACE: 'flag', DB: 'value' } as const)
      const database = options.get('DB')
      return {
        done: 1,
        moves: false,
        keepsTarget: !options.has('REPLACE'),
        requiresSource: false,
        refusesSame: true,
        ...(Buffer.isBuffer(database) && { database: prefixOf(parseDatabase(database)) }),
      }
    }),
  },
}
