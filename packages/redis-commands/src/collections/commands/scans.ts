// HSCAN, SSCAN and ZSCAN.
import { Glob, type Reply } from '@quorate/protocol'
import { keywordOf, syntaxError } from '../../arguments.ts'
import type { KeyCommands } from '../../command.ts'
import { Collection } from '../collection.ts'
import { type Handler, reading } from '../command.ts'
import { Dictionary } from '../dictionary.ts'
import { RedisHash } from '../hash.ts'
import { formatScore } from '../score.ts'
import { RedisSortedSet } from '../sorted-set.ts'
import { NO_BYTES } from '../../formats/page.ts'
import { choiceOf, longOf, refuse } from './parsing.ts'

const CURSOR_MAX = 2n ** 64n - 1n
const COUNT_DEFAULT = 10
/** Caps on the size of a scan's reply. COUNT is only a hint, so a scan returns fewer members rather than exceed a command's limits. */
const COUNT_MAX = 2000
const REPLY_BYTES_TARGET = 524_288
const PATTERN_BYTE_WORK = 0.5
const MATCHED_BYTES_PER_WORK = 200

type Member = readonly [name: Buffer, value?: Buffer | string]

function membersAt(
  collection: Collection,
  cursor: number,
  count: number,
): { members: Member[]; next: number } {
  if (collection.type === 'zset') {
    const { members, next } = new RedisSortedSet(collection).scan(cursor, count)
    return { members: members.map(({ name, score }) => [name, formatScore(score)]), next }
  }
  const dictionary = new Dictionary(collection)
  const { from, to, next } = dictionary.scan(cursor, count)
  const entries = dictionary.tree.slice(from, to, dictionary.entryOf)
  return { members: collection.type === 'hash' ? entries : entries.map(([name]) => [name]), next }
}

function scanStep(
  collection: Collection,
  cursor: number,
  count: number,
): { members: Member[]; next: number } {
  const step = membersAt(collection, cursor, count)
  let bytes = 0
  const fitting = step.members.findIndex(
    ([name, value = '']) => (bytes += name.length + value.length) > REPLY_BYTES_TARGET,
  )
  return fitting === -1 ? step : membersAt(collection, cursor, Math.max(1, fitting))
}

function matching(collection: Collection, members: Member[], pattern: Buffer): Member[] {
  collection.charge(pattern.length * PATTERN_BYTE_WORK)
  const glob = new Glob(pattern)
  // The part of the pattern after its first star can be tried at each byte of a name.
  const attempts = pattern.includes('*') ? pattern.length - pattern.indexOf('*') : 1
  return members.filter(([name]) => {
    collection.charge((name.length * Math.min(attempts, name.length)) / MATCHED_BYTES_PER_WORK)
    return glob.matches(name)
  })
}

interface ScanOptions {
  count: number
  pattern: Buffer | null
  hasValues: boolean
}

function parseOptions(options: readonly Buffer[], isHash: boolean): ScanOptions {
  const parsed: ScanOptions = { count: COUNT_DEFAULT, pattern: null, hasValues: true }
  for (let at = 0; at < options.length; at += 1) {
    if (keywordOf(options[at]) === 'NOVALUES') {
      if (!isHash) refuse('ERR NOVALUES option can only be used in HSCAN')
      parsed.hasValues = false
      continue
    }
    const option = choiceOf(options[at], ['MATCH', 'COUNT'])
    const value = options[(at += 1)] ?? syntaxError()
    if (option === 'MATCH') parsed.pattern = value
    else parsed.count = longOf(value)
    if (parsed.count < 1) syntaxError()
  }
  return parsed
}

const scan =
  (type: 'hash' | 'set' | 'zset'): Handler =>
  ([key = NO_BYTES, given = NO_BYTES, ...options], host) => {
    const cursor = given.toString('latin1')
    if (!/^\+?\d{1,20}$/.test(cursor) || BigInt(cursor) > CURSOR_MAX) refuse('ERR invalid cursor')
    const collection = Collection.open(host, key, type)
    if (!collection.exists) return ['0', []]
    const { count, pattern, hasValues } = parseOptions(options, type === 'hash')
    const fitting = Math.min(count, COUNT_MAX, Math.ceil(REPLY_BYTES_TARGET / collection.memberBytes))
    const { members, next } = scanStep(collection, Number(cursor), fitting)
    const live =
      type === 'hash'
        ? new RedisHash(host, key, collection).withoutExpired(members, ([name]) => name)
        : members
    const found = pattern === null ? live : matching(collection, live, pattern)
    return [String(next), hasValues ? (found.flat() as Reply[]) : found.map(([name]) => name)]
  }

export const scanCommands: KeyCommands = {
  hscan: reading(2, Infinity, scan('hash')),
  sscan: reading(2, Infinity, scan('set')),
  zscan: reading(2, Infinity, scan('zset')),
}
