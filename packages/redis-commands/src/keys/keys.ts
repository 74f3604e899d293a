// Commands on keys of any type, including expiry.
import { redisTypeOf, type Reply, StatusReply } from '@quorate/protocol'
import { EMPTY_BUFFER, parseOptions } from '../arguments.ts'
import { discardPages } from '../collections/whole-key.ts'
import { type CommandContext, type KeyCommand, type KeyCommands, keyOf } from '../command.ts'
import { sampleOf } from '../draft-entry.ts'
import { CommandError } from '../errors.ts'
import { wallTimeOf } from '../host.ts'
import { deleteKey, expireKey } from '../key-removal.ts'
import { ttlOf, type Unit } from '../ttl.ts'

const del: KeyCommand = {
  keys: 'all',
  arguments: [1, Infinity],
  run: (names, context) =>
    names.filter((name) => {
      const key = keyOf(context, name)
      discardPages(context, key)
      return deleteKey(context.draft, key)
    }).length,
}

/** A key that is listed twice is counted twice. */
const exists: KeyCommand = {
  keys: 'all',
  arguments: [1, Infinity],
  isReadOnly: true,
  run: (names, context) => names.filter((name) => context.draft.get(keyOf(context, name)) !== null).length,
}

function typeOf(context: CommandContext, name: Buffer): string {
  const value = context.draft.get(keyOf(context, name))?.value
  if (value === undefined) return 'none'
  const sample = sampleOf(value)
  return sample.type === 'bytes' ? redisTypeOf(sample.bytes) : 'string'
}

function parseExpireOptions(rest: readonly Buffer[]): ReadonlyMap<string, unknown> {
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
  return options
}

const expireCommand = (unit: Unit, command: string): KeyCommand => ({
  keyAt: 0,
  arguments: [2, Infinity],
  run: ([name = EMPTY_BUFFER, time, ...rest], context) => {
    const { draft, host } = context
    const options = parseExpireOptions(rest)
    const ttl = ttlOf(unit, time, wallTimeOf(host), command)
    const key = keyOf(context, name)
    if (options.size === 0) return Number(expireKey(draft, key, ttl))
    const entry = draft.get(key)
    if (entry === null) return 0
    const before = entry.expiresAt === 0 ? Infinity : entry.expiresAt - host.now
    const isRefused =
      options.has(before === Infinity ? 'XX' : 'NX') ||
      (options.has('GT') && ttl <= before) ||
      (options.has('LT') && ttl >= before)
    return Number(!isRefused && expireKey(draft, key, ttl))
  },
})

/** Builds a command that reports when a key expires. It replies -2 if the key is missing, and -1 if it never expires. */
const ttlCommand = (convert: (expiresAt: number, host: CommandContext['host']) => number): KeyCommand => ({
  keyAt: 0,
  arguments: [1, 1],
  isReadOnly: true,
  run: ([name = EMPTY_BUFFER], context) => {
    const entry = context.draft.get(keyOf(context, name))
    if (entry === null) return -2
    return entry.expiresAt === 0 ? -1 : Math.round(convert(entry.expiresAt, context.host))
  },
})

function persist([name = EMPTY_BUFFER]: readonly Buffer[], context: CommandContext): Reply {
  const key = keyOf(context, name)
  return Number((context.draft.get(key)?.expiresAt ?? 0) > 0 && expireKey(context.draft, key, null))
}

export const genericCommands: KeyCommands = {
  del,
  unlink: del,
  exists,
  touch: exists,
  type: {
    keyAt: 0,
    arguments: [1, 1],
    isReadOnly: true,
    run: ([name = EMPTY_BUFFER], context) => new StatusReply(typeOf(context, name)),
  },
  expire: expireCommand('EX', 'expire'),
  pexpire: expireCommand('PX', 'pexpire'),
  expireat: expireCommand('EXAT', 'expireat'),
  pexpireat: expireCommand('PXAT', 'pexpireat'),
  ttl: ttlCommand((expiresAt, { now }) => (expiresAt - now) / 1_000),
  pttl: ttlCommand((expiresAt, { now }) => expiresAt - now),
  expiretime: ttlCommand((expiresAt, host) => wallTimeOf(host, expiresAt) / 1_000),
  pexpiretime: ttlCommand((expiresAt, host) => wallTimeOf(host, expiresAt)),
  persist: { keyAt: 0, arguments: [1, 1], run: persist },
}
