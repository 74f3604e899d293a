// SORT and SORT_RO (docs/guide/from-redis.md, "Differences").
//
// A SORT that orders more than about 10,000 members is a large call.
import { EMPTY_BUFFER, keywordOf, syntaxError } from '../arguments.ts'
import { Collection } from '../collections/collection.ts'
import { longOf, type Ranks, refuse } from '../collections/commands/parsing.ts'
import { SORTED_INTEGERS_MAX, sortedIntegersOf } from '../collections/commands/sets.ts'
import { Dictionary } from '../collections/dictionary.ts'
import { type CollectionHost, withHost } from '../collections/host.ts'
import { parseScore, scoreItem } from '../collections/score.ts'
import { scoredNameOf } from '../collections/sorted-set.ts'
import { readAll } from '../collections/tree/page-store.ts'
import { compareBytes } from '../formats/byte-ranges.ts'
import { type PrefixedItem, sortedByKey } from '../formats/prefixed-item.ts'
import type { KeyCommand, KeyCommands, KeySelector } from '../command.ts'
import { CommandError, wrongType } from '../errors.ts'
import { parseInteger } from '../values.ts'
import { parsePattern, type Pattern, PatternReader } from './sort-patterns.ts'

interface SortOptions {
  /** Gives each member its weight. With null, the members keep their stored order. */
  by: Pattern | null
  readonly gets: Pattern[]
  offset: number
  /** Negative for all members. */
  count: number
  isDescending: boolean
  isAlpha: boolean
  destination: Buffer | null
}

const OPERANDS: ReadonlyMap<string, number> = new Map(Object.entries({ LIMIT: 2, BY: 1, GET: 1, STORE: 1 }))

/** Sorting fewer members costs less than selecting those within a LIMIT. */
const FEW_MEMBERS = 32
const COMPARISON_WORK = 0.1
const VALUE_WORK = 0.3
/** The work of a lookup beyond what the draft charges for its key. */
const LOOKUP_WORK = 3

function parseSort(args: readonly Buffer[], mayStore: boolean): SortOptions {
  const options: SortOptions = {
    by: 'member',
    gets: [],
    offset: 0,
    count: -1,
    isDescending: false,
    isAlpha: false,
    destination: null,
  }
  for (let at = 1; at < args.length; at += 1) {
    const option = keywordOf(args[at])
    const operand = args[at + 1] ?? EMPTY_BUFFER
    at += OPERANDS.get(option) ?? 0
    if (at >= args.length) syntaxError()
    if (option === 'ASC' || option === 'DESC') options.isDescending = option === 'DESC'
    else if (option === 'ALPHA') options.isAlpha = true
    else if (option === 'LIMIT') [options.offset, options.count] = [longOf(operand), longOf(args[at])]
    else if (option === 'GET') options.gets.push(parsePattern(operand))
    else if (option === 'STORE' && mayStore) options.destination = operand
    // As in Redis, a BY without a star turns sorting off, whichever BY follows it.
    else if (option === 'BY') options.by = options.by && operand.includes('*') ? parsePattern(operand) : null
    else syntaxError()
  }
  return options
}

/** Returns the operand of the last STORE. It accepts any arguments, because the port needs the keys before the command runs. */
export function sortDestinationOf(args: readonly Buffer[]): Buffer | undefined {
  let destination: Buffer | undefined
  for (let at = 1; at < args.length; at += 1) {
    const option = keywordOf(args[at])
    at += OPERANDS.get(option) ?? 0
    if (option === 'STORE') destination = args[at] ?? destination
  }
  return destination
}

function ranksIn(length: number, { offset, count }: SortOptions): Ranks {
  const from = Math.min(Math.max(0, offset), length)
  return [from, count < 0 ? length : Math.min(length, from + count)]
}

/** Returns members in the order of LRANGE, ZRANGE or SMEMBERS. */
function membersOf(source: Collection, [from, to]: Ranks): Buffer[] {
  const { type, tree } = source
  if (type === 'list') return tree.slice(from, to, ({ value }) => value)
  if (type === 'zset') return tree.slice(from, to, scoredNameOf)
  const set = new Dictionary(source)
  if (set.length > SORTED_INTEGERS_MAX) return tree.slice(from, to, set.nameOf)
  const names = set.names()
  return (sortedIntegersOf(names)?.map((text) => Buffer.from(text)) ?? names).slice(from, to)
}

/** Reads only the members within the LIMIT. A set has no order that DESC could reverse. */
function unsortedMembers(source: Collection, options: SortOptions): Buffer[] {
  const { length } = source.tree
  const [from, to] = ranksIn(length, options)
  return options.isDescending && source.type !== 'set'
    ? membersOf(source, [length - to, length - from]).toReversed()
    : membersOf(source, [from, to])
}

/** Unlike a score, a weight may be empty, begin with white space, and end at a zero byte, because Redis passes it to C's `strtod`. */
function numberOf(weight: Buffer | null): number {
  if (weight === null) return 0
  const integer = parseInteger(weight)
  if (integer !== null) return integer
  const end = weight.includes(0) ? weight.indexOf(0) : weight.length
  if (end === 0) return 0
  const start = weight.findIndex((byte) => byte !== 0x20 && (byte < 0x09 || byte > 0x0d))
  return (
    parseScore(weight.subarray(start < 0 ? end : start, end)) ??
    refuse("ERR One or more scores can't be converted into double")
  )
}

/** Compares the members at two indexes. */
type Comparison = (left: number, right: number) => number

/** A missing weight comes first. Members with equal weights keep their stored order. */
const byText =
  (weights: readonly (Buffer | null)[]): Comparison =>
  (left, right) => {
    const [one, other] = [weights[left], weights[right]]
    return one && other ? compareBytes(one, other) : Number(other === null) - Number(one === null)
  }

/** Returns the members with these ranks. Members with equal weights are ordered by their bytes. */
function byNumber(
  source: Collection,
  weights: readonly (Buffer | null)[],
  members: readonly Buffer[],
  [from, to]: Ranks,
): Buffer[] {
  const numbers = weights.map(numberOf)
  if (from === to) return []
  const { min, max, skipped, count } = weightsWithin(numbers, from, to)
  // Members that tie with the first or the last one must be sorted too.
  source.charge(sortWork(count) - sortWork(to - from))
  const items: PrefixedItem[] = []
  numbers.forEach((number, index) => {
    if (number >= min && number <= max) items.push(scoreItem(number, members[index] ?? EMPTY_BUFFER))
  })
  return sortedByKey(items)
    .slice(from - skipped, to - skipped)
    .map(({ name }) => name)
}

/** Returns the weights at the ends of the ranks, and how many weights are below and between them. Sorting bare numbers is fast. */
function weightsWithin(
  weights: readonly number[],
  from: number,
  to: number,
): { min: number; max: number; skipped: number; count: number } {
  if (to - from === weights.length || weights.length < FEW_MEMBERS)
    return { min: -Infinity, max: Infinity, skipped: 0, count: weights.length }
  const sorted = new Float64Array(weights).toSorted()
  const [min = 0, max = 0] = [sorted[from], sorted[to - 1]]
  const skipped = sorted.indexOf(min)
  return { min, max, skipped, count: sorted.lastIndexOf(max) + 1 - skipped }
}

function sortedMembers(
  source: Collection,
  by: Pattern,
  options: SortOptions,
  reader: PatternReader,
): Buffer[] {
  const { length } = source.tree
  const [from, to] = ranksIn(length, options)
  source.charge(sortWork(options.isAlpha ? length : to - from) + length * workOf(by))
  const members = membersOf(source, [0, length])
  // All weights are read before any is parsed, so that the leader fetches the missing ones from disk together.
  const weights = by === 'member' ? members : readAll(members, (member) => reader.read(by, member))
  if (!options.isAlpha)
    return options.isDescending
      ? byNumber(source, weights, members, [length - to, length - from]).toReversed()
      : byNumber(source, weights, members, [from, to])
  const compare = byText(weights)
  return members
    .map((_, index) => index)
    .toSorted(options.isDescending ? (left, right) => compare(right, left) : compare)
    .slice(from, to)
    .map((index) => members[index] ?? EMPTY_BUFFER)
}

const sortWork = (count: number): number => count * Math.log2(count + 1) * COMPARISON_WORK

const workOf = (pattern: Pattern): number => (typeof pattern === 'string' ? VALUE_WORK : LOOKUP_WORK)

function valuesOf(source: Collection, options: SortOptions, host: CollectionHost, reader: PatternReader) {
  const { by, gets, destination } = options
  const [from, to] = ranksIn(source.tree.length, options)
  // Work is charged before any page is read, so that a command that needs a large program finds that out at once.
  host.charge((to - from) * gets.reduce((work, pattern) => work + workOf(pattern), 0))
  host.reserveMembers((to - from) * gets.length)
  // Redis sorts a set even without weights if the result is stored or goes to a script.
  const needsOrder = source.type === 'set' && (destination !== null || host.isInScript)
  const members =
    by !== null || needsOrder
      ? sortedMembers(source, by ?? 'member', { ...options, isAlpha: options.isAlpha || by === null }, reader)
      : unsortedMembers(source, options)
  if (gets.length === 0) return members
  return readAll(members, (member) => readAll(gets, (pattern) => reader.read(pattern, member))).flat()
}

const sort =
  (mayStore: boolean): KeyCommand['run'] =>
  (args, context) =>
    withHost(context, (host) => {
      host.charge(args.length * VALUE_WORK)
      const options = parseSort(args, mayStore)
      const source = Collection.at(host, host.keyOf(args[0] ?? EMPTY_BUFFER))
      if (source?.type === 'hash' || source?.type === 'stream') throw new CommandError(wrongType)
      const values = source === null ? [] : valuesOf(source, options, host, new PatternReader(context, host))
      if (options.destination === null) return values
      const list = Collection.replace(host, options.destination, 'list')
      list.tree.insert(
        0,
        values.map((value) => ({ key: EMPTY_BUFFER, value: value ?? EMPTY_BUFFER })),
      )
      list.save()
      host.notifyStored(options.destination, 'sortstore', values.length)
      return values.length
    })

/** The keys that patterns name depend on the members, so no selector can find them. */
function sortKeys(mayStore: boolean): KeySelector {
  const select = (args: readonly Buffer[]): readonly Buffer[] =>
    [args[0], mayStore ? sortDestinationOf(args) : undefined].filter((key) => key !== undefined)
  return Object.assign(select, { after: null, hasTarget: true })
}

export const sortCommands: KeyCommands = {
  sort: { arguments: [1, Infinity], keys: sortKeys(true), run: sort(true) },
  sort_ro: { arguments: [1, Infinity], keys: sortKeys(false), run: sort(false), isReadOnly: true },
}
