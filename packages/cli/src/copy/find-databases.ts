// Finds the databases that hold keys. It asks SCAN, because some servers omit the keyspace from INFO, and Kvrocks counts 0 keys in INFO
// and DBSIZE before DBSIZE SCAN has run.
import { DATABASES_PER_PORT } from '@quorate/redis-commands'
import { type Database, ScanError } from './database.ts'
import type { PrefixSelection } from './key-selection.ts'
import { nullForKeyError } from './resp.ts'
import { databasesIn } from './server-info.ts'

/** Beyond this many databases, only INFO can name one. Redis has 16 by default. */
export const ASKED_DATABASES_MAX = 256
/** No server has this many databases. */
const IMPOSSIBLE_DATABASE = 2 ** 31 - 1

export interface FoundDatabases {
  readonly withKeys: readonly number[]
  /** The databases that the server has, and that hold no selected key. */
  readonly empty: readonly number[]
  /** True if the server may have keys in databases that were not asked. */
  readonly mayHaveMore: boolean
}

/** Leaves the connections of `server` in another database. */
export async function findDatabases(server: Database, selection: PrefixSelection): Promise<FoundDatabases> {
  const inInfo = databasesIn(server.infos)
  const [withKeys, empty]: [number[], number[]] = [[], []]
  const ask = async (number: number): Promise<void> => {
    const list = !(await isEmptyQuorate(server)) && (await server.hasKeys(selection)) ? withKeys : empty
    list.push(number)
  }
  const count = await databasesToAsk(server)
  let next = 0
  for (; next < count; next += 1) {
    const refusal = next === 0 && server.number === 0 ? null : await server.select(next)
    if (refusal?.code === 'NOPERM' && inInfo.length === 0)
      throw new ScanError(
        `${server.name}: cannot look into other databases: ${refusal.message}`,
        'name the database, as in --db 0, or give the user +select with ACL SETUSER',
      )
    if (refusal !== null) break
    await ask(next)
  }
  if (server.isQuorate || count === 1) return { withKeys, empty, mayHaveMore: false }
  for (const number of inInfo.filter((one) => one >= next).toSorted((one, other) => one - other))
    // If SELECT is refused, opening this database reports the error.
    if ((await server.select(number)) === null) await ask(number)
    else withKeys.push(number)
  return { withKeys, empty, mayHaveMore: next === ASKED_DATABASES_MAX && inInfo.length === 0 }
}

/** Quorate's own count can be trusted, and a scan of each of its empty databases would visit every slot. */
async function isEmptyQuorate(server: Database): Promise<boolean> {
  const sizes = server.isQuorate ? await server.sendToAll(['DBSIZE']).catch(nullForKeyError) : null
  return sizes?.every((size) => size === '0') === true
}

async function databasesToAsk(server: Database): Promise<number> {
  // A port of 0.12.0 accepts 16 to 31 too, as other names of the plain port's databases.
  if (server.isQuorate) return DATABASES_PER_PORT
  // Kvrocks answers OK to any SELECT, and ignores it. Its keys would be copied into every database.
  return (await server.select(IMPOSSIBLE_DATABASE)) === null ? 1 : ASKED_DATABASES_MAX
}
