// Parses the expiry arguments of Redis commands.
import { limits } from '@quorate/protocol'
import { parseInt64 } from './arguments.ts'
import { CommandError } from './errors.ts'

const TTL_MS_MAX = BigInt(limits.ttlMs)
/** Redis uses signed 64-bit integers for times. */
const MAX = 2n ** 63n - 1n

export type Unit = 'EX' | 'PX' | 'EXAT' | 'PXAT'
export const units: readonly Unit[] = ['EX', 'PX', 'EXAT', 'PXAT']

export const invalidExpireTime = (command: string): never => {
  throw new CommandError(`ERR invalid expire time in '${command}' command`)
}

/**
 * Returns the ttl in ms, which is 0 or negative if the time is in the past. A ttl above the limit of ten years is clamped, because programs
 * use values such as 2^31 - 1 seconds for "never". `now` is on the wall clock.
 * @throws CommandError
 */
export function ttlOf(unit: Unit, given: Buffer | undefined, now: number, command: string): number {
  const count = parseInt64(given)
  const ms = unit.startsWith('E') ? count * 1_000n : count
  const isAbsolute = unit.endsWith('AT')
  const start = BigInt(Math.floor(now))
  if (ms > MAX || ms < -MAX - 1n || (!isAbsolute && ms + start > MAX)) return invalidExpireTime(command)
  const ttl = isAbsolute ? ms - start : ms
  return ttl > TTL_MS_MAX ? limits.ttlMs : Number(ttl)
}

/** Like `ttlOf`, but rejects a zero or negative argument, which makes no sense when writing a value. */
export function futureTtlOf(unit: Unit, given: Buffer | undefined, now: number, command: string): number {
  return parseInt64(given) <= 0n ? invalidExpireTime(command) : ttlOf(unit, given, now, command)
}
