// Applies the Redis flags of `quorate dev` to its running cluster, and describes the result. Settings without a flag stay as the cluster has
// stored them.
import type { ClusterView } from '@quorate/client'
import { escapeLine, humanBytes } from '@quorate/inspection'
import {
  defaultRedisSettings,
  isDefaultRedisSettings,
  PINNED_DATABASE_FRACTION,
  QuorateError,
  STANDALONE_COMMAND,
} from '@quorate/protocol'
import type { ConnectAccess, CliContext } from '../context.ts'
import { describeRedisSettings, redisChangeOf, type RedisFlags } from '../operator/redis-settings.ts'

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
    const before = await cache.admin.view(call)
    const redis = redisChangeOf(flags)
    const view =
      Object.keys(redis).length === 0
        ? before
        : await cache.admin.apply({ redis }, call).catch((error: unknown) => {
            // An older cluster that holds keys must go on running, because the step needs it.
            if (error instanceof QuorateError && error.code === 'UNSAFE') return before
            throw error
          })
    const lines = describe(view, view.maxBytes ?? cache.shardMap().bytesMax, addresses)
    context.err(lines.map((line) => `${escapeLine(line)}\n`).join(''))
  } finally {
    await cache.close()
  }
}

function describe(
  { redis = defaultRedisSettings }: ClusterView,
  maxBytes: number,
  addresses: readonly string[],
): string[] {
  const quota = humanBytes(maxBytes * PINNED_DATABASE_FRACTION)
  const limits =
    maxBytes === 0
      ? []
      : [`the cache may hold ${humanBytes(maxBytes)}, and each Redis database another ${quota}`]
  if (!redis.standalone)
    return [
      ...limits,
      `an earlier release created this cluster, so its Redis port is closed until you run: ${STANDALONE_COMMAND} --endpoints ${addresses.join()}`,
    ]
  const hasSettings = !isDefaultRedisSettings({ ...redis, standalone: false })
  return [...limits, ...(hasSettings ? describeRedisSettings(redis).map((line) => `Redis ${line}`) : [])]
}
