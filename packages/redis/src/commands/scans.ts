// Commands that operate on all keys of a database.
import { type OperationEvent, QuorateError } from '@quorate/client'
import {
  belongsToNativeLock,
  bufferOf,
  CommandError,
  DATABASES,
  EMPTY_BUFFER,
  integerOf,
  isPinnedDatabase,
  keywordOf,
  OK,
  parseOptions,
  prefixOf,
  type Reply,
  syntaxError,
} from '@quorate/commands'
import { isPlaceholder, isTagStateKey, limits, slotOf, startsWith } from '@quorate/protocol'
import { ALL_SLOTS, hasSlot, rangesWithin } from '../cluster/topology.ts'
import { type Command, type Commands, type Context, hasPrefix } from '../context.ts'
import { failureOf, partialFailure } from '../dispatch/failure-of.ts'
import { typeOfDecoded } from '../keyspace/codec.ts'
import { matcherOf } from '../keyspace/glob.ts'
import { nameOf } from '../keyspace/key-read.ts'

/** The number of keys that FLUSHDB and FLUSHALL delete per batch. */
const BATCH = 1_000
const COUNT = 10
/** A SCAN page may exceed COUNT by this many keys, so that it can end at a slot boundary. */
const PAGE_MAX = 10_000
/** The total number of keys is unknown, so RANDOMKEY picks from a sample of this many keys, starting at a random slot. */
const RANDOMKEY_SAMPLE_SIZE = 100
const MATCHES_PER_CHECK = 16

/** Reserves space for the database prefix within the maximum key length. */
const PREFIX_BYTES_MAX = limits.keyBytes - prefixOf(DATABASES - 1).length

/**
 * Returns the pattern's prefix before its first wildcard. Scans are restricted to this prefix, because the token may have no access to
 * other keys.
 */
const literalPrefixOf = (pattern: Buffer): Buffer => {
  const end = pattern.findIndex((byte) => '*?[\\'.includes(String.fromCodePoint(byte)))
  return pattern.subarray(0, Math.min(end === -1 ? pattern.length : end, PREFIX_BYTES_MAX))
}

/** Returns true for a stored key that belongs to the database. */
const isInDatabase = (database: number, key: Buffer): boolean =>
  database === 0 ? !hasPrefix(key) : startsWith(key, prefixOf(database))

/** Selects the keys of a scan. */
interface KeyFilter {
  readonly literalPrefix?: Buffer
  readonly type?: string
}

/** Returns the first and last slot in which the database can have keys. */
function slotsOf(database: number): readonly [number, number] {
  const slot = slotOf(prefixOf(database))
  return isPinnedDatabase(database) ? [slot, slot] : [0, limits.slots - 1]
}

/** Iterates over the keys of the client's database, without the database prefix. */
async function* namesOf(
  context: Context,
  { literalPrefix = EMPTY_BUFFER, type }: KeyFilter = {},
  [from, to]: readonly [first: number, last: number] = [0, limits.slots - 1],
): AsyncGenerator<Buffer> {
  const { cache, overlay, clusterClient, topology } = context
  const { database } = context.client
  const prefix = prefixOf(database)
  const [lowest, highest] = slotsOf(database)
  if (to < lowest || from > highest) return
  const start = new Uint8Array(Buffer.concat([prefix, literalPrefix]))
  const ranges = rangesWithin(clusterClient?.listedRanges(topology()) ?? ALL_SLOTS, {
    first: Math.max(from, lowest),
    last: Math.min(to, highest),
  })
  for (const { first, last } of ranges)
    for await (const entry of cache.scan(start, { slots: [first, last] })) {
      const key = bufferOf(entry.key)
      if (belongsToNativeLock(entry) || overlay?.has(nameOf(key)) === true) continue
      if (type !== undefined && typeOfDecoded(entry.value) !== type) continue
      if (isInDatabase(database, key)) yield key.subarray(prefix.length)
    }
  for (const listed of overlay?.values() ?? []) {
    if (listed === null || (type ?? listed.type) !== listed.type) continue
    const { key } = listed
    if (startsWith(key, start) && hasSlot(ranges, slotOf(key)) && isInDatabase(database, key))
      yield key.subarray(prefix.length)
  }
}

const [LIST_KEYS, FLUSH_KEYS] = [Buffer.from('listkeys'), Buffer.from('flushkeys')]

const listedAmong = (keys: readonly Buffer[]): Buffer[] => [LIST_KEYS, ...keys]

async function scan([cursor = EMPTY_BUFFER, ...rest]: readonly Buffer[], context: Context): Promise<Reply> {
  const options = parseOptions(rest, { MATCH: 'value', COUNT: 'value', TYPE: 'value' } as const)
  const [pattern, given, type] = ['MATCH', 'COUNT', 'TYPE'].map((name) => options.get(name))
  const count = Buffer.isBuffer(given) ? integerOf(given) : COUNT
  if (count < 1) syntaxError()
  const matches = Buffer.isBuffer(pattern) ? matcherOf(pattern) : () => true
  const filter = {
    ...(Buffer.isBuffer(pattern) && { literalPrefix: literalPrefixOf(pattern) }),
    ...(Buffer.isBuffer(type) && { type: type.toString().toLowerCase() }),
  }
  const page = await pageFrom(context, cursor.toString('latin1'), count, filter)
  return [page.cursor, await matching(context, page.names, matches)]
}

/** Filters the keys, yielding to the event loop regularly, because a long pattern can take a millisecond per long key. */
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
 * Reads one page. A cursor is normally the slot at which the next page starts, so any node can resume the scan at any time. Only when a
 * page ends inside a very large slot does the cursor identify an open scan that this node keeps in memory.
 */
async function pageFrom(
  context: Context,
  cursor: string,
  count: number,
  filter: KeyFilter,
): Promise<NamePage> {
  const position = /^\d{1,15}$/.test(cursor) ? Number(cursor) : Number.NaN
  if (!(position >= 0)) throw new CommandError('ERR invalid cursor')
  if (position >= limits.slots) {
    const kept = context.cursors.take(
      String(position - limits.slots),
      context.cache,
      prefixOf(context.client.database),
    )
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
    const found = namesOf(context, filter, [first, next - 1])
    for (let one = await found.next(); one.done !== true; one = await found.next())
      if (names.push(one.value) >= count + PAGE_MAX)
        return { cursor: saveCursor(context, restOf(context, found, filter, next)), names }
    first = next
    width *= 8
  }
  return { cursor: first === limits.slots ? '0' : String(first), names }
}

const saveCursor = ({ cursors, cache, client }: Context, rest: AsyncIterator<Buffer>): string =>
  String(Number(cursors.keep(rest, cache, prefixOf(client.database))) + limits.slots)

async function* restOf(
  context: Context,
  found: AsyncIterable<Buffer>,
  filter: KeyFilter,
  next: number,
): AsyncGenerator<Buffer> {
  yield* found
  if (next < limits.slots) yield* namesOf(context, filter, [next, limits.slots - 1])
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
 * Deletes the keys of all slots, even on the cluster port. A client may not know every node after a restart, and must not get OK while keys
 * remain.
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
  databaseWide: (keys, given, database) => [
    FLUSH_KEYS,
    ...keys.filter((key) => given.every(isFlushMode) && (isAll || isInDatabase(database, key))),
  ],
})

/**
 * Iterates over the stored keys (with their database prefix) of one or all databases. Unlike a normal scan, it includes keys that
 * `getOrSet` is loading. Otherwise a value loaded before the flush could be stored after it.
 */
async function* keysOf({ cache, client: { database } }: Context, isAll: boolean): AsyncGenerator<Buffer> {
  const found: Buffer[] = []
  const observer = ({ result }: OperationEvent): void => {
    if (result?.type !== 'page') return
    for (const { key, value } of result.entries)
      // Scans also hide tag state, which would otherwise stay for ever if its entries had no time to live.
      if (isTagStateKey(key) || (value.type === 'bytes' && isPlaceholder(value.bytes)))
        found.push(Buffer.from(key))
  }
  const isOwn = (key: Buffer): boolean => isAll || isInDatabase(database, key)
  const entries = cache.scan(isAll ? new Uint8Array() : new Uint8Array(prefixOf(database)), { observer })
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
    isReadOnly: true,
    arguments: [1, 1],
    run: ([pattern = EMPTY_BUFFER], context) =>
      matching(context, namesOf(context, { literalPrefix: literalPrefixOf(pattern) }), matcherOf(pattern)),
  },
  scan: { databaseWide: listedAmong, isReadOnly: true, arguments: [1, Infinity], run: scan },
  randomkey: {
    databaseWide: listedAmong,
    isReadOnly: true,
    arguments: [0, 0],
    run: async (_, context) => {
      const names: Buffer[] = []
      const start = Math.floor(Math.random() * limits.slots)
      for await (const name of namesOf(context, {}, [start, limits.slots - 1]))
        if (names.push(name) === RANDOMKEY_SAMPLE_SIZE) break
      if (names.length < RANDOMKEY_SAMPLE_SIZE)
        for await (const name of namesOf(context)) if (names.push(name) === RANDOMKEY_SAMPLE_SIZE) break
      return names[Math.floor(Math.random() * names.length)] ?? null
    },
  },
  dbsize: {
    databaseWide: listedAmong,
    isReadOnly: true,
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
