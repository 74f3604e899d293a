// Warns of the fields that a call ignores. They are not errors, because the client can only guess that they are mistakes.
//
// `connect` and `keyspace` warn of every field that they ignore, because a lost setting affects all later calls. Other calls warn only of
// names that resemble an option, because programs pass them shared objects with fields of their own.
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

/** Warns once per process of every field that `call` ignores. The warning omits the value, which may be a password. */
export function warnOfUnknownOptions(options: object, call: 'connect' | 'keyspace'): void {
  const known = call === 'connect' ? CONNECT_OPTIONS : KEYSPACE_OPTIONS
  const given = options as Readonly<Record<string, unknown>>
  for (const name in given) {
    if (known.has(name) || given[name] === undefined || !markExamined(`${call} ${name}`)) continue
    const advice = adviceFor(name, known) ?? `the options of ${call} are ${[...known].join(', ')}`
    warnOnce(`${call} ${name}`, `Quorate ignores the option "${name}": ${advice}`)
  }
}

function adviceFor(name: string, known: ReadonlySet<string>): string | null {
  // An option of another call is misplaced, not misspelled: `ttl` does not stand for `tls`.
  if (CALL_OPTIONS.has(name) || CONNECT_OPTIONS.has(name)) return null
  const own = counterparts.get(name)
  if (own !== undefined) return known.has(own) ? adviceToUse(own) : null
  const nearest = intendedOption(name, known)
  return nearest === null ? null : `did you mean "${nearest}"?`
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
