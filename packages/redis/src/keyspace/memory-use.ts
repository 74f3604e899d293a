// Finds `used_memory` and `maxmemory`. Alerts divide one by the other, so they must be equal where writes begin to fail.
//
// `used_memory` estimates the entries of the whole cluster. If the cluster has a limit, the fields describe the largest of the databases
// 16 to 31 and its quota while one of those is selected. At a node that lacks some shards, the size can be two seconds old, and stays as
// it was while a shard is silent.
import { isPinnedDatabase } from '@quorate/redis-commands'
import { META_GROUP, PINNED_DATABASE_FRACTION } from '@quorate/protocol'
import type { Context } from '../context.ts'
import type { KeyspaceStats, MemoryMeasure } from '../state/server-info.ts'
import { shardStatuses } from './shard-statuses.ts'
import type { Store } from '../state/store.ts'

/** Returns the quota of each of the databases 16 to 31 in bytes, or 0 for no limit. */
export const databaseQuotaOf = ({ topology }: Context): number =>
  Math.floor(topology().bytesMax * PINNED_DATABASE_FRACTION)

/** Returns the limit of the selected database in bytes, or 0 for no limit. */
export const maxMemoryOf = (context: Context): number =>
  isPinnedDatabase(context.client.database) ? databaseQuotaOf(context) : context.topology().bytesMax

export const memoryMeasureOf = (context: Context): MemoryMeasure =>
  isPinnedDatabase(context.client.database) && maxMemoryOf(context) > 0 ? 'database' : 'cluster'

/** The smallest quota with native writes (32 MiB), of which a call of 1 MiB takes no more than a round of eviction frees. */
const NATIVE_QUOTA_BYTES_MIN = 33_554_432

/** A leader charges a native write its whole size, even for an overwrite, so it would evict needlessly from a small database. */
export function allowsNativeSets({ cache, server }: Context): boolean {
  // This runs for every call, and `topology` would check each node's health first.
  const map = server.shardMap?.() ?? cache.shardMap?.()
  const quota = (map?.bytesMax ?? 0) * PINNED_DATABASE_FRACTION
  return quota === 0 || quota >= NATIVE_QUOTA_BYTES_MIN
}

/** A plain INFO uses a report of up to this age in ms, so that a silent node does not delay every library that connects. */
const REPORT_AGE_MS = 2_000

/** For each pooled client, the size of the largest database that the nodes last reported, with the monotonic time in ms. */
const lastReports = new WeakMap<Store, { readonly bytes: number; readonly at: number }>()

/**
 * Resolves with the bytes that count against `maxMemoryOf`. Among the databases 16 to 31 these are the bytes of the largest, because an
 * exporter connects to only one. A node that lacks some shards has to ask the other nodes.
 */
export async function usedMemoryOf(
  context: Context,
  { bytes, largestDatabaseBytes }: KeyspaceStats,
  isPatient: boolean,
): Promise<number> {
  const { cache, runtime } = context
  if (memoryMeasureOf(context) === 'cluster') return bytes
  if (largestDatabaseBytes !== null) return largestDatabaseBytes
  const asked = askForLargestDatabase(context)
  const last = isPatient ? undefined : lastReports.get(cache)
  return last !== undefined && runtime.clock.monotonicMs() - last.at < REPORT_AGE_MS ? last.bytes : asked
}

async function askForLargestDatabase({ cache, runtime }: Context): Promise<number> {
  const shards = await shardStatuses(cache, runtime.timers).catch(() => [])
  const sizes = shards.flatMap(({ databases = [] }) => databases.map(({ bytes }) => bytes))
  const answered = new Set(shards.map(({ group }) => group))
  const isWhole = cache.shardMap?.().groups.every(({ group }) => group === META_GROUP || answered.has(group))
  // A silent shard may hold the largest database, and an alert must not end because of that silence.
  const bytes = Math.max(isWhole === true ? 0 : (lastReports.get(cache)?.bytes ?? 0), ...sizes)
  lastReports.set(cache, { bytes, at: runtime.clock.monotonicMs() })
  return bytes
}
