// Learns the types, deadlines and sizes of keys, so that the copy can plan its reads within a bound on memory.
import { limits } from '@quorate/protocol'
import type { Database } from './database.ts'
import { SOURCE_PAGE_BYTES, type PagedKey } from './page.ts'
import type { RedisConnection } from './redis-connection.ts'
import { ELEMENT_BYTES } from './reply-parser.ts'
import { type RespCommand, KeyError, orKeyError, type RespReply, textOf, UnsupportedKey } from './resp.ts'
import {
  hashFormat,
  listFormat,
  type PageFormat,
  setFormat,
  sortedSetFormat,
  stringFormat,
} from './value-pages.ts'

interface ValueType {
  readonly lengthCommand: string
  /** Null for a stream, whose pages need several reads. */
  readonly format: PageFormat | null
}

const valueTypes: ReadonlyMap<string, ValueType> = new Map([
  ['string', { lengthCommand: 'STRLEN', format: stringFormat }],
  ['hash', { lengthCommand: 'HLEN', format: hashFormat }],
  ['set', { lengthCommand: 'SCARD', format: setFormat }],
  ['zset', { lengthCommand: 'ZCARD', format: sortedSetFormat }],
  ['list', { lengthCommand: 'LLEN', format: listFormat }],
  ['stream', { lengthCommand: 'XLEN', format: null }],
])

interface TypedKey extends ValueType {
  readonly key: string
  readonly type: string
  /** In ms since 1970, or null if the key does not expire. */
  readonly deadline: number | null
}

export interface SourceKey extends PagedKey, TypedKey {
  /** The estimated size of one page. */
  readonly pageBytes: number
}

const STRING_BYTES_MAX = 16_777_216
const PAGE_MEMBERS_MAX = 1_000
/** The assumed size of a member if the server refuses MEMORY USAGE. */
const MEMBER_BYTES_DEFAULT = 4_096
/** Quorate keeps deadlines on its own clock, which can differ a little from the clock of the other server. */
const DEADLINE_TOLERANCE_MS = 2_000
/** Quorate shortens a time to live to ten years, so all deadlines beyond nine years count as equal. */
const DISTANT_MS = 0.9 * limits.ttlMs

/** A reply may be this many times as large as its estimate, which a server makes from a few members. */
export const ESTIMATE_FACTOR = 4
const SPARE_BYTES = 16_384

/**
 * Leaves out the keys that are gone. `failed` gets a key that cannot be read, or that exceeds a limit of Quorate. One end of a copy is
 * Quorate, so these limits apply in both directions.
 */
export async function describeKeys(
  database: Database,
  keys: readonly string[],
  failed: (key: string, error: KeyError) => void,
): Promise<SourceKey[]> {
  const headers = await database.pipeline(
    keys.map((key) => ({ key, commands: headerCommands(database, key) })),
  )
  const typed: TypedKey[] = []
  for (const [at, key] of keys.entries()) {
    const one = orKeyError(() => typedKeyOf(key, headerOf(database, headers[at] ?? [])))
    if (one instanceof KeyError) failed(key, one)
    else if (one !== null) typed.push(one)
  }
  const sizes = await database.pipeline(typed.map((one) => ({ key: one.key, commands: sizeCommands(one) })))
  const described: SourceKey[] = []
  for (const [at, one] of typed.entries()) {
    const planned = orKeyError(() => plan(database, one, sizes[at] ?? []))
    if (planned instanceof KeyError) failed(one.key, planned)
    else described.push(planned)
  }
  return described
}

function typedKeyOf(key: string, [type, deadline]: Header): TypedKey | null {
  if (type === 'none') return null
  const valueType = valueTypes.get(type)
  if (valueType === undefined) throw new UnsupportedKey(`Quorate does not support the type ${type}`)
  if (key.length === 0 || key.length > limits.keyBytes)
    throw new UnsupportedKey(`its name has ${key.length} bytes, and Quorate takes 1 to ${limits.keyBytes}`)
  return { key, type, deadline, lengthCommand: valueType.lengthCommand, format: valueType.format }
}

const sizeCommands = ({ key, type, lengthCommand }: TypedKey): RespCommand[] =>
  type === 'string'
    ? [[lengthCommand, key]]
    : [
        [lengthCommand, key],
        ['MEMORY', 'USAGE', key],
      ]

function plan(
  database: Database,
  { key, type, deadline, lengthCommand, format }: TypedKey,
  [lengthReply, usage]: readonly RespReply[],
): SourceKey {
  const length = Number(textOf(lengthReply))
  if (type === 'string' && length > STRING_BYTES_MAX)
    throw new UnsupportedKey(`it has ${length} bytes, and Quorate takes 16 MiB (limit: value_bytes)`)
  const memberBytes =
    ELEMENT_BYTES + (typeof usage === 'string' ? Number(usage) / Math.max(1, length) : MEMBER_BYTES_DEFAULT)
  const count = type === 'string' ? 1 : Math.min(PAGE_MEMBERS_MAX, Math.ceil(SOURCE_PAGE_BYTES / memberBytes))
  const pageBytes = type === 'string' ? length : Math.ceil(memberBytes * Math.min(count, length))
  const [source, replyBytesMax] = [database.nodeOf(key), ESTIMATE_FACTOR * pageBytes + SPARE_BYTES]
  return { source, key, type, deadline, lengthCommand, format, length, count, pageBytes, replyBytesMax }
}

/** The type of a missing key is `none`. */
export type Header = readonly [type: string, deadline: number | null]

export const deadlineCommand = ({ readsTtls }: Database, key: string): RespCommand => [
  readsTtls ? 'PTTL' : 'PEXPIRETIME',
  key,
]

export const headerCommands = (database: Database, key: string): RespCommand[] => [
  ['TYPE', key],
  deadlineCommand(database, key),
]

/** @throws KeyError */
export function headerOf(database: Database, [type, reply]: readonly RespReply[]): Header {
  const name = textOf(type)
  const deadline = deadlineOf(database, reply)
  // The key can expire between the two commands.
  return deadline === undefined ? ['none', null] : [name, deadline]
}

/** Returns undefined for a missing key. */
export function deadlineOf(database: Database, reply: RespReply | undefined): number | null | undefined {
  const time = Number(textOf(reply))
  if (time < 0) return time === -1 ? null : undefined
  return Math.min(time + (database.readsTtls ? database.nodeOf('').now() : 0), Number.MAX_SAFE_INTEGER)
}

/** Returns true if the key may have expired at either server. `server` may be either, because their clocks are close. */
export const isExpiring = (deadline: number | null, server: RedisConnection): boolean =>
  deadline !== null && deadline <= server.now() + DEADLINE_TOLERANCE_MS

export function isSameDeadline(one: number | null, other: number | null): boolean {
  if (one === null || other === null) return one === other
  return Math.abs(one - other) <= DEADLINE_TOLERANCE_MS || Math.min(one, other) > Date.now() + DISTANT_MS
}
