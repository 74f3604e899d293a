// The settings of the Redis port, as `quorate redis` and `quorate dev` take, check and show them.
import { pluralize } from '@quorate/inspection'
import {
  type EvictionPolicy,
  evictionPolicies,
  evictionPolicyOf,
  limits,
  pinnedDatabases,
  QuorateError,
  type RawClient,
  type RedisSettings,
} from '@quorate/protocol'
import { InvalidArgumentError } from 'commander'
import { parseChoice } from '../usage/arguments.ts'
import type { CliCache } from '../context.ts'
import { UsageError } from '../exit-code.ts'

/** Policies by the database numbers that the user typed. A null number stands for all databases. */
type PolicyFlag = readonly (readonly [database: number | null, policy: EvictionPolicy])[]

export interface RedisFlags {
  readonly standalone?: boolean | undefined
  readonly evictionPolicy?: PolicyFlag | undefined
  readonly lockPrefixes?: readonly string[] | null | undefined
}

const FIRST_PINNED = 16

export const policyDescription: string = `what a full database does: ${evictionPolicies.join(', ')}; for all databases, or as 0=POLICY,1=POLICY`
export const lockPrefixesDescription =
  'the prefixes of locks, as prefix,...; the port then stops guessing which strings are locks'

export function parsePolicies(text: string): PolicyFlag {
  return text.split(',').map((item) => {
    const [, number, policy = ''] = /^(?:(\d+)=)?(.*)$/s.exec(item.trim()) ?? []
    if (Number(number) >= FIRST_PINNED + pinnedDatabases.length)
      throw new InvalidArgumentError(`There is no database ${number}.`)
    return [number === undefined ? null : Number(number), parseChoice(evictionPolicies)(policy)]
  })
}

/** An empty text means that no string is a lock. */
export function parseLockPrefixes(text: string): string[] {
  const prefixes = text === '' ? [] : text.split(',').map((prefix) => prefix.trim())
  if (prefixes.includes('')) throw new InvalidArgumentError('An empty prefix would make every string a lock.')
  return prefixes
}

/** Returns the change that the flags ask for, which is empty without flags. */
export function redisChangeOf(flags: RedisFlags, before: RedisSettings): Partial<RedisSettings> {
  const { standalone, evictionPolicy, lockPrefixes } = flags
  return {
    ...(standalone !== undefined && { standalone }),
    ...(evictionPolicy !== undefined && {
      policies: policiesOf(evictionPolicy, standalone ?? before.standalone),
    }),
    ...(lockPrefixes !== undefined && { lockPrefixes }),
  }
}

function policiesOf(flag: PolicyFlag, isStandalone: boolean): RedisSettings['policies'] {
  const policies: Record<number, EvictionPolicy> = {}
  for (const [database, policy] of flag)
    if (database === null) for (const { number } of pinnedDatabases) policies[number] = policy
    else if (database >= FIRST_PINNED) policies[database] = policy
    else if (isStandalone) policies[database + FIRST_PINNED] = policy
    else
      throw new UsageError(
        `database ${database} has an eviction policy only in standalone mode`,
        'turn on --standalone, or name one of the databases 16 to 31',
      )
  return policies
}

/**
 * Refuses a change of standalone mode while any database holds keys. No key moves, so Redis clients would lose sight of some keys, and
 * their FLUSHDB could reach the keys of other programs.
 */
export async function requireEmptyDatabases(cache: CliCache, timeout: number, hint: string): Promise<void> {
  const range = { prefix: new Uint8Array(), slots: [{ first: 0, last: limits.slots - 1 }] }
  // Every client that `connect` returns is also a `RawClient`.
  const counts = await (cache as CliCache & RawClient).countKeys(range, timeout).catch((error: unknown) => {
    if (error instanceof QuorateError && error.code === 'NOT_ALLOWED')
      return 'the token may not read all keys'
    throw error
  })
  const refuse = (message: string): never => {
    throw new QuorateError('UNSAFE', 'not-done', message, { hint })
  }
  if (counts === null || typeof counts === 'string')
    return refuse(
      `cannot check that the databases are empty: ${counts ?? 'a shard is still counting its keys'}`,
    )
  const held = counts.map(({ database, keys }) => `database ${database} holds ${pluralize(keys, 'key')}`)
  if (held.length > 0) refuse(`changing standalone mode moves no keys, and ${held.join(', ')}`)
}

/** Returns one line for each setting. The databases have the numbers that clients of the plain port use. */
export function describeRedisSettings(redis: RedisSettings): string[] {
  const { standalone, lockPrefixes } = redis
  const offset = standalone ? FIRST_PINNED : 0
  const policies = evictionPolicies.flatMap((policy) => {
    const numbers = pinnedDatabases
      .filter(({ number }) => evictionPolicyOf({ redis }, number) === policy)
      .map(({ number }) => number - offset)
    return numbers.length === 0 ? [] : `${policy} in ${rangesOf(numbers)}`
  })
  const prefixes = lockPrefixes?.map((prefix) => JSON.stringify(prefix)).join(', ')
  return [
    `standalone: ${standalone ? 'on' : 'off'}`,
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
