// The commands on a range of a sorted set. Every kind of range becomes a range of ranks, so counts and offsets read no members.
import { keywordOf, syntaxError } from '../../arguments.ts'
import type { KeyCommands } from '../../command.ts'
import type { EventName } from '../../event-names.ts'
import { type Handler, reading, writing } from '../command.ts'
import type { CollectionHost } from '../host.ts'
import { parseDouble } from '../score.ts'
import type { RedisSortedSet } from '../sorted-set.ts'
import { NO_BYTES } from '../../formats/page.ts'
import { packedScoredMembers } from './packed-ranges.ts'
import { longOf, type Ranks, ranksOf, refuse, takeRanks } from './parsing.ts'
import { membersReply, openSortedSet, storeMembers } from './scored-members.ts'

type RangeKind = 'BYRANK' | 'BYSCORE' | 'BYLEX'
/** Returns the rank at which a range begins or ends, in a set that is not empty. */
type Bound = (set: RedisSortedSet) => number

/** The options that a command's name implies. Its arguments cannot set them again. */
interface Implied {
  readonly kind?: RangeKind
  readonly isReversed?: boolean
  readonly hasScores?: false
}

interface Query {
  readonly kind: RangeKind
  readonly isReversed: boolean
  readonly hasScores: boolean
  readonly offset: number
  /** Negative for no limit. */
  readonly count: number
}

function scoreBound(argument: Buffer, side: 'min' | 'max'): Bound {
  const text = argument.toString('latin1')
  const isExclusive = text.startsWith('(')
  // Unlike a score, a bound may be empty or start with spaces in Redis.
  const score = parseDouble((text.slice(Number(isExclusive)) || '0').trimStart())
  if (Number.isNaN(score)) refuse('ERR min or max is not a float')
  return isExclusive === (side === 'min')
    ? (set) => set.rankAfter(score)
    : (set) => set.rankOf(score, NO_BYTES)
}

function nameBound(argument: Buffer, side: 'min' | 'max'): Bound {
  const start = argument.toString('latin1', 0, 2)
  if (start === '-') return () => 0
  if (start === '+') return (set) => set.length
  if (!/^[([]/.test(start)) refuse('ERR min or max not valid string range item')
  const name = argument.subarray(1)
  const first = start.startsWith('(') === (side === 'min') ? Buffer.concat([name, Buffer.of(0)]) : name
  return (set) => set.rankOfName(first)
}

/** Resolves `key min max`, or `key max min` for a reversed range. */
function openRange(
  host: CollectionHost,
  args: readonly Buffer[],
  kind: RangeKind,
  isReversed = false,
): { set: RedisSortedSet; ranks: Ranks } {
  const [key, first = NO_BYTES, last = NO_BYTES] = args
  if (kind === 'BYRANK') {
    const [start, stop] = [longOf(first), longOf(last)]
    const set = openSortedSet(host, key)
    const [from, to] = ranksOf(start, stop, set.length)
    return { set, ranks: isReversed ? [set.length - to, set.length - from] : [from, to] }
  }
  const boundOf = kind === 'BYSCORE' ? scoreBound : nameBound
  const min = boundOf(isReversed ? last : first, 'min')
  const max = boundOf(isReversed ? first : last, 'max')
  const set = openSortedSet(host, key)
  const to = set.length === 0 ? 0 : max(set)
  return { set, ranks: [to === 0 ? 0 : Math.min(min(set), to), to] }
}

function parseQuery(args: readonly Buffer[], implied: Implied): Query {
  let { kind, isReversed } = implied
  let hasScores = false
  let offset = 0
  let count = -1
  for (let at = 3; at < args.length; at += 1) {
    const option = keywordOf(args[at])
    if (option === 'WITHSCORES' && implied.hasScores === undefined) hasScores = true
    else if (option === 'REV' && isReversed === undefined) isReversed = true
    else if ((option === 'BYSCORE' || option === 'BYLEX') && kind === undefined) kind = option
    else if (option === 'LIMIT' && at + 2 < args.length) {
      offset = longOf(args[at + 1])
      count = longOf(args[at + 2])
      at += 2
    } else syntaxError()
  }
  kind ??= 'BYRANK'
  if (kind === 'BYRANK' && count !== -1)
    refuse('ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX')
  if (kind === 'BYLEX' && hasScores)
    refuse('ERR syntax error, WITHSCORES not supported in combination with BYLEX')
  return { kind, isReversed: isReversed ?? false, hasScores, offset: kind === 'BYRANK' ? 0 : offset, count }
}

function select(
  host: CollectionHost,
  args: readonly Buffer[],
  { kind, isReversed, offset, count }: Query,
): { set: RedisSortedSet; ranks: Ranks } {
  const { set, ranks } = openRange(host, args, kind, isReversed)
  const remaining = ranks[1] - ranks[0] - offset
  if (offset < 0 || remaining <= 0) return { set, ranks: [0, 0] }
  const afterOffset = takeRanks(ranks, remaining, !isReversed)
  return { set, ranks: takeRanks(afterOffset, count < 0 ? Infinity : count, isReversed) }
}

const range =
  (implied: Implied): Handler =>
  (args, host) => {
    const query = parseQuery(args, implied)
    const { set, ranks } = select(host, args, query)
    if (query.isReversed) return membersReply(host, set.slice(...ranks).toReversed(), query.hasScores)
    return (
      packedScoredMembers(host, set.collection, ranks, query.hasScores) ??
      membersReply(host, set.slice(...ranks), query.hasScores)
    )
  }

const storeRange: Handler = ([destination = NO_BYTES, ...args], host) => {
  const { set, ranks } = select(host, args, parseQuery(args, { hasScores: false }))
  return storeMembers(host, destination, set.slice(...ranks), 'zrangestore')
}

const countRange =
  (kind: RangeKind): Handler =>
  (args, host) => {
    const [from, to] = openRange(host, args, kind).ranks
    return to - from
  }

const removeRange =
  (kind: RangeKind, event: EventName): Handler =>
  (args, host) => {
    const { set, ranks } = openRange(host, args, kind)
    const [from, to] = ranks
    if (from === to) return 0
    set.remove(from, to)
    set.collection.save()
    host.notify(args[0], event)
    return to - from
  }

export const rangeCommands: KeyCommands = {
  zrange: reading(3, Infinity, range({})),
  zrevrange: reading(3, Infinity, range({ kind: 'BYRANK', isReversed: true })),
  zrangebyscore: reading(3, Infinity, range({ kind: 'BYSCORE', isReversed: false })),
  zrevrangebyscore: reading(3, Infinity, range({ kind: 'BYSCORE', isReversed: true })),
  zrangebylex: reading(3, Infinity, range({ kind: 'BYLEX', isReversed: false })),
  zrevrangebylex: reading(3, Infinity, range({ kind: 'BYLEX', isReversed: true })),
  zrangestore: writing(4, Infinity, storeRange, 'first two'),
  zcount: reading(3, 3, countRange('BYSCORE')),
  zlexcount: reading(3, 3, countRange('BYLEX')),
  zremrangebyrank: writing(3, 3, removeRange('BYRANK', 'zremrangebyrank')),
  zremrangebyscore: writing(3, 3, removeRange('BYSCORE', 'zremrangebyscore')),
  zremrangebylex: writing(3, 3, removeRange('BYLEX', 'zremrangebylex')),
}
