// The option `--db`, which lets `get`, `scan`, `del` and `watch` name keys as a client of the `--redis` port does.
import type { CallOptions } from '@quorate/inspection'
import { databaseOfKey, pinnedDatabases, QuorateError } from '@quorate/protocol'
import { Option } from 'commander'
import { integerBetween } from '../usage/arguments.ts'
import { fetchRedisSettings } from '../backup/redis-settings.ts'
import type { ClientOptions } from '../connection/client-options.ts'
import type { CliCache, CliContext } from '../context.ts'

export interface DatabaseFlags extends ClientOptions {
  readonly db?: number
}

export const databaseOption = (): Option =>
  new Option('--db <n>', 'use the keys of this Redis database, as a Redis client names them').argParser(
    integerBetween(0, Math.max(...pinnedDatabases.map(({ number }) => number))),
  )

/** Translates between the names that the user types and reads, and the stored keys. */
export interface KeyNames {
  readonly storedKey: (name: string) => string
  /** Returns null for a key of another database. Database 0 has no prefix, so a scan or watch of all its keys finds those too. */
  readonly nameOf: (key: Uint8Array) => Uint8Array | null
}

/** Without `--db`, the names are the stored keys. */
export async function fetchKeyNames(
  cache: CliCache,
  { db }: DatabaseFlags,
  call: CallOptions,
): Promise<KeyNames> {
  if (db === undefined) return { storedKey: (name) => name, nameOf: (key) => key }
  // Every command loads this file at its start, and few need the Redis commands.
  const { isPinnedDatabase, prefixOf, storedDatabase } = await import('@quorate/redis-commands')
  const database = isPinnedDatabase(db)
    ? db
    : storedDatabase(db, { isStandalone: await fetchIsStandalone(cache, call), lockPrefixes: null })
  const prefix = prefixOf(database)
  return {
    storedKey: (name) => prefix.toString() + name,
    nameOf: (key) => (databaseOfKey(key) === database ? key.subarray(prefix.length) : null),
  }
}

/** Returns the words that select the same database in a suggested command. */
export const databaseWords = ({ db }: DatabaseFlags): string[] =>
  db === undefined ? [] : ['--db', String(db)]

/** Points to `--db` in standalone mode. It asks the nodes for the mode, so it spares the formats that scripts use. */
export async function hintAtDatabases(
  context: CliContext,
  cache: CliCache,
  { db, output }: DatabaseFlags,
  call: CallOptions,
): Promise<void> {
  if (db !== undefined || output !== 'table') return
  // The command has its result already, which a failure to find a hint must not change.
  if (await fetchIsStandalone(cache, call).catch(() => false))
    context.err('hint: in standalone mode, the keys of Redis clients need --db, as in --db 0\n')
}

/** Never guesses, because `del` would then delete the keys of another database. */
async function fetchIsStandalone(cache: CliCache, call: CallOptions): Promise<boolean> {
  const settings = await fetchRedisSettings(cache, call)
  if (settings !== null) return settings.standalone
  throw new QuorateError('CANNOT_CONNECT', 'not-done', 'no node has said whether standalone mode is on', {
    hint: '"quorate status" shows which nodes answer',
  })
}
