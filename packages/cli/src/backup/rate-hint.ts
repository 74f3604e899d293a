// Tells the user at the start if the default `--rate` will make a command slow (docs/operations/backup.md, "How fast").
//
// The hint appears on standard error if the default rate will take over a minute, and any `--rate` turns it off. A restore counts the
// selected entries that have not expired. A backup reads all entries, even with `--prefix`, and estimates from the shards' totals, so a
// mix of small and large entries can take up to twice the time. An export gives the hint only without `--prefix`, and its estimate
// includes the Redis collections that it skips.
import { type CallOptions, humanDuration } from '@quorate/inspection'
import type { ShardStatus } from '@quorate/node'
import { assessGroups, META_GROUP } from '@quorate/protocol'
import type { CliCache, CliContext } from '../context.ts'
import { nodesOf } from './cluster-stats.ts'
import { ENTRY_BYTES_MIN } from './rate-limiter.ts'

export interface RateFlags {
  /** The rate in bytes per second, as charged by `EntryRateLimiter`, or 0 for no limit. */
  readonly rate: number
  /** `--rate` implies this flag, even if its value equals the default. */
  readonly isRateGiven?: true
}

const SLOW_MS = 60_000

/** `chargedBytes` is the total that the rate limiter will charge. */
export function hintAtRate(
  { err }: CliContext,
  { rate, isRateGiven }: RateFlags,
  chargedBytes: number,
): void {
  const ms = (chargedBytes * 1_000) / rate
  if (isRateGiven || ms <= SLOW_MS) return
  err(
    `hint: this takes about ${humanDuration(ms)} at the default rate, which spares other clients; use --rate 0 for no limit\n`,
  )
}

/** Like `hintAtRate`, for a command that reads all shards. The estimate is too low if a shard mixes small and large entries. */
export async function hintAtReadRate(
  context: CliContext,
  flags: RateFlags,
  cache: Pick<CliCache, 'status'>,
  call: CallOptions,
): Promise<void> {
  if (flags.isRateGiven) return
  let chargedBytes = 0
  for (const { group, leader } of assessGroups<ShardStatus>(await nodesOf(cache, call)))
    if (group !== META_GROUP && leader !== null)
      chargedBytes += Math.max(leader.bytes, leader.keys * ENTRY_BYTES_MIN)
  hintAtRate(context, flags, chargedBytes)
}
