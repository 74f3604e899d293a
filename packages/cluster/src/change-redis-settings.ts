// Applies an operator's change to the settings of the Redis port.
import {
  cachePolicies,
  type EvictionPolicy,
  evictionPolicies,
  pinnedDatabases,
  type RedisSettings,
  STANDALONE_OFF_REFUSAL,
} from '@quorate/protocol'
import { badRequest, formatInput, requireArray, requireObject } from './validate-input.ts'

/** Every write of a string is compared with every prefix. */
const LOCK_PREFIXES_MAX = 64
const LOCK_PREFIX_BYTES_MAX = 255

/** `input` is unvalidated client input. Settings that it omits stay as they are. */
export function applyRedisChange(input: unknown, settings: RedisSettings): RedisSettings {
  const { standalone, policies, cachePolicy, lockPrefixes, ...rest } = requireObject(input, 'redis')
  for (const field of Object.keys(rest)) badRequest(`there is no setting redis.${field}`)
  if (standalone !== undefined && standalone !== true)
    badRequest(standalone === false ? STANDALONE_OFF_REFUSAL : 'standalone can only be true')
  return {
    ...(cachePolicy === undefined ? settings : applyCachePolicy(cachePolicy, settings)),
    standalone: standalone === true || settings.standalone,
    policies: policies === undefined ? settings.policies : applyPolicyChange(policies, settings),
    lockPrefixes: lockPrefixes === undefined ? settings.lockPrefixes : parseLockPrefixes(lockPrefixes),
  }
}

/** The default is left out, so that the plan stays as the previous release would write it. */
function applyCachePolicy(input: unknown, settings: RedisSettings): RedisSettings {
  const cachePolicy =
    cachePolicies.find((known) => known === input) ??
    badRequest(`the policy of the cache must be one of ${cachePolicies.join(', ')}`)
  const changed = { ...settings }
  if (cachePolicy === 'noeviction') changed.cachePolicy = cachePolicy
  else delete changed.cachePolicy
  return changed
}

function applyPolicyChange(input: unknown, settings: RedisSettings): RedisSettings['policies'] {
  const policies: Record<number, EvictionPolicy> = { ...settings.policies }
  for (const [name, wanted] of Object.entries(requireObject(input, 'policies'))) {
    const { number } =
      pinnedDatabases.find((database) => String(database.number) === name) ??
      badRequest(
        `policies takes the stored numbers 16 to 31, which are those of the --redis port plus 16, got ${formatInput(name)}`,
      )
    const policy =
      evictionPolicies.find((known) => known === wanted) ??
      badRequest(`an eviction policy must be one of ${evictionPolicies.join(', ')}`)
    if (policy === 'noeviction') delete policies[number]
    else policies[number] = policy
  }
  return policies
}

function parseLockPrefixes(input: unknown): RedisSettings['lockPrefixes'] {
  if (input === null) return null
  const prefixes = requireArray(input, 'lockPrefixes').map((prefix) =>
    typeof prefix === 'string' && prefix !== '' && Buffer.byteLength(prefix) <= LOCK_PREFIX_BYTES_MAX
      ? prefix
      : badRequest(`a lock prefix must be a string of 1 to ${LOCK_PREFIX_BYTES_MAX} bytes`),
  )
  if (prefixes.length > LOCK_PREFIXES_MAX)
    badRequest(`there can be at most ${LOCK_PREFIXES_MAX} lock prefixes`)
  return [...new Set(prefixes)]
}
