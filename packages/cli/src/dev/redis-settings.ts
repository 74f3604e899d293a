// Applies the Redis flags of `quorate dev` to its running cluster. Settings without a flag stay as the cluster has stored them.
import { escapeLine } from '@quorate/inspection'
import { defaultRedisSettings, isDefaultRedisSettings } from '@quorate/protocol'
import type { ConnectAccess, CliContext } from '../context.ts'
import {
  describeRedisSettings,
  redisChangeOf,
  type RedisFlags,
  requireEmptyDatabases,
} from '../operator/redis-settings.ts'

const TIMEOUT_MS = 10_000

export async function applyRedisFlags(
  context: CliContext,
  addresses: readonly string[],
  access: ConnectAccess,
  flags: RedisFlags,
): Promise<void> {
  const call = { timeout: TIMEOUT_MS, signal: context.signal }
  const cache = await context.connect(addresses, { ...call, ...access })
  try {
    const { redis: before = defaultRedisSettings } = await cache.admin.view(call)
    const change = redisChangeOf(flags, before)
    if ((change.standalone ?? before.standalone) !== before.standalone)
      await requireEmptyDatabases(
        cache,
        TIMEOUT_MS,
        'add --fresh to delete the data, or start without the flag and use "quorate redis" with --force',
      )
    const { redis = defaultRedisSettings } = await cache.admin.apply({ redis: change }, call)
    if (!isDefaultRedisSettings(redis))
      context.err(
        describeRedisSettings(redis)
          .map((line) => `Redis ${escapeLine(line)}\n`)
          .join(''),
      )
  } finally {
    await cache.close()
  }
}
