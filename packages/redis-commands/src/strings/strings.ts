// Commands that read and write strings.
import { limits, OK, type Reply } from '@quorate/protocol'
import { EMPTY_BUFFER, keywordOf, offsetOf, oneOf, parseOptions } from '../arguments.ts'
import { type CommandContext, type KeyCommand, type KeyCommands, keyOf } from '../command.ts'
import { CommandError, valuesTooLarge, wrongArgumentCount } from '../errors.ts'
import { wallTimeOf } from '../host.ts'
import { futureTtlOf, type Unit, units } from '../ttl.ts'
import { deleteKey, expireKey } from '../key-removal.ts'
import { limitError } from '../limit-errors.ts'
import { REPLY_BYTES_MAX } from '../reply-size.ts'
import {
  isString,
  openString,
  readString,
  replaceString,
  stringOrNull,
  type StringRanges,
  writeString,
} from './access.ts'
import { editString, planOfWrite } from './edit.ts'
import { isLockSized, isScriptLock } from './locks.ts'

const get = (context: CommandContext, name: Buffer): Buffer | null =>
  readString(context, keyOf(context, name))

function mget(names: readonly Buffer[], context: CommandContext): Reply {
  let bytes = 0
  return names.map((name) => {
    const key = keyOf(context, name)
    const entry = context.draft.get(key)
    const text = entry === null ? null : stringOrNull(context, key, entry.value)
    bytes += text?.length ?? 0
    if (bytes > REPLY_BYTES_MAX) throw new CommandError(valuesTooLarge)
    return text
  })
}

const expiryOptions = Object.fromEntries(units.map((unit) => [unit, 'value' as const]))
const setOptions = {
  ...expiryOptions,
  NX: 'flag',
  XX: 'flag',
  IFEQ: 'value',
  GET: 'flag',
  KEEPTTL: 'flag',
} as const
const getexOptions = { ...expiryOptions, PERSIST: 'flag' } as const

export interface SetArguments {
  /** A Buffer is the value that IFEQ expects. */
  readonly condition: 'NX' | 'XX' | Buffer | null
  /** In ms, and 0 or negative for a time in the past. */
  readonly ttl: number | 'keep' | null
  readonly returnsOld: boolean
  /** True for EXAT and PXAT. */
  readonly isAbsolute?: boolean
}

/** Parses the arguments that follow the key and the value of a SET. */
export function parseSetArguments(rest: readonly Buffer[], now: number): SetArguments {
  if (rest.length === 0) return { condition: null, ttl: null, returnsOld: false }
  const options = parseOptions(rest, setOptions)
  const wanted = oneOf(options, 'NX', 'XX', 'IFEQ')
  const unit = oneOf(options, ...units, 'KEEPTTL')
  const [expected, time] = [options.get('IFEQ'), options.get(unit ?? '')]
  return {
    condition: Buffer.isBuffer(expected) ? expected : (wanted as 'NX' | 'XX' | null),
    ttl: time === undefined ? null : time === true ? 'keep' : futureTtlOf(unit as Unit, time, now, 'set'),
    returnsOld: options.has('GET'),
    isAbsolute: unit === 'EXAT' || unit === 'PXAT',
  }
}

function holds(context: CommandContext, key: Buffer, condition: SetArguments['condition']): boolean {
  if (condition === null) return true
  if (Buffer.isBuffer(condition)) return readString(context, key)?.equals(condition) === true
  return (condition === 'NX') === (context.draft.get(key, 'write') === null)
}

function set(
  context: CommandContext,
  [name = EMPTY_BUFFER, text = EMPTY_BUFFER]: readonly Buffer[],
  { condition, ttl, returnsOld, isAbsolute = false }: SetArguments,
): Reply {
  const key = keyOf(context, name)
  const old = returnsOld ? readString(context, key) : null
  if (!holds(context, key, condition)) return old
  if (ttl === 'keep') replaceString(context, key, text, 'set')
  else if (ttl !== null && ttl <= 0) deleteKey(context.draft, key)
  else {
    // A pinned database pins every entry, so the costly test of the value would change nothing there.
    const isLock =
      context.settings.lockPrefixes === null &&
      !context.draft.isInPinnedDatabase(key) &&
      (condition === null ? ttl !== null && isScriptLock(text, context.scriptArgs) : isLockSized(text))
    writeString(context, key, text, ttl === null ? 0 : context.host.now + ttl, isLock)
  }
  // A lock or a claim counts its time from now. An absolute deadline comes with data from elsewhere, as from `quorate copy`.
  if (condition === 'NX' && !isAbsolute) context.draft.setClass(key, 'keptIfSmall')
  return returnsOld ? old : OK
}

const setWith = (unit: 'EX' | 'PX', command: string): KeyCommand => ({
  keyAt: 0,
  arguments: [3, 3],
  run: ([name = EMPTY_BUFFER, time, text = EMPTY_BUFFER], context) => {
    const { now } = context.host
    writeString(context, keyOf(context, name), text, now + futureTtlOf(unit, time, now, command))
    return OK
  },
})

function mset(args: readonly Buffer[], context: CommandContext): Reply {
  if (args.length % 2 !== 0) throw new CommandError(wrongArgumentCount('mset'))
  for (let at = 0; at < args.length; at += 2)
    writeString(context, keyOf(context, args[at] ?? EMPTY_BUFFER), args[at + 1] ?? EMPTY_BUFFER)
  return OK
}

function msetnx(args: readonly Buffer[], context: CommandContext): Reply {
  if (args.length % 2 !== 0) throw new CommandError(wrongArgumentCount('msetnx'))
  if (args.some((name, at) => at % 2 === 0 && context.draft.get(keyOf(context, name), 'write') !== null))
    return 0
  mset(args, context)
  return 1
}

function append(
  [name = EMPTY_BUFFER, more = EMPTY_BUFFER]: readonly Buffer[],
  context: CommandContext,
): Reply {
  const key = keyOf(context, name)
  const text = editString(context, key, (length) => planOfWrite(length, more.length))
  text.write(text.length - more.length, more)
  text.save()
  context.draft.events?.add('append', key)
  return text.length
}

function setrange(
  [name = EMPTY_BUFFER, offset, part = EMPTY_BUFFER]: readonly Buffer[],
  context: CommandContext,
): Reply {
  const key = keyOf(context, name)
  const from = offsetOf(offset)
  if (from < 0) throw new CommandError('ERR offset is out of range')
  if (part.length === 0) return openString(context, key).length
  const text = editString(context, key, () => {
    if (from + part.length <= limits.largeValueBytes) return planOfWrite(from, part.length)
    throw new CommandError(
      limitError('value_bytes', `ERR string exceeds maximum allowed size (${limits.largeValueBytes} bytes)`),
    )
  })
  text.write(from, part)
  text.save()
  context.draft.events?.add('setrange', key)
  return text.length
}

/** The range is inclusive, and negative indexes are relative to the end of the string. */
function rangeOf(text: StringRanges, [start, end]: readonly Buffer[]): Buffer {
  const [first, last] = [offsetOf(start), offsetOf(end)]
  if (first < 0 && last < 0 && first > last) return EMPTY_BUFFER
  const [from, to] = [first, last].map((at) => (at < 0 ? Math.max(0, text.length + at) : at))
  return text.subarray(from ?? 0, (to ?? 0) + 1)
}

function getex([name = EMPTY_BUFFER, ...rest]: readonly Buffer[], context: CommandContext): Reply {
  const options = parseOptions(rest, getexOptions)
  const unit = oneOf(options, ...units, 'PERSIST')
  const key = keyOf(context, name)
  const text = readString(context, key)
  // Redis checks that the key exists before it validates the expiry time.
  if (text === null || unit === null) return text
  const time = options.get(unit)
  const { draft, host } = context
  if (time !== true) expireKey(draft, key, futureTtlOf(unit as Unit, time, wallTimeOf(host), 'getex'))
  // Without a deadline there is nothing to remove, and a write would abort the key's watchers.
  else if (draft.get(key)?.expiresAt !== 0) expireKey(draft, key, null)
  return text
}

/** Deletes the key if its value equals `text` or, when `isEqual` is false, if it differs. */
function deleteIf(context: CommandContext, name: Buffer, text: Buffer, isEqual = true): Reply {
  const key = keyOf(context, name)
  return Number(readString(context, key)?.equals(text) === isEqual && deleteKey(context.draft, key))
}

function delex([name = EMPTY_BUFFER, ...rest]: readonly Buffer[], context: CommandContext): Reply {
  if (rest.length !== 0 && rest.length !== 2) throw new CommandError(wrongArgumentCount('delex'))
  const [condition, text] = [keywordOf(rest[0]), rest[1]]
  const key = keyOf(context, name)
  if (text === undefined) return Number(deleteKey(context.draft, key))
  if (condition === 'IFDEQ' || condition === 'IFDNE')
    throw new CommandError('ERR DELEX does not support digests on this server; use IFEQ or IFNE')
  const entry = context.draft.get(key)
  if (entry === null) return 0
  if (!isString(entry.value))
    throw new CommandError('ERR Key should be of string type if conditions are specified')
  if (condition !== 'IFEQ' && condition !== 'IFNE')
    throw new CommandError('ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE')
  return deleteIf(context, name, text, condition === 'IFEQ')
}

function getdel([name = EMPTY_BUFFER]: readonly Buffer[], context: CommandContext): Reply {
  const key = keyOf(context, name)
  const text = readString(context, key)
  deleteKey(context.draft, key)
  return text
}

function getset(
  [name = EMPTY_BUFFER, text = EMPTY_BUFFER]: readonly Buffer[],
  context: CommandContext,
): Reply {
  const key = keyOf(context, name)
  const old = readString(context, key)
  // A lock from SETNX has no deadline, and its next owner takes it over with GETSET, so it must stay pinned.
  if (context.draft.get(key)?.expiresAt === 0) replaceString(context, key, text, 'set')
  else writeString(context, key, text)
  return old
}

const getrange: KeyCommand = {
  keyAt: 0,
  arguments: [3, 3],
  isReadOnly: true,
  run: ([key = EMPTY_BUFFER, ...range], context) => rangeOf(openString(context, keyOf(context, key)), range),
}

export const stringCommands: KeyCommands = {
  get: {
    keyAt: 0,
    arguments: [1, 1],
    isReadOnly: true,
    run: ([key = EMPTY_BUFFER], context) => get(context, key),
  },
  set: {
    keyAt: 0,
    arguments: [2, Infinity],
    run: (args, context) => set(context, args, parseSetArguments(args.slice(2), wallTimeOf(context.host))),
  },
  setnx: {
    keyAt: 0,
    arguments: [2, 2],
    run: (args, context) =>
      Number(set(context, args, { condition: 'NX', ttl: null, returnsOld: false }) === OK),
  },
  setex: setWith('EX', 'setex'),
  psetex: setWith('PX', 'psetex'),
  getset: { keyAt: 0, arguments: [2, 2], run: getset },
  getdel: { keyAt: 0, arguments: [1, 1], run: getdel },
  // DELEX was added in Redis 8.4, and DELIFEQ in Valkey 9.
  delex: { keyAt: 0, arguments: [1, Infinity], run: delex },
  delifeq: {
    keyAt: 0,
    arguments: [2, 2],
    run: ([key = EMPTY_BUFFER, text = EMPTY_BUFFER], context) => deleteIf(context, key, text),
  },
  getex: { keyAt: 0, arguments: [1, Infinity], run: getex },
  mget: { keys: 'all', arguments: [1, Infinity], isReadOnly: true, run: mget },
  mset: { keys: 'every second', arguments: [2, Infinity], run: mset },
  msetnx: { keys: 'every second', arguments: [2, Infinity], run: msetnx },
  append: { keyAt: 0, arguments: [2, 2], run: append },
  setrange: { keyAt: 0, arguments: [3, 3], run: setrange },
  getrange,
  // SUBSTR is the old name of GETRANGE.
  substr: getrange,
  strlen: {
    keyAt: 0,
    arguments: [1, 1],
    isReadOnly: true,
    run: ([key = EMPTY_BUFFER], context) => openString(context, keyOf(context, key)).length,
  },
}
