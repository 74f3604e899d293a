// Maps the numbered databases of Redis to key prefixes.
import assert from 'node:assert/strict'
import { type CommandSettings, DATABASES, pinnedDatabases } from '@quorate/protocol'
import { integerOf } from './arguments.ts'
import { CommandError } from './errors.ts'

/** Each port has the databases 0 to 15. The cluster port's are stored under these numbers, and the plain port's under the next sixteen. */
export const DATABASES_PER_PORT = 16

const prefixes: readonly Buffer[] = [
  ...Array.from({ length: DATABASES_PER_PORT }, (_, number) =>
    Buffer.from(number === 0 ? '' : `\0db${number}\0`),
  ),
  ...pinnedDatabases.map(({ prefix }) => Buffer.from(prefix)),
]

export const isPinnedDatabase = (database: number): boolean => database >= DATABASES_PER_PORT

/** Database 0 has no prefix, so it shares its keys with native clients. */
export const prefixOf = (database: number): Buffer =>
  prefixes[database] ?? assert.fail(`no database ${database}`)

/** Returns the key as the cluster stores it. */
export function storedKey(database: number, name: Buffer): Buffer {
  if (database === 0) return name
  const prefix = prefixOf(database)
  const key = Buffer.allocUnsafe(prefix.length + name.length)
  key.set(prefix)
  key.set(name, prefix.length)
  return key
}

/** Returns the stored database that a client means by a number from 0 to 15. */
export const storedDatabase = (number: number, { isCluster }: CommandSettings): number =>
  isCluster ? number : number + DATABASES_PER_PORT

/** Returns the number under which a client knows a stored database, or null if the database belongs to the other port. */
export const shownDatabase = (database: number, { isCluster }: CommandSettings): number | null =>
  isPinnedDatabase(database) === isCluster ? null : database % DATABASES_PER_PORT

/** Returns the step for a client that names one of the plain port's databases by its stored number, as 0.12.0 allowed. */
export const storedNumberAdvice = (database: number): string =>
  `subtract ${DATABASES_PER_PORT}, and use database ${database - DATABASES_PER_PORT} of the --redis port`

/** Clients match on Redis's words, so these come first. */
const OUT_OF_RANGE = 'ERR DB index is out of range'

export class StoredNumberError extends CommandError {
  readonly database: number

  constructor(database: number) {
    super(`${OUT_OF_RANGE}: the databases are 0 to 15; ${storedNumberAdvice(database)}`)
    this.database = database
  }
}

/**
 * Returns the stored database.
 * @throws CommandError, which is a `StoredNumberError` for the numbers 16 to 31.
 */
export function parseDatabase(given: Buffer | undefined, settings: CommandSettings): number {
  const number = integerOf(given)
  if (number < 0 || number >= DATABASES) throw new CommandError(OUT_OF_RANGE)
  if (number >= DATABASES_PER_PORT) throw new StoredNumberError(number)
  return storedDatabase(number, settings)
}
