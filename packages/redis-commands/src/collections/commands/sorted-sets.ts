// The commands that add, find and pop members of a sorted set. A blocking command tries once here; the Redis port does the waiting.
import { NULL_ARRAY } from '@quorate/protocol'
import { keywordOf, syntaxError } from '../../arguments.ts'
import { countedKeys, type KeyCommands } from '../../command.ts'
import { type Handler, reading, writing } from '../command.ts'
import type { CollectionHost } from '../host.ts'
import { parseScore } from '../score.ts'
import { type ScoredMember, scoredMemberOf } from '../sorted-set.ts'
import { NO_BYTES } from '../../formats/page.ts'
import { choiceOf, countOf, parseMultiPop, parseTimeout, refuse, takeRanks, wrongArity } from './parsing.ts'
import { parseSample, sample } from './sampling.ts'
import { membersReply, openSortedSet, pairOf, scoreReply } from './scored-members.ts'

const sides = ['MIN', 'MAX'] as const
type Side = (typeof sides)[number]

const addFlags: ReadonlySet<string> = new Set(['NX', 'XX', 'GT', 'LT', 'CH', 'INCR'])

export function parseAdd(
  args: readonly Buffer[],
  implied: readonly string[],
): { flags: Set<string>; members: ScoredMember[] } {
  const flags = new Set(implied)
  let at = 1
  for (; addFlags.has(keywordOf(args[at])); at += 1) flags.add(keywordOf(args[at]))
  if (at === args.length || (args.length - at) % 2 === 1) syntaxError()
  if (flags.has('NX') && flags.has('XX')) refuse('ERR XX and NX options at the same time are not compatible')
  if (flags.size > 1 && ['GT', 'LT', 'NX'].filter((flag) => flags.has(flag)).length > 1)
    refuse('ERR GT, LT, and/or NX options at the same time are not compatible')
  if (flags.has('INCR') && args.length - at > 2)
    refuse('ERR INCR option supports a single increment-element pair')
  const members: ScoredMember[] = []
  for (; at < args.length; at += 2)
    members.push({
      name: args[at + 1] ?? NO_BYTES,
      score: parseScore(args[at] ?? NO_BYTES) ?? refuse('ERR value is not a valid float'),
    })
  return { flags, members }
}

/** Returns null if the flags leave the member as it is. */
function nextScore(flags: ReadonlySet<string>, current: number | null, given: number): number | null {
  if (current === null) return flags.has('XX') ? null : given
  if (flags.has('NX')) return null
  const score = flags.has('INCR') ? current + given : given
  if (Number.isNaN(score)) refuse('ERR resulting score is not a number (NaN)')
  return (flags.has('GT') && score <= current) || (flags.has('LT') && score >= current) ? null : score
}

const add =
  (...implied: string[]): Handler =>
  (args, host) => {
    const { flags, members } = parseAdd(args, implied)
    const set = openSortedSet(host, args[0])
    const { added, changed, score } = set.set(members, (current, given) =>
      flags.size === 0 ? given : nextScore(flags, current, given),
    )
    if (changed > 0) {
      set.collection.save()
      host.notify(args[0], flags.has('INCR') ? 'zincr' : 'zadd')
    }
    if (flags.has('INCR')) return scoreReply(score)
    return flags.has('CH') ? changed : added
  }

/** Pops from the first of the sets that exists. */
function popFirst(
  host: CollectionHost,
  keys: readonly Buffer[],
  side: Side,
  count: number,
): { key: Buffer; members: ScoredMember[] } | null {
  for (const key of keys) {
    const set = openSortedSet(host, key)
    if (set.length === 0 || count === 0) continue
    const [from, to] = takeRanks([0, set.length], count, side === 'MAX')
    const members = set.slice(from, to)
    set.remove(from, to)
    set.collection.save()
    host.notify(key, side === 'MIN' ? 'zpopmin' : 'zpopmax')
    return { key, members: side === 'MIN' ? members : members.toReversed() }
  }
  return null
}

const pop =
  (side: Side): Handler =>
  ([key = NO_BYTES, count, extra], host) => {
    if (extra !== undefined) syntaxError()
    const members = popFirst(host, [key], side, count === undefined ? 1 : countOf(count))?.members ?? []
    return count === undefined ? members.flatMap(pairOf) : membersReply(host, members, true)
  }

const blockingPop =
  (side: Side): Handler =>
  (args, host) => {
    parseTimeout(args.at(-1))
    const popped = popFirst(host, args.slice(0, -1), side, 1)
    return popped === null ? NULL_ARRAY : [popped.key, ...popped.members.flatMap(pairOf)]
  }

const multiPop =
  (countAt: number): Handler =>
  (args, host) => {
    const { keys, side, count } = parseMultiPop(args.slice(countAt), sides)
    if (countAt > 0) parseTimeout(args[0])
    const popped = popFirst(host, keys, side, count)
    return popped === null ? NULL_ARRAY : [popped.key, popped.members.map(pairOf)]
  }

const rank =
  (side: Side): Handler =>
  ([key, name = NO_BYTES, option, extra], host) => {
    if (extra !== undefined) wrongArity(side === 'MIN' ? 'zrank' : 'zrevrank')
    const hasScore = option !== undefined
    if (hasScore) choiceOf(option, ['WITHSCORE'])
    const set = openSortedSet(host, key)
    const score = set.scoreOf(name)
    if (score === null) return hasScore ? NULL_ARRAY : null
    const found = side === 'MIN' ? set.rankOf(score, name) : set.length - 1 - set.rankOf(score, name)
    return hasScore ? [found, scoreReply(score)] : found
  }

export const sortedSetCommands: KeyCommands = {
  zadd: writing(3, Infinity, add()),
  zincrby: writing(3, 3, add('INCR')),
  zrem: writing(2, Infinity, ([key, ...names], host) => {
    const set = openSortedSet(host, key)
    const removed = set.delete(names)
    if (removed === 0) return 0
    set.collection.save()
    host.notify(key, 'zrem')
    return removed
  }),
  zpopmin: writing(1, Infinity, pop('MIN')),
  zpopmax: writing(1, Infinity, pop('MAX')),
  bzpopmin: writing(2, Infinity, blockingPop('MIN'), 'all but the last'),
  bzpopmax: writing(2, Infinity, blockingPop('MAX'), 'all but the last'),
  zmpop: writing(3, Infinity, multiPop(0), countedKeys(0)),
  bzmpop: writing(4, Infinity, multiPop(1), countedKeys(1)),
  zcard: reading(1, 1, ([key], host) => openSortedSet(host, key).length),
  zscore: reading(2, 2, ([key, name = NO_BYTES], host) => scoreReply(openSortedSet(host, key).scoreOf(name))),
  zmscore: reading(2, Infinity, ([key, ...names], host) =>
    openSortedSet(host, key).scoresOf(names).map(scoreReply),
  ),
  zrank: reading(2, Infinity, rank('MIN')),
  zrevrank: reading(2, Infinity, rank('MAX')),
  zrandmember: reading(1, Infinity, ([key, ...options], host) => {
    const { count, hasOption } = parseSample(options, 'WITHSCORES')
    const members = sample(openSortedSet(host, key).collection, count ?? 1, scoredMemberOf)
    return count === null ? (members[0]?.name ?? null) : membersReply(host, members, hasOption)
  }),
}
