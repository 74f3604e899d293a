// Chooses the rate of `import`, `export`, `backup` and `restore` (docs/operations/backup.md, "How fast"). A given `--rate` always applies.
// The default applies unless the cluster is idle.
//
// If the default applies at the start and will take over a minute, a hint on standard error says so. A restore counts the selected entries
// that have not expired. A backup reads all entries, even with `--prefix`, and estimates from the shards' totals, so a mix of small and
// large entries can take up to twice the time. An export gives the hint only without `--prefix`, and its estimate includes the Redis
// collections that it skips.
import { type CallOptions, humanDuration, type ListedNode } from '@quorate/inspection'
import type { ShardStatus } from '@quorate/node'
import { assessGroups, META_GROUP } from '@quorate/protocol'
import type { CliCache, CliContext } from '../context.ts'
import { nodesOf } from './cluster-stats.ts'
import { IdleMonitor, othersCalledMsAgo } from './idle-monitor.ts'
import { ENTRY_BYTES_MIN, EntryRateLimiter } from './rate-limiter.ts'

export interface RateFlags {
  /** The rate in bytes per second, as charged by `EntryRateLimiter`, or 0 for no limit. */
  readonly rate: number
  /** `--rate` implies this flag, even if its value equals the default. */
  readonly isRateGiven?: true
}

export interface RateLimitedWork {
  readonly cache: Pick<CliCache, 'status'>
  readonly call: CallOptions
  /** Estimates the total that the rate limiter will charge. */
  readonly chargedBytes: (nodes: readonly ListedNode[]) => number
}

const SLOW_MS = 60_000

const now = (): number => performance.now()

export async function openRateLimiter(
  { err }: CliContext,
  { rate, isRateGiven }: RateFlags,
  { cache, call, chargedBytes }: RateLimitedWork,
): Promise<EntryRateLimiter> {
  if (isRateGiven) return new EntryRateLimiter(rate, now)
  const monitor = new IdleMonitor(() => nodesOf(cache, call), now)
  const nodes = await monitor.poll()
  const ms = (chargedBytes(nodes) * 1_000) / rate
  if (ms > SLOW_MS && !monitor.isIdle()) {
    const reason =
      othersCalledMsAgo(nodes) === null ? 'a node is unreachable or not upgraded' : 'other clients call'
    err(
      `hint: this takes about ${humanDuration(ms)} at the default rate, which applies while ${reason}; use --rate 0 for no limit\n`,
    )
  }
  return new EntryRateLimiter(rate, now, () => monitor.isIdle())
}

/** The `chargedBytes` of a command that reads all shards. The estimate is too low if a shard mixes small and large entries. */
export function chargeOfAllShards(nodes: readonly ListedNode[]): number {
  let bytes = 0
  for (const { group, leader } of assessGroups<ShardStatus>(nodes))
    if (group !== META_GROUP && leader !== null)
      bytes += Math.max(leader.bytes, leader.keys * ENTRY_BYTES_MIN)
  return bytes
}
