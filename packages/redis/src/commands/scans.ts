// Commands that operate on all keys of a database.
import {
  areFlushOptions,
  CommandError,
  EMPTY_BUFFER,
  integerOf,
  limitOf,
  parseOptions,
  prefixOf,
  syntaxError,
} from '@quorate/redis-commands'
import {
  compareBytes,
  DATABASES,
  ErrorReply,
  isLongKey,
  limits,
  type Reply,
  type ScanCursor,
  slotOf,
} from '@quorate/protocol'
import { ALL_SLOTS, rangesWithin, type SlotRange } from '../cluster/topology.ts'
import { type PortCommand, type Commands, type Context, keyOf } from '../context.ts'
import { countDatabase } from '../keyspace/count-keys.ts'
import { flushKeys } from '../keyspace/flush.ts'
import { matcherOf } from '../keyspace/glob.ts'
import { namesAtOneMoment } from '../keyspace/key-snapshot.ts'
import { type NameFilter, listedSlots, listNames } from '../keyspace/list-names.ts'
import { keysInProgram } from '../programs/database-wide.ts'
import { programOf } from '../programs/prepare.ts'
import { runOne } from '../programs/run-program.ts'
import { errorReplyOf } from '../protocol/failure-of.ts'
import type { CommandReply } from '../protocol/reply.ts'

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
/** The work with which a `KEYS` divides all slots by their shards. */
const LISTING_START_US = 1_000

/** With the database's prefix, a scan's prefix stays short enough for the nodes of every release. */
const PREFIX_BYTES_MAX = limits.shortKeyBytes - prefixOf(DATABASES - 1).length

/**
 * Returns the pattern's prefix before its first wildcard. Scans are restricted to this prefix, because the token may have no access to
 * other keys.
 */
const literalPrefixOf = (pattern: Buffer): Buffer => {
  const end = pattern.findIndex((byte) => '*?[\\'.includes(String.fromCodePoint(byte)))
  return pattern.subarray(0, Math.min(end === -1 ? pattern.length : end, PREFIX_BYTES_MAX))
}

function filterOf(whole: Buffer): NameFilter {
  const literalPrefix = literalPrefixOf(whole)
  const pattern = whole.subarray(literalPrefix.length)
  return pattern.length > limits.scanPatternBytes ? { literalPrefix } : { literalPrefix, pattern }
}

async function scan([cursor = EMPTY_BUFFER, ...rest]: readonly Buffer[], context: Context): Promise<Reply> {
  const options = parseOptions(rest, { MATCH: 'value', COUNT: 'value', TYPE: 'value' } as const)
  const [pattern, given, type] = ['MATCH', 'COUNT', 'TYPE'].map((name) => options.get(name))
  const count = Buffer.isBuffer(given) ? integerOf(given) : COUNT
  if (count < 1) syntaxError()
  const matches = Buffer.isBuffer(pattern) ? matcherOf(pattern) : () => true
  const filter = {
    ...(Buffer.isBuffer(pattern) && filterOf(pattern)),
    ...(Buffer.isBuffer(type) && { type: type.toString().toLowerCase() }),
  }
  const number = cursorNumberOf(cursor.toString('latin1'))
  const slots =
    context.clusterClient?.scannedRanges(number === 0, context.topology(), context.now()) ?? ALL_SLOTS
  const page = await pageFrom(context, number, slots, count, filter)
  if (page.cursor === '0') context.clusterClient?.scanEnded()
  return [page.cursor, noteListed(context, slots, await matching(context, page.names, matches))]
}

function cursorNumberOf(cursor: string): number {
  const number = /^\d{1,16}$/.test(cursor) ? Number(cursor) : Number.NaN
  if (!Number.isSafeInteger(number)) throw new CommandError('ERR invalid cursor')
  return number
}

/** Returns the names, for which the connection now gets no MOVED (docs/internals/redis-port.md, "Cluster clients"). */
function noteListed(context: Context, slots: readonly SlotRange[], names: Buffer[]): Buffer[] {
  const { clusterClient } = context
  if (clusterClient === undefined) return names
  const [topology, now] = [context.topology(), context.now()]
  if (clusterClient.listsForeignSlots(slots, topology))
    for (const name of names) clusterClient.listed(slotOf(name), topology, now)
  return names
}

/** Filters the keys, yielding to the event loop regularly, because a long pattern can take milliseconds for one key. */
async function matching(
  { client }: Context,
  names: readonly Buffer[],
  matches: (name: Buffer) => boolean,
): Promise<Buffer[]> {
  const found: Buffer[] = []
  for (const [at, name] of names.entries()) {
    if (matches(name)) found.push(name)
    if ((at + 1) % MATCHES_PER_CHECK === 0 || isLongKey(name)) await client.slice.yieldIfOver()
  }
  return found
}

/**
 * Reads the keys for one SCAN. A cursor is normally the slot at which the next SCAN starts. Only when a SCAN ends among very large slots
 * does the cursor also stand for a key within its slot.
 */
async function pageFrom(
  context: Context,
  number: number,
  slots: readonly SlotRange[],
  count: number,
  filter: NameFilter,
): Promise<{ readonly cursor: string; readonly names: readonly Buffer[] }> {
  const position = await context.cursors.positionOf(number)
  const isResumed = position.after.length > 0
  const examinedMax = Math.max(EXAMINED_MIN, 10 * count)
  // A resumed scan has lost its slot boundary already, so it gains nothing by exceeding COUNT.
  const excess = isResumed ? 0 : EXAMINED_EXCESS_MAX
  const names: Buffer[] = []
  let examined = 0
  // The slots of other nodes would look empty, and make the ranges below far too wide.
  const reported = slots.find(({ last }) => last >= position.slot)?.first ?? 0
  const start = isResumed ? position.slot : Math.max(position.slot, reported)
  for (let first = start, width = isResumed ? 1 : FIRST_SLOTS; ;) {
    const end = Math.min(limits.slots, first + width)
    const ranges = rangesWithin(slots, { first, last: end - 1 })
    for await (const page of listNames(context, filter, ranges, position.after)) {
      for (const name of page.names) names.push(name)
      examined += page.examined
      const stop = page.listedUpTo
      const isEnough = names.length >= count + excess || examined >= examinedMax + excess
      // A cursor that has not moved would make the client loop for ever.
      if (isEnough && stop !== null && (stop.slot > start || compareBytes(stop.after, position.after) > 0))
        return { cursor: context.cursors.cursorAt(stop), names: namesBefore(stop, names, context) }
    }
    if (end === limits.slots) return { cursor: '0', names }
    const done = Math.max(names.length / count, examined / examinedMax)
    if (isResumed || done >= 1) return { cursor: String(end), names }
    first = end
    // Take as many slots as should do the rest of the work, but grow slowly, because a few slots say little about the others.
    width = Math.max(FIRST_SLOTS, Math.ceil((end - start) * Math.min(8, 1 / done - 1)))
  }
}

/** Shards are listed side by side, so some keys may lie beyond the position. A later SCAN returns those. */
const namesBefore = ({ slot, after }: ScanCursor, names: readonly Buffer[], context: Context): Buffer[] =>
  names.filter((name) => {
    const key = keyOf(context, name)
    return (slotOf(key) - slot || compareBytes(key, after)) <= 0
  })

async function keys([pattern = EMPTY_BUFFER]: readonly Buffer[], context: Context): Promise<CommandReply> {
  await context.listingStarts.take(LISTING_START_US)
  const matches = matcherOf(pattern)
  const filter = filterOf(pattern)
  if (!context.client.settings.isCluster) {
    const snapshot =
      (await namesAtOneMoment(context, filter, (names) => matching(context, names, matches))) ??
      (await namesFromProgram(pattern, context))
    if (snapshot !== null) return snapshot
  }
  const found: Buffer[] = []
  const slots = listedSlots(context)
  for await (const { names } of listNames(context, filter, slots))
    for (const name of noteListed(context, slots, await matching(context, names, matches))) found.push(name)
  return found
}

/** The shard's writes wait for this program, so it is the last resort. Resolves with null if the keys exceed its limits. */
async function namesFromProgram(pattern: Buffer, context: Context): Promise<CommandReply | null> {
  const program = programOf([keysInProgram(pattern, context.client.database)], context)
  const reply = await runOne(context, program).catch(errorReplyOf)
  return reply instanceof ErrorReply && limitOf(reply) !== null ? null : reply
}

async function randomKey(_: readonly Buffer[], context: Context): Promise<Reply> {
  const sample: Buffer[] = []
  const start = Math.floor(context.runtime.random.next() * limits.slots)
  const filter = { limit: RANDOMKEY_SAMPLE_SIZE }
  for (const range of [
    { first: start, last: limits.slots - 1 },
    { first: 0, last: start - 1 },
  ]) {
    for await (const { names } of listNames(context, filter, rangesWithin(listedSlots(context), range)))
      if (sample.push(...names) >= RANDOMKEY_SAMPLE_SIZE) break
    if (sample.length >= RANDOMKEY_SAMPLE_SIZE) break
  }
  const chosen = sample.splice(Math.floor(context.runtime.random.next() * sample.length), 1)
  return noteListed(context, ALL_SLOTS, chosen)[0] ?? null
}

const flushCommand = (isAll: boolean): PortCommand => ({
  arguments: [0, Infinity],
  run: async (given, context) => {
    const reply = areFlushOptions(given) ? await flushKeys(context, isAll) : syntaxError()
    context.tracking.node.flushed(context.tracking.token)
    return reply
  },
  databaseWide: true,
})

export const scanCommands: Commands = {
  keys: { databaseWide: true, isReadOnly: true, arguments: [1, 1], run: keys },
  scan: { databaseWide: true, isReadOnly: true, arguments: [1, Infinity], run: scan },
  randomkey: { databaseWide: true, isReadOnly: true, arguments: [0, 0], run: randomKey },
  dbsize: {
    databaseWide: true,
    isReadOnly: true,
    arguments: [0, 0],
    run: (_, context) => countDatabase(context),
  },
  flushdb: flushCommand(false),
  flushall: flushCommand(true),
}
