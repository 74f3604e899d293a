// The commands that read, write and compare a page of a string, hash, set, list or sorted set. This module does no I/O.
import { areEqual, changedWhileRead, checkMemberSize, SOURCE_PAGE_BYTES, type PagedKey } from './page.ts'
import {
  type RespCommand,
  listOf,
  pairsOf,
  type RespReply,
  sizeOf,
  textOf,
  textsOf,
  UnsupportedKey,
} from './resp.ts'

export interface ValuePage {
  /** Each member as its arguments of the command that writes it. A string is one member. */
  readonly members: readonly RespCommand[]
  /** The cursor or index of the next page, or null. */
  readonly next: string | null
  /** Reads the same part of the target's key. */
  readonly check: RespCommand
  /** Returns true if the reply to `check` shows the same members. */
  readonly matches: (reply: RespReply) => boolean
}

export interface PageFormat {
  /** What a difference is said to be in. */
  readonly part: string
  readonly writeCommand: string
  readonly read: (key: string, position: string, count: number) => RespCommand
  readonly parse: (
    reply: RespReply,
    paged: PagedKey,
    position: string,
    previous: ValuePage | null,
  ) => ValuePage
}

export const FIRST_POSITION = '0'
/** Members of a sorted set with the same score must differ within this many bytes in Quorate. */
const COMMON_PREFIX_BYTES_MAX = 262_144

export const stringFormat: PageFormat = {
  part: 'value',
  // Without NX, because Quorate would take a short value for a lock.
  writeCommand: 'SET',
  read: (key) => ['GET', key],
  parse: (reply, { key }) => {
    if (reply === null) throw changedWhileRead()
    const value = textOf(reply)
    // Unlike GET, GETRANGE bounds the reply if the target has a far longer value.
    const check = ['GETRANGE', key, '0', String(value.length)]
    return { members: [[value]], next: null, check, matches: (other) => other === value }
  },
}

export const hashFormat: PageFormat = {
  part: 'fields',
  writeCommand: 'HSET',
  read: (key, cursor, count) => ['HSCAN', key, cursor, 'COUNT', String(count)],
  parse: (reply, { key }) => {
    const [next, words] = scanned(reply)
    const members = checked(pairsOf(words))
    const values = members.map(([, value]) => value)
    const check = ['HMGET', key, ...members.map(([field]) => field)]
    return { members, next, check, matches: (other) => areEqual(listOf(other), values) }
  },
}

export const setFormat: PageFormat = {
  part: 'members',
  writeCommand: 'SADD',
  read: (key, cursor, count) => ['SSCAN', key, cursor, 'COUNT', String(count)],
  parse: (reply, { key }) => {
    const [next, words] = scanned(reply)
    const check = ['SMISMEMBER', key, ...words]
    return { members: singlesOf(words), next, check, matches: (other) => !listOf(other).includes('0') }
  },
}

export const listFormat: PageFormat = {
  part: 'elements',
  writeCommand: 'RPUSH',
  read: (key, start, count) => ['LRANGE', key, start, String(Number(start) + count - 1)],
  parse: (reply, { key, length }, start) => {
    const elements = textsOf(reply)
    return {
      members: singlesOf(elements),
      next: nextIndex(start, elements.length, length),
      check: listFormat.read(key, start, elements.length),
      matches: (other) => areEqual(listOf(other), elements),
    }
  },
}

export const sortedSetFormat: PageFormat = {
  part: 'members or scores',
  writeCommand: 'ZADD',
  read: (key, start, count) => ['ZRANGE', key, start, String(Number(start) + count - 1), 'WITHSCORES'],
  parse: (reply, { key, length }, start, previous) => {
    const words = textsOf(reply)
    const members = checked(pairsOf(words).map(([member, score]): [string, string] => [score, member]))
    for (const [at, [score, member]] of members.entries()) {
      if (member.length <= COMMON_PREFIX_BYTES_MAX) continue
      const [scoreBefore, before = ''] = members[at - 1] ?? previous?.members.at(-1) ?? []
      if (score === scoreBefore && before.startsWith(member.slice(0, COMMON_PREFIX_BYTES_MAX)))
        throw new UnsupportedKey(
          'members with the same score share their first 256 KiB (limit: member_bytes)',
        )
    }
    return {
      members,
      next: nextIndex(start, members.length, length),
      check: sortedSetFormat.read(key, start, members.length),
      matches: (other) => areEqual(withNumbers(textsOf(other)), withNumbers(words)),
    }
  },
}

/** Servers print the same score differently, for example as 0.1 and as 0.10000000000000001. */
const withNumbers = (words: readonly string[]): (string | number)[] =>
  words.map((word, at) => (at % 2 === 0 ? word : Number(word.replace('inf', 'Infinity'))))

function checked<Member extends RespCommand>(members: Member[]): Member[] {
  for (const member of members) checkMemberSize(sizeOf(member))
  return members
}

const singlesOf = (members: readonly string[]): string[][] => checked(members.map((member) => [member]))

const nextIndex = (start: string, count: number, length: number): string | null =>
  count > 0 && Number(start) + count < length ? String(Number(start) + count) : null

function scanned(reply: RespReply): [next: string | null, words: string[]] {
  const [cursor, words] = listOf(reply)
  return [cursor === FIRST_POSITION ? null : textOf(cursor), textsOf(words)]
}

export const bytesOfPage = ({ members }: ValuePage): number =>
  members.reduce((sum, member) => sum + sizeOf(member), 0)

/** A page can be larger than planned if its members vary in size, so it may need several commands. */
export function writesOfPage(
  { writeCommand }: PageFormat,
  { members }: ValuePage,
  key: string,
): RespCommand[] {
  const commands: string[][] = []
  let bytes = Infinity
  for (const member of members) {
    const size = sizeOf(member)
    if (bytes + size > SOURCE_PAGE_BYTES) {
      commands.push([writeCommand, key])
      bytes = 0
    }
    commands.at(-1)?.push(...member)
    bytes += size
  }
  return commands
}
