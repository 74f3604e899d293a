// The arguments of the commands that expire fields, with the error texts of Redis 8.
import { keywordOf, parseInt64 } from '../../arguments.ts'
import { wallTimeOf } from '../../host.ts'
import { invalidExpireTime, ttlOf, type Unit, units } from '../../ttl.ts'
import type { CollectionHost } from '../host.ts'
import { longAtLeast, refuse, shownInError, wrongArity } from './parsing.ts'

/** Redis keeps the deadline of a field in 46 bits. */
const DEADLINE_MAX = 2n ** 46n - 1n
const COUNT_MAX = 2 ** 31 - 1

const conditions = ['NX', 'XX', 'GT', 'LT'] as const
export type FieldCondition = (typeof conditions)[number]

/** Returns a time on the log clock, which may have passed. */
export function deadlineOf(
  unit: Unit,
  given: Buffer | undefined,
  host: CollectionHost,
  command: string,
): number {
  const now = wallTimeOf(host)
  const count = parseInt64(given)
  if (count < 0n) refuse('ERR invalid expire time, must be >= 0')
  if (count * (unit.startsWith('E') ? 1_000n : 1n) + BigInt(unit.endsWith('AT') ? 0 : now) > DEADLINE_MAX)
    invalidExpireTime(command)
  return host.now + ttlOf(unit, given, now, command)
}

/** Parses `key FIELDS numfields field...`. */
export function parseFields([, keyword, count, ...fields]: readonly Buffer[]): Buffer[] {
  if (keywordOf(keyword) !== 'FIELDS')
    refuse('ERR Mandatory argument FIELDS is missing or not at the right position')
  return longAtLeast(1, count, 'ERR Number of fields must be a positive integer') === fields.length
    ? fields
    : refuse('ERR The `numfields` parameter must match the number of arguments')
}

interface Syntax {
  readonly argumentsPerField: number
  readonly invalidCount: string
  /** Throws if too few arguments follow the keyword FIELDS. */
  readonly checkRest: (count: number) => void
  /** Returns the number of arguments that the option takes after its name, or null if it is unknown. */
  readonly parseOption: (name: string, next: Buffer | undefined) => number | null
}

/** Parses options and one `FIELDS numfields ...` in any order, and returns the arguments of the fields. */
function parseInAnyOrder(args: readonly Buffer[], from: number, syntax: Syntax): Buffer[] {
  let fields: Buffer[] | null = null
  for (let at = from; at < args.length; at += 1) {
    const name = keywordOf(args[at])
    if (name !== 'FIELDS') {
      at +=
        syntax.parseOption(name, args[at + 1]) ?? refuse(`ERR unknown argument: ${shownInError(args[at])}`)
      continue
    }
    if (fields !== null) refuse('ERR FIELDS keyword specified multiple times')
    syntax.checkRest(args.length - at - 1)
    const count = longAtLeast(1, args[at + 1], syntax.invalidCount)
    if (count > COUNT_MAX) refuse(syntax.invalidCount)
    const end = at + 2 + count * syntax.argumentsPerField
    if (end > args.length) refuse('ERR wrong number of arguments')
    fields = args.slice(at + 2, end)
    at = end - 1
  }
  return fields ?? refuse('ERR missing FIELDS argument')
}

/** Parses what follows the time of HEXPIRE and its family. */
export function parseExpire(args: readonly Buffer[]): {
  names: Buffer[]
  condition: FieldCondition | undefined
} {
  const given = new Set<FieldCondition>()
  const names = parseInAnyOrder(args, 2, {
    argumentsPerField: 1,
    invalidCount: 'ERR Parameter `numFields` should be greater than 0',
    checkRest(count) {
      if (count < 2) refuse('ERR FIELDS requires at least numfields and one field argument')
    },
    parseOption(name) {
      const condition = conditions.find((one) => one === name)
      if (condition === undefined) return null
      given.add(condition)
      return 0
    },
  })
  const [condition, other] = given
  return other === undefined ? { names, condition } : refuse('ERR Multiple condition flags specified')
}

export interface FieldOptions {
  /** The names of the fields, which for HSETEX alternate with their values. */
  fields: Buffer[]
  /** `Infinity` stands for PERSIST. */
  deadline?: number | 'KEEPTTL'
  condition?: 'FNX' | 'FXX'
}

export function parseFieldOptions(
  args: readonly Buffer[],
  host: CollectionHost,
  command: 'hgetex' | 'hsetex',
): FieldOptions {
  const options: FieldOptions = { fields: [] }
  const sets = command === 'hsetex'
  const timeless = sets ? 'KEEPTTL' : 'PERSIST'
  options.fields = parseInAnyOrder(args, 1, {
    argumentsPerField: sets ? 2 : 1,
    invalidCount: 'ERR invalid number of fields',
    checkRest(count) {
      if (count < 1) wrongArity(command)
    },
    parseOption(name, next) {
      if (sets && (name === 'FNX' || name === 'FXX')) {
        if (options.condition !== undefined) refuse('ERR Only one of FXX or FNX arguments can be specified')
        options.condition = name
        return 0
      }
      const unit = units.find((one) => one === name)
      if (unit === undefined && name !== timeless) return null
      if (options.deadline !== undefined)
        refuse(`ERR Only one of EX, PX, EXAT, PXAT or ${timeless} arguments can be specified`)
      if (unit === undefined) options.deadline = sets ? 'KEEPTTL' : Infinity
      else options.deadline = deadlineOf(unit, next ?? refuse('ERR missing expire time'), host, command)
      return unit === undefined ? 0 : 1
    },
  })
  return options
}
