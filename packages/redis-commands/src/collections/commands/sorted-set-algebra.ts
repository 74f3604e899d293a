// Unions, intersections and differences of sorted sets. A plain set counts as a sorted set whose scores are 1.
import { mapKeyOf } from '@quorate/protocol'
import { keywordOf, syntaxError } from '../../arguments.ts'
import { countedKeys, type KeyCommands } from '../../command.ts'
import { Collection } from '../collection.ts'
import { type Handler, reading, writing } from '../command.ts'
import { Dictionary } from '../dictionary.ts'
import type { CollectionHost } from '../host.ts'
import { parseScore } from '../score.ts'
import { type ScoredMember, RedisSortedSet } from '../sorted-set.ts'
import { readAll } from '../tree/page-store.ts'
import { compareBytes } from '../../formats/byte-ranges.ts'
import { NO_BYTES } from '../../formats/page.ts'
import { choiceOf, limitOf, longOf, refuse } from './parsing.ts'
import { ADDED_MEMBER_WORK, membersReply, storeMembers } from './scored-members.ts'

type Source = Pick<RedisSortedSet, 'tree' | 'length' | 'slice' | 'scoresOf'>

interface Query {
  readonly inputs: { readonly source: Source; weight: number }[]
  aggregate: (left: number, right: number) => number
  hasScores: boolean
  limit: number
}

type Combine = (query: Query, host: CollectionHost) => ScoredMember[]

const MERGE_WORK = 0.4
const SORT_WORK = 0.4

/** Replaces NaN with 0, as Redis does. NaN results from `inf - inf` and `0 * inf`. */
const orZero = (score: number): number => score || 0

const aggregates: Record<'SUM' | 'MIN' | 'MAX', Query['aggregate']> = {
  SUM: (left, right) => orZero(left + right),
  MIN: (left, right) => (right < left ? right : left),
  MAX: (left, right) => (right > left ? right : left),
}

function openSource(host: CollectionHost, key: Buffer): Source {
  const collection = Collection.open(host, key, 'zset', 'set')
  if (collection.type === 'zset') return new RedisSortedSet(collection)
  const set = new Dictionary(collection)
  return {
    tree: set.tree,
    length: set.length,
    slice: (from, to) => set.tree.slice(from, to, (cursor) => ({ name: set.nameOf(cursor), score: 1 })),
    scoresOf: (names) => set.getAll(names).map((value) => (value === null ? null : 1)),
  }
}

function parseQuery(
  host: CollectionHost,
  command: string,
  args: readonly Buffer[],
  options: readonly string[],
): Query {
  const count = longOf(args[0])
  if (count < 1) refuse(`ERR at least 1 input key is needed for '${command}' command`)
  if (count >= args.length) syntaxError()
  const inputs = readAll(args.slice(1, 1 + count), (key) => ({ source: openSource(host, key), weight: 1 }))
  const query: Query = { inputs, aggregate: aggregates.SUM, hasScores: false, limit: Infinity }
  let at = count
  const next = (): Buffer => args[(at += 1)] ?? syntaxError()
  while (at + 1 < args.length) {
    const option = keywordOf(next())
    if (!options.includes(option)) syntaxError()
    if (option === 'WITHSCORES') query.hasScores = true
    else if (option === 'AGGREGATE') query.aggregate = aggregates[choiceOf(next(), ['SUM', 'MIN', 'MAX'])]
    else if (option === 'LIMIT') query.limit = limitOf(next()) || Infinity
    else if (at + count >= args.length) syntaxError()
    else
      for (const input of inputs)
        input.weight = parseScore(next()) ?? refuse('ERR weight value is not a float')
  }
  return query
}

/** Sorts the inputs by size. Redis adds scores in the same order, which matters because the order affects rounding. */
const smallestFirst = ({ inputs }: Query): Query['inputs'] =>
  inputs.toSorted((left, right) => left.source.length - right.source.length)

const union: Combine = (query, host) => {
  const members = new Map<string, { readonly name: Buffer; score: number }>()
  for (const { source } of query.inputs) host.charge(source.length * MERGE_WORK)
  // A missing page repeats the command, so all pages are read before any member is merged.
  readAll(query.inputs, ({ source }) => source.tree.readPages())
  for (const { source, weight } of smallestFirst(query)) {
    // V8 optimises a callback sooner than a long loop, which matters in a new worker.
    source.slice(0, source.length).forEach(({ name, score }) => {
      const text = mapKeyOf(name)
      const known = members.get(text)
      const weighted = orZero(score * weight)
      if (known === undefined) members.set(text, { name, score: weighted })
      else known.score = query.aggregate(known.score, weighted)
    })
  }
  return [...members.values()]
}

/** With a limit, stops soon after it has found that many members. */
const intersection: Combine = (query) => {
  const [first, ...others] = smallestFirst(query)
  if (first === undefined) return []
  const { length } = first.source
  let common: ScoredMember[] = []
  for (let from = 0, to = query.limit; from < length && common.length < query.limit; from = to, to *= 2) {
    let members = first.source
      .slice(from, Math.min(to, length))
      .map(({ name, score }) => ({ name, score: orZero(score * first.weight) }))
    readAll(others, ({ source, weight }) => {
      const scores = source.scoresOf(members.map(({ name }) => name))
      members.forEach((member, index) => {
        member.score = query.aggregate(member.score, (scores[index] ?? 0) * weight)
      })
      members = members.filter((_, index) => scores[index] !== null)
    })
    common = common.concat(members)
  }
  return common
}

const difference: Combine = ({ inputs: [first, ...others] }) => {
  let members = first?.source.slice(0, first.source.length) ?? []
  readAll(others, ({ source }) => {
    if (source.length === 0) return
    const scores = source.scoresOf(members.map(({ name }) => name))
    members = members.filter((_, index) => scores[index] === null)
  })
  return members
}

/** Declares a command and its variant that stores the result. */
function withStore(
  name: 'zunion' | 'zinter' | 'zdiff',
  combine: Combine,
  options: readonly string[],
): KeyCommands {
  const read: Handler = (args, host) => {
    const query = parseQuery(host, name, args, [...options, 'WITHSCORES'])
    const members = combine(query, host)
    host.charge(members.length * SORT_WORK)
    members.sort((left, right) => left.score - right.score || compareBytes(left.name, right.name))
    return membersReply(host, members, query.hasScores)
  }
  const store: Handler = ([destination = NO_BYTES, ...args], host) => {
    const query = parseQuery(host, `${name}store`, args, options)
    // A union has at least the members of each input.
    if (combine === union)
      for (const { source } of query.inputs) host.expectWork(source.length * (MERGE_WORK + ADDED_MEMBER_WORK))
    return storeMembers(host, destination, combine(query, host), `${name}store`)
  }
  return {
    [name]: reading(2, Infinity, read, countedKeys(0)),
    [`${name}store`]: writing(3, Infinity, store, countedKeys(1, { hasTarget: true })),
  }
}

const countIntersection: Handler = (args, host) => {
  const query = parseQuery(host, 'zintercard', args, ['LIMIT'])
  return Math.min(query.limit, intersection(query, host).length)
}

export const algebraCommands: KeyCommands = {
  ...withStore('zunion', union, ['WEIGHTS', 'AGGREGATE']),
  ...withStore('zinter', intersection, ['WEIGHTS', 'AGGREGATE']),
  ...withStore('zdiff', difference, []),
  zintercard: reading(2, Infinity, countIntersection, countedKeys(0)),
}
