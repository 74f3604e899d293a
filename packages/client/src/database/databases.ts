// The databases that one client has opened. A client that opens none creates nothing of this folder, and sends nothing for it.
import { pinnedDatabases } from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import type { RedisDatabase } from '../api/cache.ts'
import { DatabaseGate, type DatabaseGateDeps } from './database-gate.ts'
import { RedisSettingsReader } from './redis-settings-reader.ts'

const NUMBERS = 2 * pinnedDatabases.length

export class Databases {
  readonly #deps: DatabaseGateDeps
  readonly #create: (gate: DatabaseGate) => RedisDatabase
  /** By the user's number, so that `cache.database(0).get(key)` costs no more than with a database in a variable. */
  readonly #opened = new Map<number, RedisDatabase>()

  constructor(deps: Omit<DatabaseGateDeps, 'settings'>, create: (gate: DatabaseGate) => RedisDatabase) {
    this.#deps = { ...deps, settings: new RedisSettingsReader(deps) }
    this.#create = create
  }

  /** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
  get(number: number): RedisDatabase {
    const known = this.#opened.get(number)
    if (known !== undefined) return known
    const stored =
      Number.isInteger(number) && number < NUMBERS && number >= 0
        ? pinnedDatabases[number % pinnedDatabases.length]
        : undefined
    if (stored === undefined)
      throw argumentInvalid(
        `the number of a database must be an integer from 0 to ${NUMBERS - 1}, got ${typeof number === 'number' ? number : typeof number}`,
      )
    const database = this.#create(new DatabaseGate(number, stored, this.#deps))
    this.#opened.set(number, database)
    return database
  }
}
