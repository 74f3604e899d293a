// The commands that expire the fields of a hash.
import { mapKeyOf, REDIS_7_4_LEVEL } from '@quorate/protocol'
import type { KeyCommand, KeyCommands } from '../../command.ts'
import type { EventName } from '../../event-names.ts'
import { NO_BYTES } from '../../formats/page.ts'
import { wallTimeOf } from '../../host.ts'
import { requiringLevel } from '../../requiring-level.ts'
import type { Unit } from '../../ttl.ts'
import { type Handler, reading, writing } from '../command.ts'
import { RedisHash } from '../hash.ts'
import type { CollectionHost } from '../host.ts'
import {
  deadlineOf,
  type FieldCondition,
  parseExpire,
  parseFieldOptions,
  parseFields,
} from './field-arguments.ts'
import { fieldsOf } from './parsing.ts'

/** What HEXPIRE replies for a field. */
const [MISSING, REFUSED, CHANGED, DELETED] = [-2, 0, 1, 2]
const NO_DEADLINE = -1

/** A field without a deadline has `Infinity`. */
const holds: Readonly<Record<FieldCondition, (old: number, deadline: number) => boolean>> = {
  NX: (old) => old === Infinity,
  XX: (old) => old !== Infinity,
  GT: (old, deadline) => deadline > old,
  LT: (old, deadline) => deadline < old,
}

const openHash = (host: CollectionHost, [key = NO_BYTES]: readonly Buffer[]): RedisHash =>
  RedisHash.open(host, key)

const eventOf = ({ now }: CollectionHost, deadline: number): EventName =>
  deadline === Infinity ? 'hpersist' : deadline <= now ? 'hdel' : 'hexpire'

/** Gives the deadline to each field that meets the condition, and returns the replies of HEXPIRE. A repeated name sees its earlier change. */
function changeDeadlines(
  host: CollectionHost,
  hash: RedisHash,
  names: readonly Buffer[],
  deadline: number,
  condition?: FieldCondition,
): number[] {
  const hasPassed = deadline <= host.now
  const stored = hash.deadlinesOf(names)
  const changed = new Map<string, Buffer>()
  const replies = names.map((name, at) => {
    const key = mapKeyOf(name)
    const old = !changed.has(key) ? (stored[at] ?? null) : hasPassed ? null : deadline
    if (old === null) return MISSING
    if (condition !== undefined && !holds[condition](old, deadline)) return REFUSED
    changed.set(key, name)
    return hasPassed ? DELETED : CHANGED
  })
  if (changed.size > 0) {
    hash.setDeadline([...changed.values()], deadline)
    hash.save(eventOf(host, deadline))
  }
  return replies
}

/** Returns the values that the fields had before the change. */
function getAndChange(
  host: CollectionHost,
  hash: RedisHash,
  names: readonly Buffer[],
  deadline: number,
): (Buffer | null)[] {
  const values = hash.getAll(names)
  const replies = changeDeadlines(host, hash, names, deadline, deadline === Infinity ? 'XX' : undefined)
  return values.map((value, at) => (replies[at] === MISSING ? null : value))
}

const expire = (unit: Unit, command: string): KeyCommand =>
  writing(5, Infinity, (args, host) => {
    const hash = openHash(host, args)
    const deadline = deadlineOf(unit, args[1], host, command)
    const { names, condition } = parseExpire(args)
    return changeDeadlines(host, hash, names, deadline, condition)
  })

/** As in Redis, seconds are rounded up. */
const report = (unitMs: number, kind: 'remaining' | 'absolute'): KeyCommand =>
  reading(4, Infinity, (args, host) =>
    openHash(host, args)
      .deadlinesOf(parseFields(args))
      .map((deadline) => {
        if (deadline === null) return MISSING
        if (deadline === Infinity) return NO_DEADLINE
        return Math.ceil((kind === 'absolute' ? wallTimeOf(host, deadline) : deadline - host.now) / unitMs)
      }),
  )

const setAndExpire: Handler = (args, host) => {
  const { fields: given, deadline, condition } = parseFieldOptions(args, host, 'hsetex')
  const fields = fieldsOf(given, 0, 'hsetex')
  const names = fields.map(({ key }) => key)
  const hash = openHash(host, args)
  if (
    condition !== undefined &&
    hash.getAll(names).some((value) => (value === null) === (condition === 'FXX'))
  )
    return 0
  if (condition === 'FNX') host.noteClaim(args[0] ?? NO_BYTES)
  hash.set(fields, deadline !== undefined)
  if (typeof deadline === 'number') {
    hash.setDeadline(names, deadline)
    hash.save('hset', eventOf(host, deadline))
  } else hash.save('hset')
  return 1
}

const commands: KeyCommands = {
  hexpire: expire('EX', 'hexpire'),
  hpexpire: expire('PX', 'hpexpire'),
  hexpireat: expire('EXAT', 'hexpireat'),
  hpexpireat: expire('PXAT', 'hpexpireat'),
  httl: report(1_000, 'remaining'),
  hpttl: report(1, 'remaining'),
  hexpiretime: report(1_000, 'absolute'),
  hpexpiretime: report(1, 'absolute'),
  hpersist: writing(4, Infinity, (args, host) =>
    changeDeadlines(host, openHash(host, args), parseFields(args), Infinity, 'XX').map((reply) =>
      reply === REFUSED ? NO_DEADLINE : reply,
    ),
  ),
  hsetex: writing(5, Infinity, setAndExpire),
  hgetex: writing(4, Infinity, (args, host) => {
    const hash = openHash(host, args)
    const { fields, deadline } = parseFieldOptions(args, host, 'hgetex')
    return typeof deadline === 'number' ? getAndChange(host, hash, fields, deadline) : hash.getAll(fields)
  }),
  hgetdel: writing(4, Infinity, (args, host) =>
    getAndChange(host, openHash(host, args), parseFields(args), host.now),
  ),
}

export const fieldExpiryCommands: KeyCommands = requiringLevel(
  commands,
  REDIS_7_4_LEVEL,
  'the expiry of fields',
)
