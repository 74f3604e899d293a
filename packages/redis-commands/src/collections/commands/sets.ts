// The commands of sets.
import { SetReply } from '@quorate/protocol'
import { syntaxError, parseLong } from '../../arguments.ts'
import { countedKeys, type KeyCommands } from '../../command.ts'
import type { EventName } from '../../event-names.ts'
import { Collection } from '../collection.ts'
import { type Handler, reading, writing } from '../command.ts'
import { Dictionary, distinct, type OnAdded } from '../dictionary.ts'
import type { CollectionHost } from '../host.ts'
import { readAll } from '../tree/page-store.ts'
import { NO_BYTES } from '../../formats/page.ts'
import { packedDictionary } from './packed-ranges.ts'
import { choiceOf, countOf, keyCountOf, limitOf, refuse } from './parsing.ts'
import { drawRanks, sample, signedCountOf } from './sampling.ts'

/** Redis keeps a set of up to this many integers in ascending order, and programs come to rely on that. */
export const SORTED_INTEGERS_MAX = 512
const UNION_WORK = 0.35
/** The sum of the charges for reading, merging and storing one short member. */
const STORED_UNION_WORK = 2.2

type Combine = (sets: readonly Dictionary[]) => readonly Buffer[]

const openSet = (host: CollectionHost, key: Buffer = NO_BYTES): Dictionary =>
  new Dictionary(Collection.open(host, key, 'set'))

const openSets = (host: CollectionHost, keys: readonly Buffer[]): Dictionary[] =>
  readAll(keys, (key) => openSet(host, key))

export const add = (set: Dictionary, names: readonly Buffer[], onAdded?: OnAdded): number =>
  set.set(
    names.map((key) => ({ key, value: NO_BYTES })),
    onAdded,
  )

/** Returns the members in ascending order, or null unless Redis would keep them in that order. */
export function sortedIntegersOf(names: readonly Buffer[]): string[] | null {
  if (names.length > SORTED_INTEGERS_MAX) return null
  const integers: bigint[] = []
  for (const name of names) {
    const integer = parseLong(name)
    if (integer === null) return null
    integers.push(integer)
  }
  return Array.from(BigInt64Array.from(integers).toSorted(), String)
}

const membersReply = (names: readonly Buffer[]): SetReply => new SetReply(sortedIntegersOf(names) ?? names)

/** Keeps the names that are in all of the sets, or in none. */
function filter(names: Buffer[], sets: readonly Dictionary[], wanted: 'all' | 'none'): Buffer[] {
  let kept = names
  readAll(sets, (set) => {
    if (set.length > 0) {
      const values = set.getAll(kept)
      kept = kept.filter((_, index) => (values[index] === null) === (wanted === 'none'))
    } else if (wanted === 'all') kept = []
  })
  return kept
}

/** With a limit, stops soon after it has found that many members. */
function intersection(sets: readonly Dictionary[], limit = Infinity): Buffer[] {
  const [smallest, ...others] = sets.toSorted((left, right) => left.length - right.length)
  if (smallest === undefined) return []
  others[0]?.expectLookups(Math.min(limit, smallest.length))
  let common: Buffer[] = []
  for (let from = 0, to = limit; from < smallest.length && common.length < limit; from = to, to *= 2)
    common = common.concat(
      filter(smallest.tree.slice(from, Math.min(to, smallest.length), smallest.nameOf), others, 'all'),
    )
  return common
}

const difference: Combine = ([first, ...others]) => filter(first?.names() ?? [], others, 'none')

const union: Combine = (sets) => {
  for (const { collection, length } of sets) collection.charge(length * UNION_WORK)
  return distinct(readAll(sets, (set) => set.names()).flat(), (name) => name) ?? []
}

const combine =
  (operation: Combine): Handler =>
  (keys, host) =>
    membersReply(operation(openSets(host, keys)))

const combineInto =
  (operation: Combine, event: EventName): Handler =>
  ([destination = NO_BYTES, ...keys], host) => {
    const sets = openSets(host, keys)
    // A union has at least the members of each input.
    if (operation === union) for (const { length } of sets) host.expectWork(length * STORED_UNION_WORK)
    const names = operation(sets)
    const set = new Dictionary(Collection.replace(host, destination, 'set'))
    add(set, names)
    set.collection.save()
    host.notifyStored(destination, event, set.length)
    return set.length
  }

const countIntersection: Handler = (args, host) => {
  const end = 1 + keyCountOf(args[0])
  if (end > args.length) refuse("ERR Number of keys can't be greater than number of args")
  let limit = Infinity
  for (let at = end; at < args.length; at += 2) {
    choiceOf(args[at], ['LIMIT'])
    limit = limitOf(args[at + 1]) || Infinity
  }
  return Math.min(limit, intersection(openSets(host, args.slice(1, end)), limit).length)
}

const pop: Handler = ([key, given, extra], host) => {
  if (extra !== undefined) syntaxError()
  const count = given === undefined ? 1 : countOf(given)
  const { collection, tree, nameOf } = openSet(host, key)
  const ranks = drawRanks(collection, count)
  const names = readAll(ranks, (rank) => tree.at(rank, nameOf))
  if (tree.removeEach(ranks) > 0) {
    collection.save()
    host.notify(key, 'spop')
  }
  return given === undefined ? (names[0] ?? null) : new SetReply(names)
}

const move: Handler = ([from = NO_BYTES, to = NO_BYTES, name = NO_BYTES], host) => {
  const source = openSet(host, from)
  if (source.length === 0) return 0
  if (from.equals(to)) return Number(source.get(name) !== null)
  const destination = openSet(host, to)
  if (source.delete([name]) === 0) return 0
  source.collection.save()
  host.notify(from, 'srem')
  if (add(destination, [name]) === 0) return 1
  destination.collection.save()
  host.notify(to, 'sadd')
  return 1
}

export const setCommands: KeyCommands = {
  sadd: writing(2, Infinity, (args, host) => {
    const set = openSet(host, args[0])
    const added = add(set, args.slice(1))
    if (added === 0) return 0
    set.collection.save()
    host.notify(args[0], 'sadd')
    return added
  }),
  srem: writing(2, Infinity, (args, host) => {
    const set = openSet(host, args[0])
    const removed = set.delete(args.slice(1))
    if (removed === 0) return 0
    set.collection.save()
    host.notify(args[0], 'srem')
    return removed
  }),
  spop: writing(1, Infinity, pop),
  smove: writing(3, 3, move, 'first two'),
  scard: reading(1, 1, ([key], host) => openSet(host, key).length),
  sismember: reading(2, 2, ([key, name = NO_BYTES], host) => Number(openSet(host, key).get(name) !== null)),
  smismember: reading(2, Infinity, ([key, ...names], host) =>
    openSet(host, key)
      .getAll(names)
      .map((value) => Number(value !== null)),
  ),
  smembers: reading(1, 1, ([key], host) => {
    const set = openSet(host, key)
    const packed = set.length > SORTED_INTEGERS_MAX ? packedDictionary(host, set, 'set') : null
    return packed ?? membersReply(set.names())
  }),
  srandmember: reading(1, Infinity, ([key, given, extra], host) => {
    if (extra !== undefined) syntaxError()
    const count = given === undefined ? 1 : signedCountOf(given)
    const { collection, nameOf } = openSet(host, key)
    const names = sample(collection, count, nameOf)
    return given === undefined ? (names[0] ?? null) : names
  }),
  sinter: reading(1, Infinity, combine(intersection), 'all'),
  sunion: reading(1, Infinity, combine(union), 'all'),
  sdiff: reading(1, Infinity, combine(difference), 'all'),
  sintercard: reading(2, Infinity, countIntersection, countedKeys(0)),
  sinterstore: writing(2, Infinity, combineInto(intersection, 'sinterstore'), 'all'),
  sunionstore: writing(2, Infinity, combineInto(union, 'sunionstore'), 'all'),
  sdiffstore: writing(2, Infinity, combineInto(difference, 'sdiffstore'), 'all'),
}
