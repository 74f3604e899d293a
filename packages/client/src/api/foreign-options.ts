// Warns of misspelled names, and of other libraries' options. They are not errors, because programs that pass them must keep working.
//
// `connect` and `keyspace` warn of every field that they ignore, because a lost setting affects all later calls. Other calls warn only of
// names that resemble an option, because programs pass them shared objects with fields of their own.
import { closestMatch } from '@quorate/runtime'
import { isBytes } from '../values/realm.ts'
import { intendedOption } from './intended-option.ts'
import { CALL_OPTIONS, CONNECT_OPTIONS, EVENTS, KEYSPACE_OPTIONS } from './known-names.ts'

/** Maps the options of node-redis, Upstash, Deno KV, Workers KV, node-cache, lru-cache, cachified and Bentocache to those here. */
const counterparts = new Map(
  Object.entries({
    ifAbsent: ['nx', 'NX'],
    ifPresent: ['xx', 'XX'],
    ttl: 'ex EX px PX exat EXAT pxat PXAT expiration expirationTtl expireIn stdTTL maxAge TTL'.split(' '),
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

/** The mistakes that this process has reported: at most the listed and the examined names, a few operations, and the types that are not objects. */
const reported = new Set<string>()

/** Warns once per process of each mistake in the options of a write. Correct options cause no allocation. */
export function warnOfForeignOptions(options: unknown): void {
  if (typeof options !== 'object') {
    warnOnce(
      typeof options,
      `Quorate ignores a ${typeof options} in place of the options: pass an object, such as { ttl: '10m' }`,
    )
    return
  }
  const given = options as Readonly<Record<string, unknown>>
  for (const name in given) {
    // `maxAge` is an option of reads, but other libraries use it in writes.
    if (name !== 'maxAge' && CALL_OPTIONS.has(name)) continue
    if (unsupported.has(name) && given[name] !== undefined)
      warnOnce(name, `Quorate ignores the option "${name}", and has none like it`)
    const own = counterparts.get(name)
    if (own === undefined) warnIfMisspelled(name)
    // An object with both names is meant for several libraries, or for reads too.
    if (own === undefined || given[name] === undefined || given[own] !== undefined) continue
    warnOnce(name, `Quorate ignores the option "${name}": ${adviceToUse(own)}`)
  }
}

/** Warns if tags are passed to a write that cannot store them, because invalidating those tags would never affect the entry. */
export function warnOfIgnoredTags(options: object, operation: 'incr' | 'update' | 'transact'): void {
  if ((options as { readonly tags?: unknown }).tags === undefined) return
  warnOnce(operation, `Quorate ignores the option "tags" in ${operation}: use set, setMany or getOrSet`)
}

/** Warns of options in an entry of `setMany`, because that entry would never expire or be invalidated. */
export function warnOfEntryOptions(): void {
  const advice = "pass options for all entries, as in setMany(entries, { ttl: '10m' }), or call set for each"
  warnOnce('setMany', `Quorate ignores the third element of an entry in setMany: ${advice}`)
}

/** Warns once per process of each field that resembles an option. Other fields may be the application's own. */
export function warnOfMisspelledOptions(options: unknown): void {
  if (typeof options !== 'object') return
  for (const name in options) if (!CALL_OPTIONS.has(name)) warnIfMisspelled(name)
}

/** Like `warnOfMisspelledOptions`, for a method whose counterpart in Redis takes several keys. */
export function warnOfSingleKeyOptions(options: unknown, method: 'get' | 'getEntry' | 'has' | 'del'): void {
  if (typeof options !== 'string' && !Array.isArray(options) && !isBytes(options))
    return warnOfMisspelledOptions(options)
  const advice = `pass an object of options, or several keys to ${method === 'del' ? 'delMany' : 'getMany'}`
  warnOnce(method, `Quorate ignores the second argument of ${method}: ${advice}`)
}

/** Warns once per process of every field that `call` ignores. The warning omits the value, which may be a password. */
export function warnOfUnknownOptions(options: unknown, call: 'connect' | 'keyspace'): void {
  if (typeof options !== 'object') {
    if (call === 'keyspace') warnOfForeignOptions(options)
    return
  }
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

function adviceToUse(own: string): string {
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
