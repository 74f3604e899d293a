// Refuses the options that a call would otherwise drop, with a wrong result (docs/guide/client.md, "Wrong options").
//
// The decision depends only on the call and its options. Programs pass one object to several calls, so every other field is left to the
// warnings of ignored-options.ts.
import type { QuorateError } from '@quorate/protocol'
import { argumentInvalid } from './argument-invalid.ts'
import { adviceToUse, warnOfIgnoredOption, warnOfUnknownOptions } from './ignored-options.ts'
import { CALL_OPTION_NAMES } from './known-names.ts'

const CONDITIONS = ['ifVersion', 'ifAbsent', 'ifPresent'] as const
const ALL = [...CONDITIONS, 'ttl', 'evict', 'tags'] as const

/** The names in node-redis, Upstash, Deno KV, Workers KV, Netlify Blobs, Memcached's clients, node-cache, lru-cache, catbox and Next.js. */
const foreignNames: ReadonlyMap<string, (typeof ALL)[number]> = new Map(
  Object.entries({
    ttl: 'ex EX px PX exat EXAT pxat PXAT keepTtl KEEPTTL expiration expirationTtl expireIn expiresIn revalidate stdTTL TTL maxAge',
    ifAbsent: 'nx NX onlyIfNew condition',
    ifPresent: 'xx XX',
    ifVersion: 'cas onlyIfMatch',
    tags: 'tag',
  }).flatMap(([own, names]) => names.split(' ').map((name) => [name, own as (typeof ALL)[number]] as const)),
)

/** A method, or a kind of change in a transaction. */
export type CheckedCall =
  | 'admin'
  | 'clear'
  | 'close'
  | 'connect'
  | 'del'
  | 'delMany'
  | 'get'
  | 'getEntry'
  | 'getMany'
  | 'getOrSet'
  | 'has'
  | 'health'
  | 'incr'
  | 'invalidate'
  | 'invalidateAll'
  | 'keyspace'
  | 'lead'
  | 'limit'
  | 'lock'
  | 'moment'
  | 'persist'
  | 'scan'
  | 'set'
  | 'setMany'
  | 'status'
  | 'touch'
  | 'transact'
  | 'transaction'
  | 'tx.set'
  | 'update'
  | 'watch'
  | `the change ${'check' | 'del' | 'persist' | 'replace' | 'set' | 'touch'}`

interface OptionRule {
  /** The options that the call cannot obey. */
  readonly refused: ReadonlySet<string>
  /** The names that need no closer look, so that correct options cost one lookup each. */
  readonly accepted: ReadonlySet<string>
  /** By position, the last accepted name. A hit of the near cache notices a lookup in a set, but not a comparison. Invariant: all are in `accepted`. */
  readonly recent: string[]
  /** The hint for a refused option. */
  readonly advice: string | undefined
  /** The hint for a key or a number in place of the options. */
  readonly usage: string
}

interface RuleSettings {
  readonly advice?: string
  readonly usage?: string
  /** True if the call takes a `ttl`. Then `maxAge` is another library's name for it, and otherwise the option of reads. */
  readonly takesTtl?: true
}

function rule(
  refused: readonly (typeof ALL)[number][],
  { advice, usage, takesTtl }: RuleSettings = {},
): OptionRule {
  const accepted = new Set<string>(CALL_OPTION_NAMES)
  for (const name of refused) accepted.delete(name)
  if (takesTtl) accepted.delete('maxAge')
  const example = takesTtl ? "{ ttl: '10m' }" : "{ timeout: '1s' }"
  return {
    refused: new Set(refused),
    accepted,
    recent: [],
    advice,
    usage: usage ?? `pass an object, such as ${example}`,
  }
}

const READ = rule([])
const READ_OF_KEY = rule([], { usage: "to read several keys, call getMany(['a', 'b'])" })
const SET = rule([], { takesTtl: true })
const DEL_USAGE = "to delete several keys, call delMany(['a', 'b'])"
const KEEPS = 'the entry keeps its other settings; use set to change them'
const LOCK = rule([...CONDITIONS, 'tags'], { takesTtl: true })
const CLEAR = rule([...CONDITIONS, 'tags'], { advice: 'to end the entries of some tags, use invalidate' })

/** A removal leaves no entry, so it fulfils every `ttl` and `evict`. It fulfils `tags` too, unless they could be meant to choose entries. */
const optionRules: Readonly<Record<CheckedCall, OptionRule>> = {
  get: READ_OF_KEY,
  getEntry: READ_OF_KEY,
  has: READ_OF_KEY,
  getMany: READ_OF_KEY,
  scan: READ,
  watch: READ,
  moment: READ,
  health: READ,
  status: READ,
  admin: READ,
  close: READ,
  connect: READ,
  keyspace: rule([...CONDITIONS, 'evict'], { takesTtl: true, advice: 'pass it to each write' }),
  set: SET,
  setMany: SET,
  getOrSet: rule([...CONDITIONS, 'evict'], { takesTtl: true, advice: 'use set' }),
  update: rule([...CONDITIONS, 'tags'], {
    takesTtl: true,
    advice: 'use getEntry, and then set with a condition',
  }),
  incr: rule([...CONDITIONS, 'evict', 'tags'], {
    takesTtl: true,
    advice:
      'incr takes only ttl; to protect a counter, create it with set(key, 0, { ifAbsent: true, evict: false })',
  }),
  limit: rule(ALL, {
    advice: 'a rate limit expires with its window',
    usage: "pass an object, such as { max: 100, window: '1m' }",
  }),
  touch: rule(['ttl', 'evict', 'tags'], { advice: KEEPS }),
  persist: rule(['ttl', 'evict', 'tags'], { advice: KEEPS }),
  del: rule([], { usage: DEL_USAGE }),
  delMany: rule(CONDITIONS, { advice: 'use del or transact', usage: DEL_USAGE }),
  clear: CLEAR,
  invalidateAll: CLEAR,
  invalidate: rule([...CONDITIONS, 'tags'], {
    usage: "pass several tags as one array: invalidate(['user:1', 'news'])",
  }),
  lock: LOCK,
  lead: LOCK,
  transact: rule(ALL, { advice: 'put a condition, ttl or evict into the change that it concerns' }),
  transaction: rule(ALL, { advice: 'pass ttl and evict to tx.set, and test conditions in the function' }),
  'tx.set': rule([...CONDITIONS, 'tags'], {
    takesTtl: true,
    advice: 'a transaction stores no tags, and its function tests conditions with tx.get',
  }),
  'the change set': rule(['tags'], { takesTtl: true, advice: 'a transaction stores no tags; use set' }),
  'the change replace': rule(['ttl', 'evict', 'tags'], { advice: KEEPS }),
  'the change touch': rule(['evict', 'tags'], { takesTtl: true, advice: KEEPS }),
  'the change persist': rule(['ttl', 'evict', 'tags'], { advice: KEEPS }),
  'the change del': READ,
  'the change check': READ,
}

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkOptions(options: unknown, call: CheckedCall): void {
  const refusal = refusalOf(options, call)
  if (refusal !== null) throw refusal
}

/** Like `checkOptions`, and warns of every unknown field. */
export function checkSettings(options: object, call: 'connect' | 'keyspace'): void {
  checkOptions(options, call)
  warnOfUnknownOptions(options, call)
}

/** Returns null if the call may run. Correct options cause no allocation. */
export function refusalOf(options: unknown, call: CheckedCall): QuorateError | null {
  if (options === undefined) return null
  const { accepted, recent, usage } = ruleOf(call)
  if (
    typeof options !== 'object' ||
    options === null ||
    Array.isArray(options) ||
    ArrayBuffer.isView(options)
  )
    return argumentInvalid(`the options of ${call} must be an object, got ${kindOf(options)}`, usage)
  let at = 0
  for (const name in options) {
    if (at < recent.length && recent[at] === name) at += 1
    else if (accepted.has(name)) recent[at++] = name
    else {
      const refusal = refusalOfField(options as Fields, name, call)
      if (refusal !== null) return refusal
    }
  }
  return null
}

/** A lookup by a varying name would cost a hit of the near cache a twentieth of its speed. */
const ruleOf = (call: CheckedCall): OptionRule =>
  call === 'get' ? optionRules.get : call === 'getOrSet' ? optionRules.getOrSet : optionRules[call]

type Fields = Readonly<Record<string, unknown>>

function refusalOfField(given: Fields, name: string, call: CheckedCall): QuorateError | null {
  if (asksForNothing(given, name)) return null
  const { refused, advice } = optionRules[call]
  if (refused.has(name)) return argumentInvalid(`${call} cannot obey the option "${name}"`, advice)
  const own = foreignNames.get(name)
  if (own === undefined) {
    // `checkSettings` has a warning of its own for these two.
    if (call !== 'connect' && call !== 'keyspace') warnOfIgnoredOption(given, name)
    return null
  }
  // An object with both names is meant for several libraries, or for reads too.
  if (isGivenToo(given, name, own) || (name === 'maxAge' && given['consistency'] === 'stale')) return null
  return argumentInvalid(`${call} has no option "${name}"`, refused.has(own) ? advice : adviceToUse(own))
}

/** Tags add up, so `tags` stands for a foreign name only if it has that name's tags. */
function isGivenToo(given: Fields, name: string, own: string): boolean {
  if (own !== 'tags') return !asksForNothing(given, own)
  const tags = [given[own]].flat()
  return [given[name]].flat().every((tag) => tags.includes(tag))
}

/** Whether the field has the default. An explicit `ifVersion: undefined` stems from a miss, and so is meant as a condition. */
function asksForNothing(given: Fields, name: string): boolean {
  const value = given[name]
  if (value === undefined || value === null) return name !== 'ifVersion' || !(name in given)
  return value === (name === 'evict')
}

/** The value itself may be a key, which a message must not show. */
function kindOf(value: unknown): string {
  if (value === null) return 'null'
  if (typeof value !== 'object') return `a ${typeof value}`
  return Array.isArray(value) ? 'an array' : 'bytes'
}
