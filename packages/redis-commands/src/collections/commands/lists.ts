// The commands of lists. A blocking command tries once here; the Redis port does the waiting.
import { NULL_ARRAY, OK } from '@quorate/protocol'
import { syntaxError } from '../../arguments.ts'
import { countedKeys, type KeyCommands } from '../../command.ts'
import { Collection } from '../collection.ts'
import { type Handler, reading, writing } from '../command.ts'
import type { CollectionHost } from '../host.ts'
import { type Item, type ItemCursor, NO_BYTES } from '../../formats/page.ts'
import type { Tree } from '../tree/tree.ts'
import { packedRange, packValue } from './packed-ranges.ts'
import {
  choiceOf,
  countOf,
  longAtLeast,
  longOf,
  parseMultiPop,
  parseTimeout,
  ranksOf,
  refuse,
  takeRanks,
  wrongArity,
} from './parsing.ts'
import { signedCountOf } from './sampling.ts'

const sides = ['LEFT', 'RIGHT'] as const
type Side = (typeof sides)[number]

export const pushEvents = { LEFT: 'lpush', RIGHT: 'rpush' } as const
const popEvents = { LEFT: 'lpop', RIGHT: 'rpop' } as const

/** A search begins with about this many bytes and then doubles its range, so that a list on disk needs few fetches. */
const SEARCH_BYTES_FIRST = 1024

const openList = (host: CollectionHost, key: Buffer = NO_BYTES): Collection =>
  Collection.open(host, key, 'list')
const elementItem = (value: Buffer): Item => ({ key: NO_BYTES, value })
const elementOf = ({ value }: ItemCursor): Buffer => value

export function pushTo({ tree }: Collection, side: Side, elements: readonly Buffer[]): void {
  if (side === 'LEFT') tree.insert(0, elements.toReversed().map(elementItem))
  else tree.insert(tree.length, elements.map(elementItem))
}

function popFrom({ tree }: Collection, side: Side, count: number): Buffer[] {
  const [from, to] = takeRanks([0, tree.length], count, side === 'RIGHT')
  const elements = tree.slice(from, to, elementOf)
  tree.remove(from, to)
  return side === 'LEFT' ? elements : elements.toReversed()
}

/** Searches up to `range` elements from one end of the list, and returns the ranks of the first `count` matches. */
function search(list: Collection, element: Buffer, side: Side, count: number, range = Infinity): number[] {
  const { tree } = list
  const end = Math.min(range, tree.length)
  let ranks: number[] = []
  for (
    let near = 0, far = Math.ceil(SEARCH_BYTES_FIRST / list.memberBytes);
    near < end && ranks.length < count;
    near = far, far *= 2
  ) {
    far = Math.min(far, end)
    const from = side === 'LEFT' ? near : tree.length - far
    const found: number[] = []
    tree.forEach(from, from + far - near, (cursor, rank) => {
      if (cursor.hasValue(element)) found.push(rank)
    })
    ranks = ranks.concat(side === 'LEFT' ? found : found.toReversed())
  }
  return ranks.slice(0, count)
}

function rankAt({ length }: Tree, argument: Buffer | undefined): number | null {
  const index = longOf(argument)
  return index >= length || index < -length ? null : (index + length) % length
}

const push =
  (side: Side, condition?: 'ifExists'): Handler =>
  (args, host) => {
    const list = openList(host, args[0])
    if (condition === 'ifExists' && !list.exists) return 0
    pushTo(list, side, args.slice(1))
    list.save()
    host.notify(args[0], pushEvents[side])
    return list.tree.length
  }

/** Pops from the first of the lists that exists. */
function popFirst(
  host: CollectionHost,
  keys: readonly Buffer[],
  side: Side,
  count: number,
): [key: Buffer, elements: Buffer[]] | null {
  for (const key of keys) {
    const list = openList(host, key)
    if (!list.exists) continue
    const elements = popFrom(list, side, count)
    if (count > 0) {
      list.save()
      host.notify(key, popEvents[side])
    }
    return [key, elements]
  }
  return null
}

const pop =
  (side: Side): Handler =>
  ([key = NO_BYTES, count, extra], host) => {
    if (extra !== undefined) wrongArity(side === 'LEFT' ? 'lpop' : 'rpop')
    if (count === undefined) return popFirst(host, [key], side, 1)?.[1][0] ?? null
    return popFirst(host, [key], side, countOf(count))?.[1] ?? NULL_ARRAY
  }

const blockingPop =
  (side: Side): Handler =>
  (args, host) => {
    parseTimeout(args.at(-1))
    return popFirst(host, args.slice(0, -1), side, 1)?.flat() ?? NULL_ARRAY
  }

const multiPop =
  (countAt: number): Handler =>
  (args, host) => {
    const { keys, side, count } = parseMultiPop(args.slice(countAt), sides)
    if (countAt > 0) parseTimeout(args[0])
    return popFirst(host, keys, side, count) ?? NULL_ARRAY
  }

/** Handles `source destination [side side] [timeout]`. */
const move: Handler = ([from = NO_BYTES, to = NO_BYTES, ...options], host) => {
  const fromSide = options.length < 2 ? 'RIGHT' : choiceOf(options[0], sides)
  const toSide = options.length < 2 ? 'LEFT' : choiceOf(options[1], sides)
  if (options.length % 2 === 1) parseTimeout(options.at(-1))
  const source = openList(host, from)
  if (!source.exists) return null
  const destination = from.equals(to) ? source : openList(host, to)
  const elements = popFrom(source, fromSide, 1)
  pushTo(destination, toSide, elements)
  // The removal is written first, so that a worker can take a job from a full database.
  source.save()
  if (destination !== source) destination.save()
  host.notify(to, pushEvents[toSide])
  host.notify(from, popEvents[fromSide])
  return elements[0] ?? null
}

const position: Handler = ([key, element = NO_BYTES, ...options], host) => {
  let rank = 1
  let count: number | null = null
  let range = Infinity
  for (let at = 0; at < options.length; at += 2) {
    const option = choiceOf(options[at], ['RANK', 'COUNT', 'MAXLEN'])
    const value = options[at + 1] ?? syntaxError()
    if (option === 'RANK') rank = signedCountOf(value)
    else if (option === 'COUNT') count = longAtLeast(0, value, "ERR COUNT can't be negative") || Infinity
    else range = longAtLeast(0, value, "ERR MAXLEN can't be negative") || Infinity
    if (rank === 0)
      refuse(
        "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... " +
          'or use negative to start from the end of the list',
      )
  }
  const skipped = Math.abs(rank) - 1
  const ranks = search(
    openList(host, key),
    element,
    rank > 0 ? 'LEFT' : 'RIGHT',
    skipped + (count ?? 1),
    range,
  )
  return count === null ? (ranks[skipped] ?? null) : ranks.slice(skipped)
}

export const listCommands: KeyCommands = {
  lpush: writing(2, Infinity, push('LEFT')),
  rpush: writing(2, Infinity, push('RIGHT')),
  lpushx: writing(2, Infinity, push('LEFT', 'ifExists')),
  rpushx: writing(2, Infinity, push('RIGHT', 'ifExists')),
  lpop: writing(1, Infinity, pop('LEFT')),
  rpop: writing(1, Infinity, pop('RIGHT')),
  blpop: writing(2, Infinity, blockingPop('LEFT'), 'all but the last'),
  brpop: writing(2, Infinity, blockingPop('RIGHT'), 'all but the last'),
  lmpop: writing(3, Infinity, multiPop(0), countedKeys(0)),
  blmpop: writing(4, Infinity, multiPop(1), countedKeys(1)),
  rpoplpush: writing(2, 2, move, 'first two'),
  brpoplpush: writing(3, 3, move, 'first two'),
  lmove: writing(4, 4, move, 'first two'),
  blmove: writing(5, 5, move, 'first two'),
  lpos: reading(2, Infinity, position),
  llen: reading(1, 1, ([key], host) => openList(host, key).tree.length),
  lindex: reading(2, 2, ([key, index], host) => {
    const { tree, exists } = openList(host, key)
    const rank = exists ? rankAt(tree, index) : null
    return rank === null ? null : tree.at(rank, elementOf)
  }),
  lrange: reading(3, 3, ([key, first, last], host) => {
    const [start, stop] = [longOf(first), longOf(last)]
    const list = openList(host, key)
    const { tree } = list
    const ranks = ranksOf(start, stop, tree.length)
    return packedRange(host, list, ranks, 'array', packValue) ?? tree.slice(...ranks, elementOf)
  }),
  lset: writing(3, 3, ([key, index, element = NO_BYTES], host) => {
    const list = openList(host, key)
    if (!list.exists) refuse('ERR no such key')
    const rank = rankAt(list.tree, index) ?? refuse('ERR index out of range')
    list.tree.edit([{ rank, removed: 1, item: elementItem(element) }])
    list.save()
    host.notify(key, 'lset')
    return OK
  }),
  linsert: writing(4, 4, ([key, where, pivot = NO_BYTES, element = NO_BYTES], host) => {
    const offset = choiceOf(where, ['BEFORE', 'AFTER']) === 'AFTER' ? 1 : 0
    const list = openList(host, key)
    const [rank] = search(list, pivot, 'LEFT', 1)
    if (rank === undefined) return list.exists ? -1 : 0
    list.tree.insert(rank + offset, [elementItem(element)])
    list.save()
    host.notify(key, 'linsert')
    return list.tree.length
  }),
  lrem: writing(3, 3, ([key, given, element = NO_BYTES], host) => {
    const count = longOf(given)
    const list = openList(host, key)
    const ranks = search(list, element, count < 0 ? 'RIGHT' : 'LEFT', Math.abs(count) || Infinity)
    if (list.tree.removeEach(ranks) === 0) return 0
    list.save()
    host.notify(key, 'lrem')
    return ranks.length
  }),
  ltrim: writing(3, 3, ([key, first, last], host) => {
    const [start, stop] = [longOf(first), longOf(last)]
    const list = openList(host, key)
    if (!list.exists) return OK
    list.trim(...ranksOf(start, stop, list.tree.length))
    list.save()
    host.notify(key, 'ltrim')
    return OK
  }),
}
