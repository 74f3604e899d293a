// The native operations of the most common commands on strings. Unlike a program, one needs no old value before it is logged, and so holds
// up no other write of its shard.
import {
  EMPTY_BUFFER,
  futureTtlOf,
  integerOf,
  keywordOf,
  storedValueOf,
  ttlOf,
  type Unit,
  units,
} from '@quorate/redis-commands'
import type { CommandBody } from '@quorate/protocol'
import type { NativeWrite } from '../context.ts'

const ALWAYS = { type: 'always' } as const
const DELETE = { op: 'del', condition: ALWAYS } as const

const plainSet = (text: Buffer, ttl: number, isPinned: boolean): CommandBody =>
  isPinned
    ? { op: 'set', value: storedValueOf(text), condition: ALWAYS, ttl, evict: false }
    : { op: 'set', value: storedValueOf(text), condition: ALWAYS, ttl }

/** Serves a SET with no options, or with only an expiry. A pinned database keeps an absolute time exact, which takes a program. */
export const nativeSet: NativeWrite = (args, now, isPinned) => {
  const text = args[1] ?? EMPTY_BUFFER
  if (args.length === 2) return plainSet(text, 0, isPinned)
  const option = args.length === 4 ? keywordOf(args[2]) : null
  const unit = units.find((one) => one === option)
  if (unit === undefined || (isPinned && unit.endsWith('AT'))) return null
  const ttl = futureTtlOf(unit, args[3], now(), 'set')
  return ttl > 0 ? plainSet(text, ttl, isPinned) : null
}

/** Serves one key, as `quorate copy` sends it. If the key has an entry, which may be a placeholder, a program decides. */
export const nativeSetIfAbsent: NativeWrite = ([, text = EMPTY_BUFFER, other], _, isPinned) =>
  isPinned || other !== undefined
    ? null
    : { op: 'set', value: storedValueOf(text), condition: { type: 'ifAbsent' }, ttl: 0 }

export const nativeSetWith =
  (unit: Unit, name: string): NativeWrite =>
  ([, ttl, text = EMPTY_BUFFER], now, isPinned) =>
    plainSet(text, futureTtlOf(unit, ttl, now(), name), isPinned)

/** Without a second argument, the step is 1. A step beyond 2^53 takes a program. */
export const nativeCount =
  (sign: 1 | -1): NativeWrite =>
  // `+ 0` turns -0 into 0: integers on the wire have no -0.
  ([, by]) => ({ op: 'incr', by: sign * (by === undefined ? 1 : integerOf(by)) + 0 })

export const nativeDelete: NativeWrite = () => DELETE

export const nativeExpire =
  (unit: Unit, name: string): NativeWrite =>
  (args, now) => {
    if (args.length > 2) return null
    const ttl = ttlOf(unit, args[1], now(), name)
    return ttl > 0 ? { op: 'touch', condition: ALWAYS, ttl } : DELETE
  }
