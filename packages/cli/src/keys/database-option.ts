// The option `--db`, which lets `get`, `scan`, `del`, `watch`, `export` and `import` name keys as a client of the `--redis` port does.
import assert from 'node:assert/strict'
import { type CallOptions, displayKey, labelledKey, listDatabases, listNodes } from '@quorate/inspection'
import {
  databaseOfKey,
  type PinnedDatabase,
  pinnedDatabases,
  QuorateError,
  STANDALONE_COMMAND,
} from '@quorate/protocol'
import { Option } from 'commander'
import { integerBetween } from '../usage/arguments.ts'
import { fetchRedisSettings, FIRST_TIMEOUT_MS } from '../backup/redis-settings.ts'
import type { ClientOptions } from '../connection/client-options.ts'
import type { CliCache, CliContext } from '../context.ts'
import { HintedError } from '../exit-code.ts'

export interface DatabaseFlags extends ClientOptions {
  readonly db?: number
}

export const databaseOption = (): Option =>
  new Option('--db <n>', 'use the keys of this database of the --redis port').argParser(
    integerBetween(0, Math.max(...pinnedDatabases.map(({ number }) => number))),
  )

/** Translates between the names that the user types and reads, and the stored keys. */
export interface KeyNames {
  readonly storedKey: (name: string) => string
  readonly nameOf: (key: Uint8Array) => Uint8Array
}

/** The numbers 16 to 31 name the same databases again, and mean the same in every cluster. */
export const databaseNamed = (db: number): PinnedDatabase =>
  pinnedDatabases[db % pinnedDatabases.length] ?? assert.fail(`no database ${db}`)

/** Without `--db`, the names are the stored keys. */
export async function fetchKeyNames(
  cache: CliCache,
  flags: DatabaseFlags,
  call: CallOptions,
): Promise<KeyNames> {
  if (flags.db === undefined) return { storedKey: (name) => name, nameOf: (key) => key }
  await requireDatabase(cache, flags, call)
  const prefix = Buffer.from(databaseNamed(flags.db).prefix)
  return { storedKey: (name) => prefix.toString() + name, nameOf: (key) => key.subarray(prefix.length) }
}

/** Returns a key for a table. A stored key of a Redis database gets the number and the name that its clients use. */
export const keyCell = (key: Uint8Array): string =>
  databaseOfKey(key) > 0 ? labelledKey(displayKey(key)) : displayKey(key)

/** Returns the words that select the same database in a suggested command. */
export const databaseWords = ({ db }: DatabaseFlags): string[] =>
  db === undefined ? [] : ['--db', String(db)]

/** Points to `--db` if the plain port has keys. It asks the nodes, so it spares the formats that scripts use. */
export async function hintAtDatabases(
  context: CliContext,
  cache: CliCache,
  { db, output }: DatabaseFlags,
  call: CallOptions,
): Promise<void> {
  if (db !== undefined || output !== 'table') return
  // The command has its result already, which a failure to find a hint must not change.
  const reports = await cache
    .status({ ...call, timeout: Math.min(FIRST_TIMEOUT_MS, call.timeout) })
    .catch(() => [])
  if (listDatabases(listNodes(reports)).length > 0)
    context.err('hint: the keys of the --redis port need --db, as in --db 0\n')
}

/** Never guesses: until the cluster is standalone, Redis clients have other keys, and `del` would delete the wrong ones. */
export async function requireDatabase(
  cache: CliCache,
  { db }: DatabaseFlags,
  call: CallOptions,
): Promise<void> {
  if (db === undefined || databaseNamed(db).number === db) return
  const found = await fetchRedisSettings(cache, call, 'leader')
  if (found === null)
    throw new QuorateError(
      'NO_LEADER',
      'not-done',
      'the leader of the meta group has not confirmed that the cluster is standalone',
      {
        hint: '"quorate status" shows which nodes answer; --db 16 names database 0 without this check',
      },
    )
  if (!found.standalone)
    throw new HintedError(
      'the --redis port has no databases until the cluster is standalone',
      `run: ${STANDALONE_COMMAND}`,
    )
}
