// Commands that operate on all keys of a database.
import {
  CommandError,
  DATABASES,
  EMPTY_BUFFER,
  integerOf,
  keywordOf,
  parseOptions,
  prefixOf,
  type Reply,
  syntaxError,
} from '@quorate/commands'
import { databaseOfKey, limits } from '@quorate/protocol'
import type { Command, Commands, Context, OpenScan } from '../context.ts'
import { countDatabase } from '../keyspace/count-keys.ts'
import { flushKeys } from '../keyspace/flush.ts'
import { matcherOf } from '../keyspace/glob.ts'
import { type KeyFilter, listNames, reportedSlots } from '../keyspace/list-names.ts'

const COUNT = 10
/** The number of slots with which a SCAN begins. */
const FIRST_SLOTS = 16
/** A SCAN begins no further slots once the shards have examined this many slots and rows, or ten times COUNT if that is more. */
const EXAMINED_MIN = 2_000
/** A SCAN may examine this many more slots and rows, so that it can end at a slot boundary. */
const EXAMINED_EXCESS_MAX = 10_000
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

const [LIST_KEYS, FLUSH_KEYS] = [Buffer.from('listkeys'), Buffer.from('flushkeys')]

const listedAmong = (stored: readonly Buffer[]): Buffer[] => [LIST_KEYS, ...stored]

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
  names: readonly Buffer[],
  matches: (name: Buffer) => boolean,
): Promise<Buffer[]> {
  const found: Buffer[] = []
  for (const [at, name] of names.entries()) {
    if (matches(name)) found.push(name)
    if ((at + 1) % MATCHES_PER_CHECK === 0) await client.slice.yieldIfOver()
  }
  return found
}

/**
 * Reads the keys for one SCAN. A cursor is normally the slot at which the next SCAN starts, so any node can resume the scan at any time.
 * Only when a SCAN ends among very large slots does the cursor identify an open scan that this node keeps in memory.
 */
async function pageFrom(
  context: Context,
  cursor: string,
  count: number,
  filter: KeyFilter,
): Promise<{ readonly cursor: string; readonly names: readonly Buffer[] }> {
  const position = /^\d{1,15}$/.test(cursor) ? Number(cursor) : Number.NaN
  if (!(position >= 0)) throw new CommandError('ERR invalid cursor')
  const isResumed = position >= limits.slots
  const examinedMax = Math.max(EXAMINED_MIN, 10 * count)
  // A resumed scan has lost its slot boundary already, so it gains nothing by exceeding COUNT.
  const excess = isResumed ? 0 : EXAMINED_EXCESS_MAX
  const open = (first: number, width: number): OpenScan => {
    const end = Math.min(limits.slots, first + width)
    return { pages: listNames(context, filter, [{ first, last: end - 1 }]), end }
  }
  const names: Buffer[] = []
  let examined = 0
  // The slots of other nodes would look empty, and make the ranges below far too wide.
  const start = Math.max(position, reportedSlots(context).find(({ last }) => last >= position)?.first ?? 0)
  let range = isResumed ? takeScan(context, position) : open(start, FIRST_SLOTS)
  for (;;) {
    const page = await range.pages.next()
    if (page.done !== true) {
      for (const name of page.value.names) names.push(name)
      examined += page.value.examined
      if (names.length >= count + excess || examined >= examinedMax + excess)
        return { cursor: keepScan(context, range), names }
      continue
    }
    const { end } = range
    if (end === limits.slots) return { cursor: '0', names }
    const done = Math.max(names.length / count, examined / examinedMax)
    if (isResumed || done >= 1) return { cursor: String(end), names }
    // Take as many slots as should do the rest of the work, but grow slowly, because a few slots say little about the others.
    range = open(end, Math.max(FIRST_SLOTS, Math.ceil((end - start) * Math.min(8, 1 / done - 1))))
  }
}

const keepScan = ({ cursors, cache, client }: Context, open: OpenScan): string =>
  String(Number(cursors.keep(open, cache, prefixOf(client.database))) + limits.slots)

function takeScan({ cursors, cache, client }: Context, position: number): OpenScan {
  const kept = cursors.take(String(position - limits.slots), cache, prefixOf(client.database))
  if (kept !== null) return kept
  throw new CommandError(
    'ERR the cursor has expired or belongs to another node; restart the scan with cursor 0',
  )
}

async function keys([pattern = EMPTY_BUFFER]: readonly Buffer[], context: Context): Promise<Reply> {
  const matches = matcherOf(pattern)
  const found: Buffer[] = []
  for await (const { names } of listNames(context, { literalPrefix: literalPrefixOf(pattern) }))
    for (const name of await matching(context, names, matches)) found.push(name)
  return found
}

async function randomKey(_: readonly Buffer[], context: Context): Promise<Reply> {
  const sample: Buffer[] = []
  const start = Math.floor(Math.random() * limits.slots)
  const filter = { limit: RANDOMKEY_SAMPLE_SIZE }
  for (const range of [
    { first: start, last: limits.slots - 1 },
    { first: 0, last: start - 1 },
  ]) {
    for await (const { names } of listNames(context, filter, [range]))
      if (sample.push(...names) >= RANDOMKEY_SAMPLE_SIZE) break
    if (sample.length >= RANDOMKEY_SAMPLE_SIZE) break
  }
  return sample[Math.floor(Math.random() * sample.length)] ?? null
}

const isFlushMode = (option: Buffer): boolean => ['SYNC', 'ASYNC'].includes(keywordOf(option))

const flushCommand = (isAll: boolean): Command => ({
  arguments: [0, 1],
  run: (given, context) => (given.every(isFlushMode) ? flushKeys(context, isAll) : syntaxError()),
  databaseWide: (stored, given, database) => [
    FLUSH_KEYS,
    ...stored.filter((key) => given.every(isFlushMode) && (isAll || databaseOfKey(key) === database)),
  ],
})

export const scanCommands: Commands = {
  keys: { databaseWide: listedAmong, isReadOnly: true, arguments: [1, 1], run: keys },
  scan: { databaseWide: listedAmong, isReadOnly: true, arguments: [1, Infinity], run: scan },
  randomkey: { databaseWide: listedAmong, isReadOnly: true, arguments: [0, 0], run: randomKey },
  dbsize: {
    databaseWide: listedAmong,
    isReadOnly: true,
    arguments: [0, 0],
    run: (_, context) => countDatabase(context),
  },
  flushdb: flushCommand(false),
  flushall: flushCommand(true),
}
