// The settings of the Redis port, as `quorate redis` and `quorate dev` take, check and show them.
import { selectedNumber } from '@quorate/inspection'
import {
  cachePolicies,
  type EvictionPolicy,
  evictionPolicies,
  evictionPolicyOf,
  pinnedDatabases,
  type RedisSettings,
  STANDALONE_COMMAND,
} from '@quorate/protocol'
import { InvalidArgumentError } from 'commander'
import { parseChoice } from '../usage/arguments.ts'
import { databaseNamed, parseDatabaseNumber } from '../keys/database-option.ts'

/** Policies by the database numbers that the user typed. A null number stands for all databases, but not for the cache. */
type PolicyFlag = readonly (
  | readonly [database: number | null, policy: EvictionPolicy]
  | readonly [database: 'cache', policy: (typeof cachePolicies)[number]]
)[]

export interface RedisFlags {
  readonly standalone?: boolean | undefined
  readonly evictionPolicy?: PolicyFlag | undefined
  readonly lockPrefixes?: readonly string[] | null | undefined
}

export const policyDescription: string = `what a full database does: ${evictionPolicies.join(', ')}; for all databases, or as 0=POLICY,1=POLICY; cache=noeviction makes the cache refuse instead of evict`
export const lockPrefixesDescription =
  'the prefixes of locks, as prefix,...; the port then stops guessing which strings are locks'

export function parsePolicies(text: string): PolicyFlag {
  return text.split(',').map((item) => {
    const [, number, policy = ''] = /^(?:(\d+|cache)=)?(.*)$/s.exec(item.trim()) ?? []
    if (number === 'cache') return [number, parseChoice(cachePolicies)(policy)]
    return [number === undefined ? null : parseDatabaseNumber(number), parseChoice(evictionPolicies)(policy)]
  })
}

/** An empty text means that no string is a lock. */
export function parseLockPrefixes(text: string): string[] {
  const prefixes = text === '' ? [] : text.split(',').map((prefix) => prefix.trim())
  if (prefixes.includes('')) throw new InvalidArgumentError('An empty prefix would make every string a lock.')
  return prefixes
}

/** Returns the change that the flags ask for, which is empty without flags. */
export function redisChangeOf({
  standalone,
  evictionPolicy,
  lockPrefixes,
}: RedisFlags): Partial<RedisSettings> {
  return {
    ...(standalone !== undefined && { standalone }),
    ...(evictionPolicy !== undefined && policiesOf(evictionPolicy)),
    ...(lockPrefixes !== undefined && { lockPrefixes }),
  }
}

function policiesOf(flag: PolicyFlag): Pick<RedisSettings, 'policies' | 'cachePolicy'> {
  const policies: Record<number, EvictionPolicy> = {}
  let cache: Pick<RedisSettings, 'cachePolicy'> = {}
  for (const [database, policy] of flag)
    if (database === 'cache') cache = { cachePolicy: policy }
    else
      for (const { number } of database === null ? pinnedDatabases : [databaseNamed(database)])
        policies[number] = policy
  return { policies, ...cache }
}

/** Returns one line for each setting. The databases have the numbers that clients of the plain port use. */
export function describeRedisSettings(redis: RedisSettings): string[] {
  const { standalone, cachePolicy, lockPrefixes } = redis
  const policies = evictionPolicies.flatMap((policy) => {
    const numbers = pinnedDatabases
      .filter(({ number }) => evictionPolicyOf({ redis }, number) === policy)
      .map(({ number }) => selectedNumber(number))
    return numbers.length === 0 ? [] : `${policy} in ${rangesOf(numbers)}`
  })
  if (cachePolicy !== undefined) policies.push(`${cachePolicy} in the cache`)
  const prefixes = lockPrefixes?.map((prefix) => JSON.stringify(prefix)).join(', ')
  return [
    ...(standalone
      ? []
      : [`standalone: off, so the --redis port serves no command; run: ${STANDALONE_COMMAND}`]),
    `eviction policy: ${policies.join('; ')}`,
    `lock prefixes: ${prefixes === undefined ? 'unset, so the port guesses' : prefixes || 'none'}`,
  ]
}

/** Formats ascending numbers, for example as `0, 2-15`. */
function rangesOf(numbers: readonly number[]): string {
  const lasts = numbers.filter((number) => !numbers.includes(number + 1))
  return numbers
    .filter((number) => !numbers.includes(number - 1))
    .map((first, at) => (first === lasts[at] ? String(first) : `${first}-${lasts[at]}`))
    .join(', ')
}
