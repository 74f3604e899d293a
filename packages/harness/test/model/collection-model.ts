// What the calls of sorted sets, lists, hashes and sets mean. Like a Redis command (redis-model.ts), they know no tags, so an invalidated
// value is in their way until it expires.
import { either, refuse } from './execution.ts'
import { type CollectionCall, type CollectionType, summaryOf, type Value } from './program.ts'
import { type Element, now, stored, unexpired, write } from './state.ts'

interface Outcome {
  readonly result?: unknown
  /** The elements after a change. */
  readonly elements?: readonly Element[]
}

interface Context {
  readonly elements: readonly Element[]
  readonly options: CollectionCall['options']
  readonly encode: (value: Value) => string
  readonly decode: (text: string) => unknown
}

type Method = (context: Context, ...args: never[]) => Outcome
type Pair = readonly [name: string, value: Value]

/** These calls renew the time to live, unless their batch is empty. */
const ADDITIONS = /^(add|set|push|unshift|incr)/

/** Returns the call's result. It must run inside a step. A call that is refused changes nothing. */
export function collectionModel(key: string, call: CollectionCall, keyspaceTtl?: number): unknown {
  const { type, ttl = keyspaceTtl, codec, method, args, options } = call
  const entry = unexpired(key)
  if (entry && entry.collection?.type !== type) return refuse('WRONG_TYPE')
  const before = entry?.collection?.elements ?? []
  const context = { elements: before, options, ...codecs[codec ?? 'json'] }
  const { result, elements } = methods[type][method](context, ...(args as never[]))
  if (elements === undefined) return result
  // `clear` ends a load and removes a stale value, as `del` of the key does. Other calls that find nothing to remove do not.
  if (elements.length === 0) {
    if (entry || method === 'clear') write(key, undefined)
    return result
  }
  const isEmptyBatch = Array.isArray(args[0]) && args[0].length === 0
  const isRenewed = ttl !== undefined && ADDITIONS.test(method) && !isEmptyBatch
  const deadline = isRenewed ? now() + ttl : (entry?.deadline ?? Infinity)
  const isSame = deadline === stored(key)?.deadline && JSON.stringify(elements) === JSON.stringify(before)
  // A call that changes nothing may leave the version as it is.
  if (!isSame || either())
    write(key, { value: summaryOf(type, elements.length), deadline, collection: { type, elements } })
  return result
}

const codecs = {
  text: { encode: String, decode: (text: string): unknown => text },
  json: {
    encode: (value: Value): string => JSON.stringify(value),
    decode: (text: string): unknown => (/^["\d]/.test(text) ? JSON.parse(text) : refuse('VALUE_INVALID')),
  },
}

/** Both ends are included, and negative positions count from the end. */
function between<Item>(items: readonly Item[], start: number, stop: number): Item[] {
  const [first = 0, last = 0] = [start, stop].map((at) => (at < 0 ? items.length + at : at))
  return items.filter((_, at) => at >= first && at <= last)
}

const valueOf = ({ elements }: Context, wanted: string): Value | undefined =>
  elements.find(({ name }) => name === wanted)?.value

/** Keeps the elements in the order of their names. The result is the number of new ones. */
function put({ elements }: Context, pairs: readonly Pair[]): Required<Outcome> {
  const all = new Map([...elements.map(({ name = '', value }): Pair => [name, value]), ...pairs])
  const sorted = [...all].toSorted(([left], [right]) => left.localeCompare(right))
  return { result: all.size - elements.length, elements: sorted.map(([name, value]) => ({ name, value })) }
}

function putOne(context: Context, name: string, value: Value): Outcome {
  const { result, elements } = put(context, [[name, value]])
  return { result: result === 1, elements }
}

const common = {
  size: ({ elements }) => ({ result: elements.length }),
  clear: ({ elements }) => ({ result: elements.length, elements: [] }),
} satisfies Record<string, Method>

const named = {
  ...common,
  has: (context, name: string) => ({ result: valueOf(context, name) !== undefined }),
  del: (context, name: string) => ({
    result: valueOf(context, name) !== undefined,
    elements: context.elements.filter((one) => one.name !== name),
  }),
} satisfies Record<string, Method>

function ranked({ elements, options }: Context): { member: string; score: number }[] {
  const members = elements.map(({ name = '', value }) => ({ member: name, score: value as number }))
  const ascending = members.toSorted((left, right) => left.score - right.score)
  return options.reverse ? ascending.toReversed() : ascending
}

const sortedSet: Record<string, Method> = {
  ...named,
  add: putOne,
  addMany: put,
  incr: (context, member: string, by: number) => {
    const sum = Number(valueOf(context, member) ?? 0) + by
    return { ...putOne(context, member, sum), result: sum }
  },
  score: (context, member: string) => ({ result: valueOf(context, member) }),
  rank: (context, wanted: string) => {
    const rank = ranked(context).findIndex(({ member }) => member === wanted)
    return { result: rank === -1 ? undefined : rank }
  },
  range: (context, start: number, stop: number) => ({ result: between(ranked(context), start, stop) }),
  rangeByScore: (context, min: number, max: number) => ({
    result: ranked(context)
      .filter(({ score }) => score >= min && score <= max)
      .slice(0, context.options.limit),
  }),
  iterate: (context) => ({ result: ranked(context) }),
}

const resized = (elements: readonly Element[]): Outcome => ({ result: elements.length, elements })

const pushMany = ({ elements, encode }: Context, values: readonly Value[]): Outcome =>
  resized([...elements, ...values.map((value) => ({ value: encode(value) }))])

/** A value that cannot be decoded stays in the list. */
function removeAt({ elements, decode }: Context, index: number): Outcome {
  const removed = elements.at(index)
  return { result: removed && decode(removed.value as string), elements: elements.toSpliced(index, 1) }
}

const range = ({ elements, decode }: Context, start: number, stop: number): Outcome => ({
  result: between(elements, start, stop).map(({ value }) => decode(value as string)),
})

const list: Record<string, Method> = {
  ...common,
  push: (context, value: Value) => pushMany(context, [value]),
  pushMany,
  unshift: ({ elements, encode }, value: Value) => resized([{ value: encode(value) }, ...elements]),
  shift: (context) => removeAt(context, 0),
  pop: (context) => removeAt(context, -1),
  del: ({ elements, encode }, unwanted: Value) => {
    const kept = elements.filter(({ value }) => value !== encode(unwanted))
    return { result: elements.length - kept.length, elements: kept }
  },
  range,
  trim: ({ elements }, start: number, stop: number) => ({ elements: between(elements, start, stop) }),
  iterate: (context) => range(context, 0, -1),
}

/** Without `wanted`, the result has all fields. */
const fields = (
  { elements, decode }: Context,
  wanted?: readonly string[],
): { result: [string, unknown][] } => ({
  result: elements
    .filter(({ name = '' }) => wanted?.includes(name) ?? true)
    .map(({ name = '', value }) => [name, decode(value as string)]),
})

const hash: Record<string, Method> = {
  ...named,
  get: (context, field: string) => ({ result: fields(context, [field]).result[0]?.[1] }),
  getMany: fields,
  getAll: fields,
  set: (context, field: string, value: Value) => putOne(context, field, context.encode(value)),
  setMany: (context, pairs: readonly Pair[]) =>
    put(
      context,
      pairs.map(([field, value]) => [field, context.encode(value)]),
    ),
  incr: (context, field: string, by: number) => {
    const sum = Number(valueOf(context, field) ?? 0) + by
    return Number.isNaN(sum)
      ? refuse('NOT_A_NUMBER')
      : { ...putOne(context, field, String(sum)), result: sum }
  },
  iterate: fields,
}

const members: Method = ({ elements }) => ({ result: elements.map(({ name }) => name) })

const stringSet: Record<string, Method> = {
  ...named,
  add: (context, member: string) => putOne(context, member, ''),
  addMany: (context, names: readonly string[]) =>
    put(
      context,
      names.map((name) => [name, '']),
    ),
  getAll: members,
  iterate: members,
}

const methods: Record<CollectionType, Record<string, Method>> = { sortedSet, list, hash, stringSet }
