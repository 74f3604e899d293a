// Commands that read and write strings.
import {
  readModifyWrite,
  type Decision,
  type CurrentValue,
  type NextValue,
} from '../keyspace/read-modify-write.ts'
import { ALWAYS, type Command, type Commands, type Context, type Direct, keyOf } from '../context.ts'
import { valuesTooLarge } from '../keyspace/key-read.ts'
import { readMany } from '../keyspace/many-keys.ts'
import { OK, type Reply, REPLY_BYTES_MAX } from '../protocol/reply.ts'
import { pinIfSmall, writePinned } from '../keyspace/pinned-writes.ts'
import { storedValueOf, toRedisString, STRING_BYTES_MAX, valueOf } from '../keyspace/values.ts'
import { futureTtlOf, units } from './ttl.ts'
import { integerOf, oneOf, parseOptions, CommandError, syntaxError, keywordOf } from './arguments.ts'

const EMPTY_BUFFER = Buffer.alloc(0)

async function get(context: Context, key: Buffer): Promise<Buffer | null> {
  const value = await context.cache.get(keyOf(context, key))
  return value === undefined ? null : toRedisString(value)
}

async function mget(names: readonly Buffer[], context: Context): Promise<Reply> {
  const strings = names.map((): Buffer | null => null)
  let bytes = 0
  await readMany(
    context,
    names.map((name) => keyOf(context, name)),
    { withValues: true },
    (index, value) => {
      const text = toRedisString(value)
      bytes += text.length
      if (bytes > REPLY_BYTES_MAX) throw new CommandError(valuesTooLarge)
      strings[index] = text
    },
  )
  return strings
}

const setOptions = {
  ...Object.fromEntries(units.map((unit) => [unit, 'value' as const])),
  NX: 'flag',
  XX: 'flag',
  IFEQ: 'value',
  GET: 'flag',
  KEEPTTL: 'flag',
} as const

async function set(
  [key = EMPTY_BUFFER, text = EMPTY_BUFFER, ...rest]: readonly Buffer[],
  context: Context,
): Promise<Reply> {
  const options = parseOptions(rest, setOptions)
  const wanted = oneOf(options, 'NX', 'XX', 'IFEQ')
  const match = options.get('IFEQ')
  const unit = oneOf(options, ...units, 'KEEPTTL') as (typeof units)[number] | 'KEEPTTL' | null
  const given = unit === null ? undefined : options.get(unit)
  const ttl =
    unit === null || unit === 'KEEPTTL' || given === true
      ? undefined
      : futureTtlOf(unit, given, context.now(), 'set')
  // If the expiry time is in the past, Redis accepts the write and the key expires immediately.
  const isExpired = ttl !== undefined && ttl <= 0
  if (!options.has('GET') && unit !== 'KEEPTTL' && !isExpired) {
    const expiry = ttl === undefined ? {} : { ttl }
    if (wanted === 'NX') return setIfAbsent(context, key, { text, ...expiry, answers: [OK, null] })
    if (wanted === null) {
      const isLock = context.isInScript === true && ttl !== undefined
      await context.cache.set(keyOf(context, key), valueOf(text), {
        ...expiry,
        ...(isLock && pinIfSmall(text)),
      })
      return OK
    }
  }
  return readModifyWrite<Reply>(context, key, (current) => {
    const isWanted = Buffer.isBuffer(match)
      ? current?.text.equals(match) === true
      : wanted === null || (wanted === 'NX') === (current === null)
    const result = options.has('GET') ? (current?.text ?? null) : isWanted ? OK : null
    if (!isWanted) return { result }
    if (isExpired) return { next: null, result }
    if (unit === 'KEEPTTL') return { next: { text }, result }
    return { next: { text, ttl: ttl ?? null, ...(wanted !== null && pinIfSmall(text)) }, result }
  })
}

const plainSet = (text: Buffer, ttl: number): Direct => ({
  op: 'set',
  value: storedValueOf(text),
  condition: ALWAYS,
  ttl,
})

/** The fast path for a SET with no options, or with only an expiry. */
function directSet(args: readonly Buffer[], now: () => number): Direct | null {
  const text = args[1] ?? EMPTY_BUFFER
  if (args.length === 2) return plainSet(text, 0)
  const option = args.length === 4 ? keywordOf(args[2]) : null
  const unit = units.find((one) => one === option)
  const ttl = unit === undefined ? 0 : futureTtlOf(unit, args[3], now(), 'set')
  return ttl > 0 ? plainSet(text, ttl) : null
}

interface SetIfAbsentOptions {
  readonly text: Buffer
  readonly ttl?: number
  /** The replies for when the key was missing and for when it already existed. */
  readonly answers: readonly [done: Reply, refused: Reply]
}

/**
 * Sets a key if reads see it as missing. The key may still hold a placeholder from WATCH or from a `getOrSet` load, which is then
 * overwritten.
 */
async function setIfAbsent(
  context: Context,
  key: Buffer,
  { text, ttl, answers: [done, refused] }: SetIfAbsentOptions,
): Promise<Reply> {
  const name = keyOf(context, key)
  const options = { ifAbsent: true, ...(ttl !== undefined && { ttl }), ...pinIfSmall(text) }
  const written = await writePinned(context.cache, name, (signal) =>
    context.cache.set(name, valueOf(text), { ...options, ...signal }),
  )
  if (written.applied) return done
  if (written.value !== undefined) return refused
  return readModifyWrite<Reply>(context, key, (current) =>
    current === null
      ? { next: { text, ttl: ttl ?? null, ...pinIfSmall(text) }, result: done }
      : { result: refused },
  )
}

/** Builds a handler that edits the current string, keeps its ttl, and replies with the new length. */
const editCommand =
  (edit: (text: Buffer, args: readonly Buffer[]) => Buffer) =>
  ([key = EMPTY_BUFFER, ...args]: readonly Buffer[], context: Context): Promise<Reply> =>
    readModifyWrite<Reply>(context, key, (current) => {
      const before = current?.text ?? EMPTY_BUFFER
      const text = edit(before, args)
      return text === before ? { result: before.length } : { next: { text }, result: text.length }
    })

function withRange(text: Buffer, [offset, part = EMPTY_BUFFER]: readonly Buffer[]): Buffer {
  const from = integerOf(offset)
  if (from < 0) throw new CommandError('ERR offset is out of range')
  if (part.length === 0) return text
  if (from + part.length > STRING_BYTES_MAX)
    throw new CommandError(`ERR string exceeds maximum allowed size (${STRING_BYTES_MAX} bytes)`)
  const next = Buffer.alloc(Math.max(text.length, from + part.length))
  text.copy(next)
  part.copy(next, from)
  return next
}

/** The range is inclusive, and negative indexes are relative to the end of the string. */
function rangeOf(text: Buffer, [start, end]: readonly Buffer[]): Buffer {
  const [first, last] = [integerOf(start), integerOf(end)]
  if (first < 0 && last < 0 && first > last) return EMPTY_BUFFER
  const [from, to] = [first, last].map((at) => (at < 0 ? Math.max(0, text.length + at) : at))
  return text.subarray(from, (to ?? 0) + 1)
}

const getex = ([key = EMPTY_BUFFER, ...rest]: readonly Buffer[], context: Context): Promise<Reply> => {
  const options = parseOptions(rest, { ...setOptions, PERSIST: 'flag' } as const)
  const unit = oneOf(options, ...units, 'PERSIST') as (typeof units)[number] | 'PERSIST' | null
  if (options.size > (unit === null ? 0 : 1)) syntaxError()
  if (unit === null) return get(context, key)
  const given = options.get(unit)
  return readModifyWrite<Reply>(context, key, (current): Decision<Reply> => {
    // Redis checks that the key exists before it validates the expiry time.
    if (current === null) return { result: null }
    const ttl =
      unit === 'PERSIST' || given === true ? undefined : futureTtlOf(unit, given, context.now(), 'getex')
    return { next: ttl !== undefined && ttl <= 0 ? null : { ttl: ttl ?? null }, result: current.text }
  })
}

/** Deletes the key if its value equals `text` or, when `isEqual` is false, if it differs. */
const deleteIf = (context: Context, key: Buffer, text: Buffer, isEqual = true): Promise<Reply> =>
  readModifyWrite<Reply>(context, key, (current) =>
    current !== null && current.text.equals(text) === isEqual ? { next: null, result: 1 } : { result: 0 },
  )

async function delex([key = EMPTY_BUFFER, ...rest]: readonly Buffer[], context: Context): Promise<Reply> {
  const options = parseOptions(rest, {
    IFEQ: 'value',
    IFNE: 'value',
    IFDEQ: 'value',
    IFDNE: 'value',
  } as const)
  const wanted = oneOf(options, 'IFEQ', 'IFNE', 'IFDEQ', 'IFDNE')
  const text = wanted === null ? null : options.get(wanted)
  if (!Buffer.isBuffer(text)) return Number(await context.cache.del(keyOf(context, key)))
  if (wanted !== 'IFEQ' && wanted !== 'IFNE')
    throw new CommandError('ERR DELEX does not support digests on this server; use IFEQ or IFNE')
  return deleteIf(context, key, text, wanted === 'IFEQ')
}

const swapCommand =
  (next: (args: readonly Buffer[]) => NextValue | null) =>
  ([key = EMPTY_BUFFER, ...args]: readonly Buffer[], context: Context): Promise<Reply> =>
    readModifyWrite<Reply>(context, key, (current: CurrentValue | null) => ({
      next: next(args),
      result: current?.text ?? null,
    }))

const setWith = (unit: 'EX' | 'PX', name: string): Command => ({
  keyAt: 0,
  arguments: [3, 3],
  direct: ([, ttl, text = EMPTY_BUFFER], now) => plainSet(text, futureTtlOf(unit, ttl, now(), name)),
  run: async ([key = EMPTY_BUFFER, ttl, text = EMPTY_BUFFER], context) => {
    const expiry = futureTtlOf(unit, ttl, context.now(), name)
    await context.cache.set(keyOf(context, key), valueOf(text), { ttl: expiry })
    return OK
  },
})

const getrange: Command = {
  keyAt: 0,
  arguments: [3, 3],
  run: async ([key = EMPTY_BUFFER, ...range], context) =>
    rangeOf((await get(context, key)) ?? EMPTY_BUFFER, range),
}

export const stringCommands: Commands = {
  get: {
    keyAt: 0,
    arguments: [1, 1],
    direct: () => 'read',
    run: ([key = EMPTY_BUFFER], context) => get(context, key),
  },
  set: { keyAt: 0, arguments: [2, Infinity], direct: directSet, run: set },
  setnx: {
    keyAt: 0,
    arguments: [2, 2],
    run: ([key = EMPTY_BUFFER, text = EMPTY_BUFFER], context) =>
      setIfAbsent(context, key, { text, answers: [1, 0] }),
  },
  setex: setWith('EX', 'setex'),
  psetex: setWith('PX', 'psetex'),
  getset: { keyAt: 0, arguments: [2, 2], run: swapCommand(([text = EMPTY_BUFFER]) => ({ text, ttl: null })) },
  getdel: { keyAt: 0, arguments: [1, 1], run: swapCommand(() => null) },
  // DELEX was added in Redis 8.4, and DELIFEQ in Valkey 9.
  delex: { keyAt: 0, arguments: [1, 3], run: delex },
  delifeq: {
    keyAt: 0,
    arguments: [2, 2],
    run: ([key = EMPTY_BUFFER, text = EMPTY_BUFFER], context) => deleteIf(context, key, text),
  },
  getex: { keyAt: 0, arguments: [1, Infinity], run: getex },
  mget: { keys: 'all', arguments: [1, Infinity], split: { writes: false, reply: 'values' }, run: mget },
  append: {
    keyAt: 0,
    arguments: [2, 2],
    run: editCommand((text, [more = EMPTY_BUFFER]) => Buffer.concat([text, more])),
  },
  setrange: { keyAt: 0, arguments: [3, 3], run: editCommand(withRange) },
  getrange,
  // SUBSTR is the old name of GETRANGE.
  substr: getrange,
  strlen: {
    keyAt: 0,
    arguments: [1, 1],
    run: async ([key = EMPTY_BUFFER], context) => (await get(context, key))?.length ?? 0,
  },
}
