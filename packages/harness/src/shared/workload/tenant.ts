// How the Redis workloads of a run connect: with which token, to which database, and in which mode of the port. Each round of
// `redis-compare` draws such a tenant too.
//
// The token covers only the workloads' `keyPrefixes`, and the run fails unless it is refused another key. Queues, streams and long strings
// stay in their pinned databases. Only `tracking`, `resends` and `buffers` open the port's sockets; the other workloads send programs
// through its batches.
import { defaultCommandSettings, prefixOf, storedDatabase } from '@quorate/redis-commands'
import type { SeededRandom } from '../seeded-random.ts'

export interface Tenant {
  /** If true, the nodes require tokens, and the token of the Redis workloads covers only the prefixes of their keys. */
  readonly hasPrefixToken: boolean
  /** The number that clients select, unless a workload needs a database of its own. */
  readonly database: number
  readonly isStandalone: boolean
}

/** The parts of a tenant that flags fix. */
export type TenantOverrides = { readonly [Part in keyof Tenant]?: Tenant[Part] | undefined }

export const defaultTenant: Tenant = { hasPrefixToken: false, database: 0, isStandalone: false }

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
const STANDALONE_PROBABILITY = 0.25

/** Parts that `overrides` does not mention get the same values as without overrides. */
export function drawTenant(random: SeededRandom, overrides: TenantOverrides = {}): Tenant {
  const [first, last] = random.pick(DATABASE_RANGES)
  const database = random.wholeBetween(first, last)
  const hasPrefixToken = random.chance(PREFIX_TOKEN_PROBABILITY)
  const isStandalone = random.chance(STANDALONE_PROBABILITY)
  return {
    hasPrefixToken: overrides.hasPrefixToken ?? hasPrefixToken,
    database: overrides.database ?? database,
    isStandalone: overrides.isStandalone ?? isStandalone,
  }
}

/** Returns the number under which the cluster stores the tenant's database. */
export const storedDatabaseOf = ({ database, isStandalone }: Tenant): number =>
  storedDatabase(database, { ...defaultCommandSettings, isStandalone })

/** Returns the name by which Quorate's client, and so the history, knows a key of the tenant's database. */
export const nativeKeyOf = (tenant: Tenant, name: string): string =>
  prefixOf(storedDatabaseOf(tenant)).toString() + name

export const describeTenant = ({ hasPrefixToken, database, isStandalone }: Tenant): string =>
  `${hasPrefixToken ? 'prefix token' : 'no token'}, database ${database}${isStandalone ? ' in standalone mode' : ''}`
