// Refuses the lines of RIOT and redis-dump that an import would misread (docs/operations/files.md, "JSON lines").
//
// A line counts as such a dump if its `type` names a Redis type, and it also has a number as its `ttl` or `db` (quoted or not) or
// `"event":"scan"`, or has only members that RIOT writes.
import { InvalidEntryError, quoted } from './entry.ts'
import { isMissing, textOf } from './fields.ts'

type Members = Readonly<Record<string, unknown>>

const COLLECTION_TYPES = new Set(['hash', 'list', 'set', 'zset', 'stream'])
/** The types of RedisJSON and RedisTimeSeries, as Redis and some versions of RIOT spell them. */
const MODULE_TYPES = new Set(['ReJSON-RL', 'TSDB-TYPE', 'JSON', 'TIMESERIES'])
const REDIS_TYPES = new Set(
  [...COLLECTION_TYPES, ...MODULE_TYPES, 'string'].map((type) => type.toLowerCase()),
)
const RIOT_MEMBERS = new Set(
  'key type value ttl absoluteTTL mem memoryUsage time timestamp event operation'.split(' '),
)
const ADVICE = 'use "quorate copy" with the running Redis'
const IF_NOT_DUMPED = 'add --ignore-type if the file is not from Redis'

/** @throws InvalidEntryError if the line was dumped from a database other than 0. */
export function refuseOtherDatabase(members: Members): void {
  const db = numberOf(members['db'])
  if (db !== null && db !== 0 && REDIS_TYPES.has(dumpedTypeOf(members)))
    throw new InvalidEntryError(
      `the key ${quoted(textOf(members['key']))} belongs to Redis database ${db}, but an import would write it to database 0; ${ADVICE}, or ${IF_NOT_DUMPED}`,
    )
}

/** @throws InvalidEntryError if the line is a dumped collection, or has the type of a module. */
export function refuseDumpedCollection(members: Members): void {
  const type = dumpedTypeOf(members)
  if (type !== '' && MODULE_TYPES.has(textOf(members['type'])))
    throw new InvalidEntryError(
      `the line has the type "${textOf(members['type'])}" of a Redis module, which Quorate lacks; add --ignore-type to import its value as it is`,
    )
  if (COLLECTION_TYPES.has(type) && typeof members['value'] === 'object')
    throw new InvalidEntryError(
      `the line holds a Redis ${type}, which an import would turn into a string; ${ADVICE}, or ${IF_NOT_DUMPED}`,
    )
}

/**
 * Returns the type of a dumped line in lower case, or an empty string for any other line. An application's own rows can have a `type` such
 * as `list`, so a line must have a second member that these tools write, or only members of RIOT. Some versions of RIOT write `ttl` as a
 * date, and omit it if the key does not expire.
 */
function dumpedTypeOf(members: Members): string {
  const { type, ttl, db, event } = members
  if (typeof type !== 'string') return ''
  const hasRiotTtl = isMissing(ttl) || (typeof ttl === 'string' && ttl.endsWith('Z'))
  const isRiot = hasRiotTtl && Object.keys(members).every((name) => RIOT_MEMBERS.has(name))
  const isDumped = isRiot || numberOf(ttl) !== null || numberOf(db) !== null || event === 'scan'
  return isDumped ? type.toLowerCase() : ''
}

/** Also accepts a quoted integer, because a file that was converted from a table may have only strings. */
function numberOf(member: unknown): number | null {
  if (typeof member === 'number') return member
  return typeof member === 'string' && /^-?\d+$/.test(member) ? Number(member) : null
}
