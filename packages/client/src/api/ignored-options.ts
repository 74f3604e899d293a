// Warns of the fields that a call ignores. They are not errors, because the client can only guess that they are mistakes.
//
// A call warns only of names that resemble an option, because programs pass it objects with fields of their own. `connect` and `keyspace`
// ignore nothing, and take the hints of their errors from here.
import { closestMatch } from '@quorate/runtime'
import { intendedOption } from './intended-option.ts'
import { CALL_OPTIONS, CONNECT_OPTIONS, EVENTS, KEYSPACE_OPTIONS } from './known-names.ts'

/** Maps the options of cachified and Bentocache to those here. A call that ignores them still gives a right result. */
const counterparts = new Map(
  Object.entries({
    staleWhileRevalidate: ['swr', 'grace'],
    timeout: ['hardTimeout', 'lockTimeout'],
    whenAway: ['suppressL2Errors'],
  }).flatMap(([own, names]) => names.map((name) => [name, own] as const)),
)

/** The options of Bentocache that change what a call does, and have no counterpart. */
const unsupported = new Set(['forceFresh', 'graceBackoff', 'onFactoryError', 'skipL2Write'])

/** The names under which ioredis, node-redis, Keyv and unstorage take a prefix for all keys. */
const PREFIX_NAMES = new Set(['keyPrefix', 'prefix', 'namespace', 'base'])

const timeOptions = new Set(['ttl', 'staleWhileRevalidate', 'timeout'])

/** The most unknown names that a process examines, and their greatest length. They bound memory if a program passes data as options. */
const UNKNOWN_NAMES_MAX = 1_000
const NAME_LENGTH_MAX = 64

/** The unknown names whose nearest name has been searched for. */
const examined = new Set<string>()

/** The mistakes that this process has reported: at most the listed and the examined names. */
const reported = new Set<string>()

/** Warns once per process of an unknown field that resembles an option. Other fields may be the application's own. */
export function warnOfIgnoredOption(given: Readonly<Record<string, unknown>>, name: string): void {
  const own = counterparts.get(name)
  if (unsupported.has(name)) warnOnce(name, `Quorate ignores the option "${name}", and has none like it`)
  else if (own === undefined) warnIfMisspelled(name)
  // An object with both names is meant for several libraries.
  else if (given[own] === undefined)
    warnOnce(name, `Quorate ignores the option "${name}": ${adviceToUse(own)}`)
}

/** Returns the hint for a field that `call` refuses. */
export function adviceForSetting(name: string, call: 'connect' | 'keyspace'): string {
  const known = call === 'connect' ? CONNECT_OPTIONS : KEYSPACE_OPTIONS
  if (known.has(name)) return adviceToUse(name)
  if (PREFIX_NAMES.has(name))
    return "pass the prefix as the first argument of keyspace, as in cache.keyspace('tenant-a:')"
  if (name === 'db' || name === 'database') return 'use a database, as in cache.database(0)'
  // An option of another call is misplaced, not misspelled: `ttl` does not stand for `tls`.
  if (KEYSPACE_OPTIONS.has(name)) return 'pass it to keyspace'
  if (CONNECT_OPTIONS.has(name)) return 'pass it to connect'
  if (CALL_OPTIONS.has(name)) return 'pass it to each call'
  const nearest = intendedOption(name, known)
  return nearest === null
    ? `the options of ${call} are ${[...known].join(', ')}`
    : `did you mean "${nearest}"?`
}

export function adviceToUse(own: string): string {
  return `use "${own}"${timeOptions.has(own) ? ", in ms or as in '10m'" : ''}`
}

export function warnOfUnknownEvent(type: unknown): void {
  if (typeof type !== 'string' || EVENTS.has(type) || !markExamined(`event ${type}`)) return
  const nearest = closestMatch(type, [...EVENTS])
  const advice = nearest === null ? `the events are ${[...EVENTS].join(', ')}` : `did you mean "${nearest}"?`
  warnOnce(`event ${type}`, `Quorate never emits the event "${type}": ${advice}`)
}

function warnIfMisspelled(name: string): void {
  if (CONNECT_OPTIONS.has(name) || !markExamined(name)) return
  const nearest = intendedOption(name, CALL_OPTIONS)
  if (nearest === null) return
  warnOnce(name, `Quorate ignores the option "${name}": did you mean "${nearest}"?`)
}

/** Returns false if the name has been examined before, or exceeds the limits. */
function markExamined(name: string): boolean {
  if (examined.has(name) || examined.size >= UNKNOWN_NAMES_MAX || name.length > NAME_LENGTH_MAX) return false
  examined.add(name)
  return true
}

function warnOnce(mistake: string, message: string): void {
  if (reported.has(mistake)) return
  reported.add(mistake)
  process.emitWarning(message, { code: 'QUORATE_OPTION_IGNORED' })
}
