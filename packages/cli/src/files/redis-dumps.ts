// Refuses the lines of RIOT and redis-dump that an import would misread (docs/operations/files.md, "JSON lines").
import { InvalidEntryError, quoted } from './entry.ts'
import { textOf } from './fields.ts'

type Members = Readonly<Record<string, unknown>>

const COLLECTION_TYPES = new Set(['hash', 'list', 'set', 'zset', 'stream'])
/** The last two are the types of the modules RedisJSON and RedisTimeSeries. */
const REDIS_TYPES = new Set([...COLLECTION_TYPES, 'string', 'rejson-rl', 'tsdb-type'])
const ADVICE = 'use "quorate copy" with the running Redis'

/** @throws InvalidEntryError if the line was dumped from a database other than 0. */
export function refuseOtherDatabase(members: Members): void {
  const { db, key } = members
  if (typeof db === 'number' && db !== 0 && REDIS_TYPES.has(dumpedTypeOf(members)))
    throw new InvalidEntryError(
      `the key ${quoted(textOf(key))} belongs to Redis database ${db}, but an import would write it to database 0; ${ADVICE}`,
    )
}

/** @throws InvalidEntryError if the line is a dumped collection. */
export function refuseDumpedCollection(members: Members): void {
  const type = dumpedTypeOf(members)
  if (COLLECTION_TYPES.has(type) && typeof members['value'] === 'object')
    throw new InvalidEntryError(
      `the line holds a Redis ${type}, which an import would turn into a string; ${ADVICE}`,
    )
}

/**
 * Returns the type of a dumped line in lower case, or an empty string for any other line. An application's own rows can have a `type` such
 * as `list`, so a line must also have a second member that these tools write.
 */
function dumpedTypeOf({ type, ttl, db, event }: Members): string {
  const isDumped = typeof ttl === 'number' || typeof db === 'number' || event === 'scan'
  return isDumped && typeof type === 'string' ? type.toLowerCase() : ''
}
