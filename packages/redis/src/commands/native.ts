// Common commands that map to a single native operation, which is cheaper than a program.
import {
  EMPTY_BUFFER,
  futureTtlOf,
  integerOf,
  isLockSized,
  isPinnedDatabase,
  isUnderLockPrefix,
  keywordOf,
  OK,
  parseSetArguments,
  storedValueOf,
  ttlOf,
  type Unit,
  units,
} from '@quorate/commands'
import {
  ALWAYS,
  type Command,
  type CommandHandler,
  type Context,
  type Direct,
  keyOf,
  type Request,
} from '../context.ts'
import { clientValueOf } from '../keyspace/codec.ts'
import { writePinned } from '../keyspace/pinned-writes.ts'
import { exceedsRow } from '../keyspace/values.ts'
import { runAsProgram } from '../programs/run-program.ts'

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

/** Resolves with null if the key holds a placeholder from WATCH or `getOrSet`, which only a program can treat as missing. */
async function setIfAbsent(
  context: Context,
  [name = EMPTY_BUFFER, text = EMPTY_BUFFER]: readonly Buffer[],
  ttl: number | null,
): Promise<boolean | null> {
  const key = keyOf(context, name)
  const value = clientValueOf(storedValueOf(text))
  const { settings } = context.client
  const isLock = settings.lockPrefixes === null ? isLockSized(text) : isUnderLockPrefix(key, settings)
  const options = { ifAbsent: true, ...(ttl !== null && { ttl }), ...(isLock && { evict: false }) }
  const written = await writePinned(context.cache, key, (signal) =>
    context.cache.set(key, value, { ...options, ...signal }),
  )
  return written.applied || (written.value === undefined ? null : false)
}

const mayBeNative = (request: Request, { client }: Context): boolean =>
  !isPinnedDatabase(client.database) && !exceedsRow(request)

const set: CommandHandler = async (args, context, request) => {
  const { condition, ttl, returnsOld } = parseSetArguments(args.slice(2), context.now())
  const isPlain = condition === 'NX' && !returnsOld && ttl !== 'keep' && (ttl ?? 1) > 0
  const isSet = isPlain && mayBeNative(request, context) ? await setIfAbsent(context, args, ttl) : null
  if (isSet === null) return runAsProgram(request, context)
  return isSet ? OK : null
}

const setnx: CommandHandler = async (args, context, request) => {
  const isSet = mayBeNative(request, context) ? await setIfAbsent(context, args, null) : null
  return isSet === null ? runAsProgram(request, context) : Number(isSet)
}

type NativePath = Partial<Pick<Command, 'direct' | 'run'>>

const DELETE = { op: 'del', condition: ALWAYS } as const

const setWith = (unit: Unit, name: string): NativePath => ({
  direct: ([, ttl, text = EMPTY_BUFFER], now) => plainSet(text, futureTtlOf(unit, ttl, now(), name)),
})

const counter = (stepOf: (args: readonly Buffer[]) => number): NativePath => ({
  // `+ 0` turns -0 into 0: integers on the wire have no -0.
  direct: (args) => ({ op: 'incr', by: stepOf(args) + 0 }),
})

const expireCommand = (unit: Unit, command: string): NativePath => ({
  direct: (args, now) => {
    if (args.length > 2) return null
    const ttl = ttlOf(unit, args[1], now(), command)
    return ttl > 0 ? { op: 'touch', condition: ALWAYS, ttl } : DELETE
  },
})

export const nativePaths: Readonly<Record<string, NativePath>> = {
  get: { direct: () => 'read' },
  set: { direct: directSet, run: set },
  setnx: { run: setnx },
  setex: setWith('EX', 'setex'),
  psetex: setWith('PX', 'psetex'),
  incr: counter(() => 1),
  decr: counter(() => -1),
  incrby: counter(([, by]) => integerOf(by)),
  decrby: counter(([, by]) => -integerOf(by)),
  del: { direct: () => DELETE },
  unlink: { direct: () => DELETE },
  expire: expireCommand('EX', 'expire'),
  pexpire: expireCommand('PX', 'pexpire'),
  expireat: expireCommand('EXAT', 'expireat'),
  pexpireat: expireCommand('PXAT', 'pexpireat'),
}
