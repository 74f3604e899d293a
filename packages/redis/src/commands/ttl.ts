// Times to live, as the options and the commands of Redis give them.
import { notInteger, CommandError } from './arguments.ts'

/** Ten years, the longest that an entry lives without living for ever. */
const TTL_MS_MAX = 315_360_000_000n
/** Redis counts with 64 bits. */
const MAX = 2n ** 63n - 1n

export type Unit = 'EX' | 'PX' | 'EXAT' | 'PXAT'
export const units: readonly Unit[] = ['EX', 'PX', 'EXAT', 'PXAT']

const invalid = (command: string): never => {
  throw new CommandError(`ERR invalid expire time in '${command}' command`)
}

function parseInt64(given: Buffer | undefined): bigint {
  const text = (given ?? '').toString('latin1')
  const count = /^(?:0|-?[1-9]\d{0,18})$/.test(text) ? BigInt(text) : notInteger()
  return count > MAX || count < -MAX - 1n ? notInteger() : count
}

/** Returns the time to live in ms; 0 or less for a moment that has passed. @throws Refused */
export function ttlOf(unit: Unit, given: Buffer | undefined, now: number, command: string): number {
  const count = parseInt64(given)
  const ms = unit.startsWith('E') ? count * 1_000n : count
  const isAbsolute = unit.endsWith('AT')
  const start = BigInt(Math.floor(now))
  if (ms > MAX || ms < -MAX - 1n || (!isAbsolute && ms + start > MAX)) return invalid(command)
  const ttl = isAbsolute ? ms - start : ms
  return ttl > TTL_MS_MAX ? invalid(command) : Number(ttl)
}

/** Does the same for values that are written with a time to live: a moment that has passed makes no sense there, and is refused. */
export function futureTtlOf(unit: Unit, given: Buffer | undefined, now: number, command: string): number {
  return parseInt64(given) <= 0n ? invalid(command) : ttlOf(unit, given, now, command)
}
