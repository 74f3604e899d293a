// Reads one page of a Redis collection, with a read-only program at its shard's leader.
import assert from 'node:assert/strict'
import { isUtf8 } from 'node:buffer'
import type { MemberPage } from '@quorate/dashboard'
import {
  type CollectionHeader,
  type CollectionType,
  decodeProgramReply,
  DoubleReply,
  encodeProgram,
  ErrorReply,
  pairsOf,
  PairsReply,
  type ProgramCommand,
  type ProgramReply,
  type RawClient,
  type Reply,
  storeOfKey,
  withoutDatabase,
} from '@quorate/protocol'
import { bytesText } from './describe-entry.ts'

/** The reads to try, until the members fit into one reply. A large program comes last, because the writes of its shard wait for it. */
const ATTEMPTS = [
  { count: 50, isLarge: false },
  { count: 8, isLarge: false },
  { count: 1, isLarge: false },
  { count: 1, isLarge: true },
]
const CELL_LENGTH_MAX = 1000

interface Range {
  /** A cursor of `HSCAN` or `SSCAN`, a rank, or the id of a stream's entry. */
  readonly from: string
  readonly count: number
  readonly length: number
}

interface MemberReader {
  readonly columns: readonly string[]
  /** The command and its arguments, without the key. */
  readonly command: (range: Range) => readonly (string | number)[]
  readonly page: (
    reply: readonly Reply[],
    range: Range,
  ) => { rows: readonly (readonly Reply[])[]; next: string | null }
}

const readers: Readonly<Record<CollectionType, MemberReader>> = {
  hash: {
    columns: ['Field', 'Value'],
    command: ({ from, count }) => ['HSCAN', from, 'COUNT', count],
    page: ([cursor, members]) => ({ rows: pairsOf(listOf(members)), next: nextCursor(cursor) }),
  },
  set: {
    columns: ['Member'],
    command: ({ from, count }) => ['SSCAN', from, 'COUNT', count],
    page: ([cursor, members]) => ({
      rows: listOf(members).map((member) => [member]),
      next: nextCursor(cursor),
    }),
  },
  zset: {
    columns: ['Rank', 'Score', 'Member'],
    command: ({ from, count }) => ['ZRANGE', from, Number(from) + count - 1, 'WITHSCORES'],
    page: (reply, range) =>
      ranked(
        pairsOf(reply).map(([member, score]) => [score, member]),
        range,
      ),
  },
  list: {
    columns: ['Index', 'Element'],
    command: ({ from, count }) => ['LRANGE', from, Number(from) + count - 1],
    page: (reply, range) =>
      ranked(
        reply.map((element) => [element]),
        range,
      ),
  },
  stream: {
    columns: ['ID', 'Fields'],
    // The additional entry is the first of the next page.
    command: ({ from, count }) => ['XRANGE', from, '+', 'COUNT', count + 1],
    page: (reply, { count }) => ({
      rows: reply
        .slice(0, count)
        .map(listOf)
        .map(([id = null, fields]) => [
          id,
          pairsOf(listOf(fields))
            .map((pair) => pair.map(textOf).join('='))
            .join(', '),
        ]),
      next: reply.length > count ? textOf(listOf(reply[count])[0]) : null,
    }),
  },
}

/**
 * `cursor` is the `next` of an earlier page, or `0_0`: the start of the range, and the number of members before it. Rejects with the
 * command's error, for example if the key has changed its type.
 */
export async function readMembers(
  client: Pick<RawClient, 'runProgram'>,
  key: Uint8Array,
  { type, length }: CollectionHeader,
  cursor: string,
): Promise<MemberPage> {
  const [from = '0', passed] = cursor.split('_')
  const offset = Number(passed)
  const { columns, command, page } = readers[type]
  const database = storeOfKey(key)
  const name = Buffer.from(withoutDatabase(key))
  for (const { count, isLarge } of ATTEMPTS) {
    const range = { from, count, length }
    const argv = command(range)
      .map((word) => Buffer.from(String(word)))
      .toSpliced(1, 0, name)
    const outcome = await runUncounted(client, { key, isLarge }, { database, argv })
    if (outcome?.type === 'failed') throw new Error(outcome.error.text)
    if (outcome?.type !== 'ran') continue
    const [reply] = outcome.replies
    if (reply instanceof ErrorReply) throw new Error(reply.text)
    const { rows, next } = page(listOf(reply), range)
    const texts = rows.map((row) => row.map(textOf))
    return { length, offset, columns, rows: texts, next: next && `${next}_${offset + rows.length}` }
  }
  throw new Error('the members are too large to show')
}

/** Runs a command that the hit rate leaves out. Resolves with null if the shard has no reply to give. */
async function runUncounted(
  client: Pick<RawClient, 'runProgram'>,
  target: { readonly key: Uint8Array; readonly isLarge: boolean },
  command: ProgramCommand,
): Promise<ProgramReply | null> {
  const body = encodeProgram({ commands: [command], isUncounted: true })
  const result = await client.runProgram({ ...target, body, isReadOnly: true })
  return result.status === 'replied' ? decodeProgramReply(result.reply) : null
}

function ranked(
  rows: readonly (readonly Reply[])[],
  { from, count, length }: Range,
): ReturnType<MemberReader['page']> {
  const first = Number(from)
  return {
    rows: rows.map((row, at) => [String(first + at), ...row]),
    next: first + count < length ? String(first + count) : null,
  }
}

const nextCursor = (cursor: Reply | undefined): string | null =>
  textOf(cursor) === '0' ? null : textOf(cursor)

function listOf(reply: Reply | undefined): readonly Reply[] {
  if (reply instanceof PairsReply) return reply.pairs.flat()
  assert(Array.isArray(reply), 'expected an array in the reply')
  return reply as readonly Reply[]
}

function textOf(reply: Reply | undefined): string {
  if (reply instanceof DoubleReply) return reply.printed
  assert(typeof reply === 'string' || Buffer.isBuffer(reply), 'expected a string in the reply')
  // Escaping is slow, so binary data is cut first.
  const text =
    typeof reply === 'string'
      ? reply
      : bytesText(isUtf8(reply) ? reply : reply.subarray(0, CELL_LENGTH_MAX + 1))
  return text.length > CELL_LENGTH_MAX ? `${text.slice(0, CELL_LENGTH_MAX)}…` : text
}
