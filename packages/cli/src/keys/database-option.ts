// The option `--db`, which lets `get`, `scan`, `del`, `watch`, `export` and `import` name keys as a client of the `--redis` port does.
import assert from 'node:assert/strict'
import { type CallOptions, listDatabases, listNodes } from '@quorate/inspection'
import { type PinnedDatabase, pinnedDatabases } from '@quorate/protocol'
import { InvalidArgumentError, Option } from 'commander'
import { integerBetween } from '../usage/arguments.ts'
import { FIRST_TIMEOUT_MS } from '../backup/redis-settings.ts'
import type { ClientOptions } from '../connection/client-options.ts'
import type { CliCache, CliContext } from '../context.ts'

export interface DatabaseFlags extends ClientOptions {
  readonly db?: number
}

export const databaseOption = (): Option =>
  new Option('--db <n>', 'use the keys of this database of the --redis port').argParser(parseDatabaseNumber)

/** Metrics and JSON show the stored numbers, so a user may well type one. */
export function parseDatabaseNumber(text: string): number {
  const meant = pinnedDatabases.findIndex(({ number }) => String(number) === text)
  if (meant >= 0)
    throw new InvalidArgumentError(
      `The databases are 0 to 15. Subtract 16: database ${meant} has the same keys.`,
    )
  return integerBetween(0, pinnedDatabases.length - 1)(text)
}

/** Translates between the names that the user types and reads, and the stored keys. */
export interface KeyNames {
  readonly storedKey: (name: string) => string
  readonly nameOf: (key: Uint8Array) => Uint8Array
}

export const databaseNamed = (db: number): PinnedDatabase =>
  pinnedDatabases[db] ?? assert.fail(`no database ${db}`)

/** Without `--db`, the names are the stored keys. */
export function keyNamesOf({ db }: DatabaseFlags): KeyNames {
  if (db === undefined) return { storedKey: (name) => name, nameOf: (key) => key }
  const prefix = Buffer.from(databaseNamed(db).prefix)
  return { storedKey: (name) => prefix.toString() + name, nameOf: (key) => key.subarray(prefix.length) }
}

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
