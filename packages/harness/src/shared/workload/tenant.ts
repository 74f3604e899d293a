// How the Redis workloads of a run connect: with which token, and to which database. Each round of
// `redis-compare` draws such a tenant too.
//
// The token covers only the workloads' `keyPrefixes`, and the run fails unless it is refused another key. Queues, streams and long strings
// stay in their pinned databases. Only `tracking`, `resends`, `buffers`, `whole-commands`, `serial-order` and `bank` open the ports' sockets; the other
// workloads send programs through a port's batches.
import { DATABASES_PER_PORT, isPinnedDatabase, prefixOf } from '@quorate/redis-commands'
import type { SeededRandom } from '../seeded-random.ts'

export interface Tenant {
  /** If true, the nodes require tokens, and the token of the Redis workloads covers only the prefixes of their keys. */
  readonly hasPrefixToken: boolean
  /** The stored database that clients use, unless a workload needs a database of its own. */
  readonly database: number
}

/** The parts of a tenant that flags fix. */
export type TenantOverrides = { readonly [Part in keyof Tenant]?: Tenant[Part] | undefined }

export const defaultTenant: Tenant = { hasPrefixToken: false, database: 0 }

/** The secrets of the two tokens of a run. Every client that does not have the first has the second. */
export const PREFIX_TOKEN = 'secret-for-prefixes'
export const ALL_KEYS_TOKEN = 'secret-for-all-keys'
/** No workload has a prefix of this key. */
export const FOREIGN_KEY = 'foreign-key'

/** The bounds of the three kinds of databases: shared with Quorate's client, spread over all slots, and pinned. */
const DATABASE_RANGES = [
  [0, 0],
  [1, 15],
  [16, 31],
] as const
const PREFIX_TOKEN_PROBABILITY = 0.5

/** Parts that `overrides` does not mention get the same values as without overrides. */
export function drawTenant(random: SeededRandom, overrides: TenantOverrides = {}): Tenant {
  const [first, last] = random.pick(DATABASE_RANGES)
  const database = random.wholeBetween(first, last)
  const hasPrefixToken = random.chance(PREFIX_TOKEN_PROBABILITY)
  return {
    hasPrefixToken: overrides.hasPrefixToken ?? hasPrefixToken,
    database: overrides.database ?? database,
  }
}

export type RedisPortKind = 'plain' | 'cluster'

/** Returns the port through which the harness reaches a stored database. Only the cluster port has those that are spread over all slots. */
export const portKindOf = (database: number): RedisPortKind =>
  isPinnedDatabase(database) ? 'plain' : 'cluster'

/** Returns the number that selects a stored database at its port. */
export const selectedNumberOf = (database: number): number => database % DATABASES_PER_PORT

/** Returns the name by which Quorate's client, and so the history, knows a key of the tenant's database. */
export const nativeKeyOf = (tenant: Tenant, name: string): string =>
  prefixOf(tenant.database).toString() + name

export const describeTenant = ({ hasPrefixToken, database }: Tenant): string =>
  `${hasPrefixToken ? 'prefix token' : 'no token'}, database ${database} at the ${portKindOf(database)} port`
