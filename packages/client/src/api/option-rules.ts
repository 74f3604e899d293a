// Refuses the options that a call would otherwise drop (docs/guide/client.md, "Wrong options").
//
// A call refuses every option of Quorate that its rule does not list. Programs add fields of their own to an object of options, so other
// names are left to the warnings of ignored-options.ts.
import type { QuorateError } from '@quorate/protocol'
import { argumentInvalid } from './argument-invalid.ts'
import { adviceForSetting, adviceToUse, warnOfIgnoredOption } from './ignored-options.ts'
import {
  CALL_OPTIONS,
  type CallOption,
  CONNECT_OPTIONS,
  KEYSPACE_OPTION_NAMES,
  KEYSPACE_OPTIONS,
} from './known-names.ts'

const OPERATION = ['timeout', 'signal', 'observer'] as const
const CONDITIONS = ['ifVersion', 'ifAbsent', 'ifPresent'] as const
const STORING = ['ttl', 'evict', 'tags', 'since', 'allowStale'] as const
/** A call that has no such option is linearizable, which fulfils each of them. */
const READING = ['consistency', 'maxAge'] as const
/** They concern a loader. A call without a loader may share its object with `getOrSet`. */
const LOADING = [
  'allowLarge',
  'awayAfter',
  'keepLoading',
  'lease',
  'staleIfError',
  'staleWhileRevalidate',
  'whenAway',
] as const
/** A program may pass a whole record as options, as in `set(row.key, row.value, row)`. */
const RECORD = ['key', 'value', 'op'] as const
/** The options that each call on an entry obeys or fulfils. */
const ON_ENTRY = [...OPERATION, ...READING, ...LOADING, ...RECORD, 'allowStale'] as const
/** A call that stores nothing cannot break these options. */
const OF_WRITES = [...STORING, ...CONDITIONS, ...LOADING] as const

/** The names in node-redis, Upstash, Deno KV, Workers KV, Netlify Blobs, Memcached's clients, node-cache, lru-cache, catbox and Next.js. */
const foreignNames: ReadonlyMap<string, CallOption> = new Map(
  Object.entries({
    ttl: 'ex EX px PX exat EXAT pxat PXAT keepTtl KEEPTTL expiration expirationTtl expireIn expiresIn revalidate stdTTL TTL maxAge',
    ifAbsent: 'nx NX onlyIfNew condition',
    ifPresent: 'xx XX',
    ifVersion: 'cas onlyIfMatch',
    tags: 'tag',
  }).flatMap(([own, names]) => names.split(' ').map((name) => [name, own as CallOption] as const)),
)

/** A method, or a part of its arguments. */
export type CheckedCall =
  | 'admin'
  | `admin.${'apply' | 'removeNode' | 'settled'}`
  | 'clear'
  | 'close'
  | 'del'
  | 'delMany'
  | 'get'
  | 'getEntry'
  | 'getMany'
  | 'getOrSet'
  | 'has'
  | 'hash'
  | 'health'
  | 'incr'
  | 'invalidate'
  | 'invalidateAll'
  | 'lead'
  | 'limit'
  | 'list'
  | 'lock'
  | 'moment'
  | 'persist'
  | 'scan'
  | 'set'
  | 'setMany'
  | 'sortedSet'
  | `sortedSet.${'range' | 'rangeByScore' | 'rank'}`
  | 'status'
  | 'stringSet'
  | 'this call of a collection'
  | 'touch'
  | 'transact'
  | 'transaction'
  | 'tx.incr'
  | 'tx.set'
  | 'update'
  | 'watch'
  | 'the target of watch'
  | `the change ${'check' | 'del' | 'persist' | 'replace' | 'set' | 'touch'}`

interface OptionRule {
  /** The options that the call obeys, or cannot break. They need no closer look, so that correct options cost one lookup each. */
  readonly accepted: ReadonlySet<string>
  /** By position, the last accepted name. A hit of the near cache notices a lookup in a set, but not a comparison. Invariant: all are in `accepted`. */
  readonly recent: string[]
  /** The hints for refused options, by their names. */
  readonly advice: ReadonlyMap<string, string>
  /** The hint for a key or a number in place of the options. */
  readonly usage: string
  /** True if the call refuses every other name too. */
  readonly isStrict: boolean
}

interface RuleSettings {
  readonly advice?: readonly (readonly [names: readonly string[], hint: string])[]
  readonly usage?: string
  /** True if the call takes a `ttl`. Then `maxAge` is another library's name for it, and otherwise the option of reads. */
  readonly takesTtl?: true
  readonly isStrict?: true
}

function rule(
  names: readonly CallOption[],
  { advice = [], usage, takesTtl, isStrict }: RuleSettings = {},
): OptionRule {
  const accepted = new Set<string>(names)
  if (takesTtl) accepted.add('ttl').delete('maxAge')
  const example = takesTtl ? "{ ttl: '10m' }" : "{ timeout: '1s' }"
  return {
    accepted,
    recent: [],
    advice: new Map(advice.flatMap(([refused, hint]) => refused.map((name) => [name, hint] as const))),
    usage: usage ?? `pass an object, such as ${example}`,
    isStrict: isStrict === true,
  }
}

const without = (names: readonly CallOption[], ...refused: CallOption[]): CallOption[] =>
  names.filter((name) => !refused.includes(name))

const ANY_WRITE = [...CONDITIONS, ...STORING] as const
const GET_USAGE = "to read several keys, call getMany(['a', 'b'])"
const DEL_USAGE = "to delete several keys, call delMany(['a', 'b'])"
const KEEPS = [[STORING, 'the entry keeps its other settings; use set to change them']] as const
/** In a call on many entries, `tags` and `since` could be meant to choose some. */
const ON_RANGE = [...READING, ...without(OF_WRITES, 'tags', 'since'), 'onUnreadable'] as const
/** A removal leaves no entry, so it fulfils every `ttl` and `evict`. */
const REMOVAL = [...OPERATION, ...READING, ...LOADING, 'ttl', 'evict', 'allowStale'] as const
const LEAD = [...READING, 'signal', 'observer', 'holder', 'evict'] as const
const CHANGE = [...RECORD, ...CONDITIONS, ...READING] as const

const GET = rule([...ON_ENTRY, ...OF_WRITES], { usage: GET_USAGE })
const SET = rule([...ON_ENTRY, ...ANY_WRITE], { takesTtl: true })
const INQUIRY = rule([...OPERATION, ...READING, ...OF_WRITES])
const REDATING = rule([...ON_ENTRY, ...CONDITIONS], { advice: KEEPS })
const BOUNDS = ['after', 'before'] as const
const CLEAR = rule(REMOVAL, {
  advice: [
    [['tags'], 'to end the entries of some tags, use invalidate'],
    [BOUNDS, 'scan the range, and pass its keys to delMany'],
  ],
})
const CHANGE_WITHOUT_VALUE = rule([...CHANGE, ...STORING])
const OPENING = {
  takesTtl: true,
  isStrict: true,
  advice: [
    [OPERATION, 'pass it to each call'],
    [['evict'], 'to keep a collection from being evicted, put it into a database'],
    [['codec'], 'members are strings'],
    [['classes', 'bytes'], "pass it to keyspace, and open the collection there with { codec: 'msgpack' }"],
  ],
} as const
const OF_STRINGS = rule(READING, OPENING)
const OF_VALUES = rule([...READING, 'codec'], OPENING)

/** These rules are strict, because `push(one, other)` would lose a value, and `{ rev: true }` would give the other end. */
const onCollection = (...own: CallOption[]): OptionRule =>
  rule([...OPERATION, ...READING, ...own], {
    isStrict: true,
    advice: [
      [['rev', 'REV', 'reversed'], 'rank and the ranges of a sortedSet take "reverse"'],
      [['ttl', 'codec'], "pass it where you open the collection, as in cache.list(key, { ttl: '1h' })"],
      [[...CONDITIONS, 'gt', 'lt'], 'read and write in a transaction'],
      [
        ['reverse'],
        'only rank and the ranges of a sortedSet take it; negative indexes count from the end of a list',
      ],
      [[...BOUNDS, 'limit', 'offset', 'byScore'], 'use range, or rangeByScore of a sortedSet'],
    ],
    usage: 'to pass several elements, use addMany, pushMany, setMany or getMany',
  })

const optionRules: Readonly<Record<CheckedCall, OptionRule>> = {
  get: GET,
  getEntry: GET,
  has: GET,
  getMany: rule([...ON_ENTRY, ...OF_WRITES, 'onUnreadable'], { usage: GET_USAGE }),
  scan: rule([...OPERATION, ...ON_RANGE, 'limit', 'slots', 'after', 'before'], {
    advice: [
      [['reverse'], 'a scan goes only forwards; keep what you read backwards in a list or a sortedSet'],
      [
        ['start', 'startAfter', 'end', 'gt', 'gte', 'lt', 'lte'],
        'use "after" and "before", which exclude their keys',
      ],
    ],
  }),
  sortedSet: OF_STRINGS,
  stringSet: OF_STRINGS,
  list: OF_VALUES,
  hash: OF_VALUES,
  'this call of a collection': onCollection(),
  'sortedSet.rank': onCollection('reverse'),
  'sortedSet.range': onCollection('reverse'),
  'sortedSet.rangeByScore': onCollection('reverse', 'limit'),
  watch: rule([...ON_RANGE, 'signal', 'observer', 'current', 'cursor', 'renewals'], {
    advice: [
      [['timeout'], 'to end a watch after some time, pass signal: AbortSignal.timeout(ms)'],
      [['since', ...BOUNDS], 'to resume a watch, pass its cursor'],
    ],
  }),
  'the target of watch': rule(['key', 'prefix'], {
    advice: [[['current', 'cursor', 'renewals', 'signal', 'onUnreadable'], 'pass it in the second argument']],
  }),
  moment: INQUIRY,
  health: INQUIRY,
  status: INQUIRY,
  admin: rule(OPERATION),
  'admin.apply': rule([...OPERATION, 'force', 'basis']),
  'admin.removeNode': rule([...OPERATION, 'lost']),
  'admin.settled': rule([...OPERATION, 'onProgress']),
  close: rule(['timeout', 'observer']),
  set: SET,
  setMany: SET,
  getOrSet: rule([...ON_ENTRY, 'tags'], { takesTtl: true, advice: [[ANY_WRITE, 'use set']] }),
  update: rule([...ON_ENTRY, 'evict', 'attempts'], {
    takesTtl: true,
    advice: [[ANY_WRITE, 'use getEntry, and then set with a condition']],
  }),
  incr: rule(without(ON_ENTRY, 'whenAway'), {
    takesTtl: true,
    advice: [
      [
        ANY_WRITE,
        'incr takes only ttl; to protect a counter, create it with set(key, 0, { ifAbsent: true, evict: false })',
      ],
    ],
  }),
  limit: rule([...OPERATION, ...READING, ...RECORD, 'max', 'window', 'cost', 'whenAway'], {
    advice: [[ANY_WRITE, 'a rate limit expires with its window']],
    usage: "pass an object, such as { max: 100, window: '1m' }",
  }),
  touch: REDATING,
  persist: REDATING,
  del: rule([...ON_ENTRY, ...OF_WRITES], { usage: DEL_USAGE }),
  delMany: rule([...ON_ENTRY, ...STORING], {
    advice: [[CONDITIONS, 'use del or transact']],
    usage: DEL_USAGE,
  }),
  clear: CLEAR,
  invalidateAll: CLEAR,
  invalidate: rule([...REMOVAL, 'stale'], {
    usage: "pass several tags as one array: invalidate(['user:1', 'news'])",
  }),
  lock: rule([...LEAD, 'timeout'], { takesTtl: true }),
  lead: rule(LEAD, { takesTtl: true, advice: [[['timeout'], 'lead goes on until its signal is aborted']] }),
  transact: rule([...OPERATION, ...READING], {
    advice: [[ANY_WRITE, 'put a condition, ttl or evict into the change that it concerns']],
  }),
  transaction: rule([...OPERATION, ...READING], {
    advice: [
      [ANY_WRITE, 'pass ttl and evict to tx.set, and test conditions in the function'],
      [['attempts'], 'a transaction starts over until its timeout'],
    ],
  }),
  'tx.set': rule([...RECORD, ...READING, 'evict'], {
    takesTtl: true,
    advice: [
      [ANY_WRITE, 'a transaction stores no tags, and its function tests conditions with tx.get'],
      [OPERATION, 'pass it to transaction'],
    ],
  }),
  'tx.incr': rule([...RECORD, ...READING], {
    takesTtl: true,
    advice: [[OPERATION, 'pass it to transaction']],
  }),
  'the change set': rule([...CHANGE, 'evict'], {
    takesTtl: true,
    advice: [[STORING, 'a transaction stores no tags; use set']],
  }),
  'the change replace': rule(CHANGE, { advice: KEEPS }),
  'the change touch': rule(CHANGE, { takesTtl: true, advice: KEEPS }),
  'the change persist': rule(CHANGE, { advice: KEEPS }),
  'the change del': CHANGE_WITHOUT_VALUE,
  'the change check': CHANGE_WITHOUT_VALUE,
}

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function checkOptions(options: unknown, call: CheckedCall): void {
  const refusal = refusalOf(options, call)
  if (refusal !== null) throw refusal
}

/**
 * Refuses every field that `call` does not know, because a lost setting would affect all later calls. The error omits the value, which may be
 * a password.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function checkSettings(options: unknown, call: 'connect' | 'keyspace'): void {
  if (!isFields(options)) throw notAnObject(options, call, 'pass an object, such as { codec: "json" }')
  const known = call === 'connect' ? CONNECT_OPTIONS : KEYSPACE_OPTIONS
  for (const name in options)
    if (!known.has(name) && options[name] !== undefined)
      throw argumentInvalid(
        `${call} has no option "${name}"`,
        adviceForSetting(foreignNames.get(name) ?? name, call),
      )
}

/** Returns null if the call may run. Correct options cause no allocation. */
export function refusalOf(options: unknown, call: CheckedCall): QuorateError | null {
  if (options === undefined) return null
  const { accepted, recent, usage } = ruleOf(call)
  if (!isFields(options)) return notAnObject(options, call, usage)
  let at = 0
  for (const name in options) {
    if (at < recent.length && recent[at] === name) at += 1
    else if (accepted.has(name)) recent[at++] = name
    else {
      const refusal = refusalOfField(options, name, call)
      if (refusal !== null) return refusal
    }
  }
  return null
}

/** A lookup by a varying name would cost a hit of the near cache a twentieth of its speed. */
const ruleOf = (call: CheckedCall): OptionRule =>
  call === 'get' ? optionRules.get : call === 'getOrSet' ? optionRules.getOrSet : optionRules[call]

type Fields = Readonly<Record<string, unknown>>

const isFields = (options: unknown): options is Fields =>
  typeof options === 'object' && options !== null && !Array.isArray(options) && !ArrayBuffer.isView(options)

const notAnObject = (options: unknown, call: string, usage: string): QuorateError =>
  argumentInvalid(`the options of ${call} must be an object, got ${kindOf(options)}`, usage)

function refusalOfField(given: Fields, name: string, call: CheckedCall): QuorateError | null {
  if (asksForNothing(given, name)) return null
  const { accepted, advice, usage, isStrict } = optionRules[call]
  const own = name === 'maxAge' && !accepted.has('ttl') ? undefined : foreignNames.get(name)
  if (own === undefined) {
    if (CALL_OPTIONS.has(name) || advice.has(name))
      return argumentInvalid(`${call} cannot obey the option "${name}"`, advice.get(name) ?? placeOf(name))
    // The name may be a field of a value, which a message must not show.
    if (isStrict) return argumentInvalid(`${call} got an option that it does not know`, usage)
    warnOfIgnoredOption(given, name)
    return null
  }
  // An object with both names is meant for several libraries, or for reads too.
  if (isGivenToo(given, name, own) || (name === 'maxAge' && given['consistency'] === 'stale')) return null
  return argumentInvalid(
    `${call} has no option "${name}"`,
    accepted.has(own) ? adviceToUse(own) : advice.get(own),
  )
}

/** Returns the hint for an option that belongs to a keyspace. */
function placeOf(name: string): string | undefined {
  if (name === 'prefix') return 'use keyspace(prefix)'
  return SETTINGS.has(name) ? 'pass it to keyspace, and make the call there' : undefined
}

/** The options that only `keyspace` and `connect` take. */
const SETTINGS: ReadonlySet<string> = new Set(without(KEYSPACE_OPTION_NAMES, 'ttl', 'tags', 'consistency'))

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
  // The default of a setting depends on the keyspace.
  return !SETTINGS.has(name) && value === (name === 'evict')
}

/** The value itself may be a key, which a message must not show. */
function kindOf(value: unknown): string {
  if (value === null) return 'null'
  if (typeof value !== 'object') return `a ${typeof value}`
  return Array.isArray(value) ? 'an array' : 'bytes'
}
