// A backup records the settings of the Redis port, and a restore warns if its cluster has others. It does not change them, because they
// also apply to the keys and clients that the cluster already has.
import { isDeepStrictEqual } from 'node:util'
import { type CallOptions, listNodes, selectedNumber } from '@quorate/inspection'
import {
  defaultRedisSettings,
  META_GROUP,
  parseRedisSettings,
  type RedisSettings,
  STANDALONE_STEPS,
} from '@quorate/protocol'
import { shellCommand } from '../bin-path.ts'
import type { CliCache } from '../context.ts'
import type { BackupHeader } from './format.ts'

/** One node's answer is enough, so a silent node delays the command only this long. */
export const FIRST_TIMEOUT_MS = 1_000

/**
 * Asks for the nodes' status, because a token that may only read cannot view the plan. Resolves with null if no serving node answers.
 */
export async function fetchRedisSettings(
  cache: Pick<CliCache, 'status'>,
  call: CallOptions,
): Promise<RedisSettings | null> {
  for (const timeout of [Math.min(FIRST_TIMEOUT_MS, call.timeout), call.timeout]) {
    const nodes = listNodes(await cache.status({ ...call, timeout })).flatMap((node) =>
      node.state === 'serving' ? [node] : [],
    )
    // A node that is cut off keeps its old settings, so the report of the meta group's leader wins.
    const node =
      nodes.find(({ shards }) =>
        shards.some(({ group, servesReads }) => group === META_GROUP && servesReads),
      ) ?? nodes[0]
    if (node !== undefined) return node.redis ?? defaultRedisSettings
  }
  return null
}

/** Returns a sentence for each setting of the backup that `here` lacks. */
export function redisSettingsWarnings(header: Pick<BackupHeader, 'redis'>, here: RedisSettings): string[] {
  const saved = parseRedisSettings(header.redis) ?? defaultRedisSettings
  const warnings: string[] = []
  if (saved.standalone && !here.standalone)
    warnings.push(
      'the backup is of a standalone cluster, and this one is not, so Redis clients will not find their keys; run: quorate redis --standalone on --force',
    )
  const policies = Object.entries(saved.policies)
    .filter(([database, policy]) => here.policies[Number(database)] !== policy)
    .map(([database, policy]) => `${selectedNumber(Number(database))}=${policy}`)
  if (saved.cachePolicy === 'noeviction' && here.cachePolicy !== 'noeviction')
    policies.push('cache=noeviction')
  if (policies.length > 0)
    warnings.push(
      `the backup was made with other eviction policies; to get them back, run: quorate redis --eviction-policy ${policies.join(',')}`,
    )
  if (saved.lockPrefixes !== null && !isDeepStrictEqual(saved.lockPrefixes, here.lockPrefixes))
    warnings.push(
      `the backup was made with the lock prefixes ${JSON.stringify(saved.lockPrefixes)}; set them with: quorate redis --lock-prefixes ${shellCommand([saved.lockPrefixes.join()])}`,
    )
  return warnings
}

/** Returns where the Redis keys of a backup of an older cluster are after its restore, or null if the plain port shows them. */
export function oldKeysNote(header: Pick<BackupHeader, 'redis'>): string | null {
  if (parseRedisSettings(header.redis)?.standalone === true) return null
  return `the backup is of a cluster that was not standalone: the keys that Redis clients had in the databases 0 to 15 are now those of the --redis-cluster port, and in database 0 also of the native client; to copy them to the --redis port, see ${STANDALONE_STEPS}`
}
