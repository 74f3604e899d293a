// The databases that one client has opened.
import { pinnedDatabases } from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import type { RedisDatabase } from '../api/cache.ts'
import type { DatabaseAccess } from '../api/in-database.ts'

export class Databases {
  readonly #create: (database: DatabaseAccess) => RedisDatabase
  /** By the user's number, so that `cache.database(0).get(key)` costs no more than with a database in a variable. */
  readonly #opened = new Map<number, RedisDatabase>()

  constructor(create: (database: DatabaseAccess) => RedisDatabase) {
    this.#create = create
  }

  /** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
  get(number: number): RedisDatabase {
    const known = this.#opened.get(number)
    if (known !== undefined) return known
    const stored = Number.isInteger(number) ? pinnedDatabases[number] : undefined
    if (stored === undefined) throw argumentInvalid(refusalOf(number))
    const database = this.#create({ number, stored, prefix: Buffer.from(stored.prefix).toString() })
    this.#opened.set(number, database)
    return database
  }
}

function refusalOf(given: unknown): string {
  const cause = `the number of a database must be an integer from 0 to 15, got ${typeof given === 'number' ? given : typeof given}`
  const meant = pinnedDatabases.findIndex(({ number }) => number === given)
  return meant < 0 ? cause : `${cause}; subtract 16: database(${meant}) has the same keys`
}
