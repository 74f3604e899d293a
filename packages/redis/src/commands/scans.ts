// Commands about all keys of a database.
import { type OperationEvent, QuorateError } from '@quorate/client'
import { isPlaceholder, limits, slotOf, startsWith } from '@quorate/protocol'
import { type Command, type Commands, type Context, hasPrefix } from '../context.ts'
import { failureOf, partialFailure } from '../dispatch/failure-of.ts'
import { matcherOf } from '../keyspace/glob.ts'
import { ALL_SLOTS, hasSlot, rangesWithin } from '../cluster/topology.ts'
import { nameOf } from '../keyspace/key-read.ts'
import { belongsToNativeLock } from '../keyspace/native-locks.ts'
import { bufferOf, OK, type Reply } from '../protocol/reply.ts'
import { integerOf, parseOptions, CommandError, syntaxError, keywordOf } from './arguments.ts'

const EMPTY_BUFFER = Buffer.alloc(0)
/** Keys that are deleted together where everything goes. */
const BATCH = 1_000
const COUNT = 10
/** Names beyond what a client wants that are sent all the same, as they are in the same slots. */
const PAGE_MAX = 10_000
/** RANDOMKEY draws one of so many, from a random slot on: nobody knows how many there are. */
const RANDOMKEY_SAMPLE_SIZE = 100
const MATCHES_PER_CHECK = 16

/** A longer beginning would be no key, in front of which a database may stand. */
const PREFIX_BYTES_MAX = limits.keyBytes - 8

/** Returns what every name that matches begins with: a token may give rights to no other keys. */
const literalPrefixOf = (pattern: Buffer): Buffer => {
  const end = pattern.findIndex((byte) => '*?[\\'.includes(String.fromCodePoint(byte)))
  return pattern.subarray(0, Math.min(end === -1 ? pattern.length : end, PREFIX_BYTES_MAX))
}

/** Returns true for a stored key that belongs to the client's database. */
const isInDatabase = ({ client: { prefix } }: Context, key: Buffer): boolean =>
  prefix.length === 0 ? !hasPrefix(key) : startsWith(key, prefix)

/** Goes through the keys of the client's database, as the client knows them. */
async function* namesOf(
  context: Context,
  literalPrefix: Buffer = EMPTY_BUFFER,
  [from, to]: readonly [first: number, last: number] = [0, limits.slots - 1],
): AsyncGenerator<Buffer> {
  const { cache, overlay, clusterClient, topology } = context
  const { prefix } = context.client
  const start = new Uint8Array(Buffer.concat([prefix, literalPrefix]))
  const ranges = rangesWithin(clusterClient?.listedRanges(topology()) ?? ALL_SLOTS, { first: from, last: to })
  for (const { first, last } of ranges)
    for await (const entry of cache.scan(start, { slots: [first, last] })) {
      const key = bufferOf(entry.key)
      if (belongsToNativeLock(entry) || overlay?.has(nameOf(key)) === true) continue
      if (prefix.length > 0 || !hasPrefix(key)) yield key.subarray(prefix.length)
    }
  for (const key of overlay?.values() ?? [])
    if (key !== null && startsWith(key, start) && hasSlot(ranges, slotOf(key)) && isInDatabase(context, key))
      yield key.subarray(prefix.length)
}

/** Resolves with those of the stored keys that a command about all keys would list. */
async function listedAmong(keys: readonly Buffer[], _: unknown, { cache }: Context): Promise<Buffer[]> {
  const found = [...(await cache.getMany(keys))]
  return found.filter(([key, value]) => !belongsToNativeLock({ key, value })).map(([key]) => key)
}

async function scan([cursor = EMPTY_BUFFER, ...rest]: readonly Buffer[], context: Context): Promise<Reply> {
  const options = parseOptions(rest, { MATCH: 'value', COUNT: 'value', TYPE: 'value' } as const)
  const [pattern, given, type] = ['MATCH', 'COUNT', 'TYPE'].map((name) => options.get(name))
  const count = Buffer.isBuffer(given) ? integerOf(given) : COUNT
  if (count < 1) syntaxError()
  const matches = Buffer.isBuffer(pattern) ? matcherOf(pattern) : () => true
  const isText = !Buffer.isBuffer(type) || type.toString().toLowerCase() === 'string'
  const literalPrefix = Buffer.isBuffer(pattern) ? literalPrefixOf(pattern) : EMPTY_BUFFER
  const page = await pageFrom(context, cursor.toString('latin1'), count, literalPrefix)
  return [page.cursor, isText ? await matching(context, page.names, matches) : []]
}

/** A long pattern may take a millisecond for each long key. */
async function matching(
  { client }: Context,
  names: AsyncIterable<Buffer> | Iterable<Buffer>,
  matches: (name: Buffer) => boolean,
): Promise<Buffer[]> {
  const found: Buffer[] = []
  let count = 0
  for await (const name of names) {
    if (matches(name)) found.push(name)
    count += 1
    if (count % MATCHES_PER_CHECK === 0) await client.slice.yieldIfOver()
  }
  return found
}

interface NamePage {
  readonly cursor: string
  readonly names: readonly Buffer[]
}

/**
 * Reads one page. A cursor is the slot at which the next page begins, so any node can go on from there at any time. Only within a slot of
 * very many keys the cursor is the number of a scan that this node keeps.
 */
async function pageFrom(
  context: Context,
  cursor: string,
  count: number,
  literalPrefix: Buffer,
): Promise<NamePage> {
  const position = /^\d{1,15}$/.test(cursor) ? Number(cursor) : Number.NaN
  if (!(position >= 0)) throw new CommandError('ERR invalid cursor')
  if (position >= limits.slots) {
    const kept = context.cursors.take(String(position - limits.slots), context.cache, context.client.prefix)
    if (kept === null)
      throw new CommandError(
        'ERR the cursor has expired or belongs to another node; restart the scan with cursor 0',
      )
    return nextOf(context, kept, count)
  }
  const names: Buffer[] = []
  let [first, width] = [position, 16]
  while (first < limits.slots && names.length < count) {
    const next = Math.min(limits.slots, first + width)
    const found = namesOf(context, literalPrefix, [first, next - 1])
    for (let one = await found.next(); one.done !== true; one = await found.next())
      if (names.push(one.value) >= count + PAGE_MAX)
        return { cursor: saveCursor(context, restOf(context, found, literalPrefix, next)), names }
    first = next
    width *= 8
  }
  return { cursor: first === limits.slots ? '0' : String(first), names }
}

const saveCursor = ({ cursors, cache, client }: Context, rest: AsyncIterator<Buffer>): string =>
  String(Number(cursors.keep(rest, cache, client.prefix)) + limits.slots)

async function* restOf(
  context: Context,
  found: AsyncIterable<Buffer>,
  literalPrefix: Buffer,
  next: number,
): AsyncGenerator<Buffer> {
  yield* found
  if (next < limits.slots) yield* namesOf(context, literalPrefix, [next, limits.slots - 1])
}

async function nextOf(context: Context, rest: AsyncIterator<Buffer>, count: number): Promise<NamePage> {
  const names: Buffer[] = []
  while (names.length < count) {
    const { done, value } = await rest.next()
    if (done === true) return { cursor: '0', names }
    names.push(value)
  }
  return { cursor: saveCursor(context, rest), names }
}

const isFlushMode = (option: Buffer): boolean => ['SYNC', 'ASYNC'].includes(keywordOf(option))

/**
 * Deletes the keys of all slots, also on the port for cluster clients. A client may know too few nodes after one of them has restarted, and
 * must not hear OK while keys stay.
 */
async function flush(args: readonly Buffer[], context: Context, isAll: boolean): Promise<Reply> {
  if (!args.every(isFlushMode)) return syntaxError()
  const { cache, overlay } = context
  const batch: Buffer[] = []
  let hasStarted = (overlay?.size ?? 0) > 0
  const clear = async (): Promise<void> => {
    const results = [...(await cache.delMany(batch.splice(0))).values()]
    hasStarted ||= results.some((end) => !(end instanceof QuorateError) || end.outcome === 'unknown')
    for (const end of results) if (typeof end !== 'boolean') throw end
  }
  try {
    for await (const key of keysOf(context, isAll))
      if (overlay?.has(nameOf(key)) !== true && batch.push(key) >= BATCH) await clear()
    await clear()
    return OK
  } catch (error) {
    if (hasStarted && error instanceof QuorateError) return partialFailure(failureOf(error))
    throw error
  }
}

const flushCommand = (isAll: boolean): Command => ({
  arguments: [0, 1],
  run: (given, context) => flush(given, context, isAll),
  databaseWide: async (keys, given, context) => {
    if (!given.every(isFlushMode)) return []
    const own = keys.filter((key) => isAll || isInDatabase(context, key))
    const values = await context.cache.getMany(own)
    await context.cache.delMany(own.filter((key) => !belongsToNativeLock({ key, value: values.get(key) })))
    return []
  },
})

/**
 * Goes through the keys of one database, or of all, as the cluster has them. Keys that somebody is loading belong to them, though scans
 * leave those out: otherwise a value loaded before the command would come back.
 */
async function* keysOf({ cache, client: { prefix } }: Context, isAll: boolean): AsyncGenerator<Buffer> {
  const found: Buffer[] = []
  const observer = ({ result }: OperationEvent): void => {
    if (result?.type !== 'page') return
    for (const { key, value } of result.entries)
      if (value.type === 'bytes' && isPlaceholder(value.bytes)) found.push(Buffer.from(key))
  }
  const isOwn = (key: Buffer): boolean => isAll || prefix.length > 0 || !hasPrefix(key)
  const entries = cache.scan(isAll ? new Uint8Array() : new Uint8Array(prefix), { observer })
  for (let isOver = false; !isOver;) {
    const next = await entries.next()
    if (next.done === true) isOver = true
    else if (!belongsToNativeLock(next.value)) found.push(Buffer.from(next.value.key))
    yield* found.splice(0).filter(isOwn)
  }
}

export const scanCommands: Commands = {
  keys: {
    databaseWide: listedAmong,
    arguments: [1, 1],
    run: ([pattern = EMPTY_BUFFER], context) =>
      matching(context, namesOf(context, literalPrefixOf(pattern)), matcherOf(pattern)),
  },
  scan: { databaseWide: listedAmong, arguments: [1, Infinity], run: scan },
  randomkey: {
    databaseWide: listedAmong,
    arguments: [0, 0],
    run: async (_, context) => {
      const names: Buffer[] = []
      const start = Math.floor(Math.random() * limits.slots)
      for await (const name of namesOf(context, EMPTY_BUFFER, [start, limits.slots - 1]))
        if (names.push(name) === RANDOMKEY_SAMPLE_SIZE) break
      if (names.length < RANDOMKEY_SAMPLE_SIZE)
        for await (const name of namesOf(context)) if (names.push(name) === RANDOMKEY_SAMPLE_SIZE) break
      return names[Math.floor(Math.random() * names.length)] ?? null
    },
  },
  dbsize: {
    databaseWide: listedAmong,
    arguments: [0, 0],
    run: async (_, context) => {
      let count = 0
      const names = namesOf(context)
      while ((await names.next()).done !== true) count += 1
      return count
    },
  },
  flushdb: flushCommand(false),
  flushall: flushCommand(true),
}
