// Raises a shard's versions above any that a cluster has issued, before a backup is restored into it (decision 36).
import { encodeSection, type GroupId, limits, validateSection } from '@quorate/protocol'
import type { Shard } from './shard.ts'
import type { Rejection } from '../base/overloads.ts'

/**
 * No shard has averaged a million changes a second since 1970. Versions derived from the clock at this rate therefore exceed those of any
 * shard in any cluster.
 */
export const VERSIONS_PER_MS = 1_000

export interface BumpResult {
  readonly lastVersion: number
  /** The leader's reading of the log clock, in whole ms. */
  readonly clock: number
}

interface BumpRequest {
  /** As in `ShardCopyRequest`. */
  readonly ahead: number
  /** The shard of each slot, by the newest map of this node. */
  readonly slots: Uint32Array
}

type BumpedShard = Pick<Shard, 'leaderTime' | 'write'> & {
  readonly moving: Pick<Shard['moving'], 'leads'>
  readonly state: Pick<Shard['state'], 'lastVersion' | 'slotsIn'>
}

/** Serializes the bumps of each shard. The log command carries an increment, not a target, so concurrent bumps would add up. */
export class VersionBumps {
  readonly #inFlight = new Map<GroupId, Promise<BumpResult | Rejection>>()

  /** Resolves with a rejection code if the bump may be incomplete. It is safe to retry. */
  async raise(group: GroupId, shard: BumpedShard, wanted: BumpRequest): Promise<BumpResult | Rejection> {
    for (let before = this.#inFlight.get(group); before !== undefined; before = this.#inFlight.get(group))
      await before
    const raising = raise(group, shard, wanted)
    this.#inFlight.set(group, raising)
    try {
      return await raising
    } finally {
      this.#inFlight.delete(group)
    }
  }
}

async function raise(
  group: GroupId,
  shard: BumpedShard,
  { ahead, slots }: BumpRequest,
): Promise<BumpResult | Rejection> {
  // A leader that has not yet applied the entries of earlier terms may be missing an earlier bump.
  if (!shard.moving.leads || shard.leaderTime === null) return 'NOT_LEADER'
  // An arriving slot may carry versions that were already bumped, and they would be bumped again.
  if (shard.state.slotsIn('arriving').length > 0 || isMapStale(group, shard, slots)) return 'not_ready'
  const clock = Math.floor(shard.leaderTime)
  const target = Math.min(clock * VERSIONS_PER_MS + ahead, limits.moveMax)
  const versions = target - shard.state.lastVersion
  if (versions <= 0) return { lastVersion: shard.state.lastVersion, clock }
  const section = encodeSection({ kind: 'raise', group, versions })
  const code = await new Promise<Rejection | null>((resolve) => {
    shard.write(section, validateSection(section, { origin: 'log' }), {
      answers: () => resolve(null),
      refused: resolve,
      open: resolve,
    })
  })
  if (code !== null) return code
  return isMapStale(group, shard, slots) ? 'not_ready' : { lastVersion: shard.state.lastVersion, clock }
}

/**
 * Returns true if a slot has left the shard but the map does not show it yet. The slot may be at a new shard that the caller does not know,
 * so its versions would not be bumped.
 */
const isMapStale = (group: GroupId, { state }: BumpedShard, slots: Uint32Array): boolean =>
  (['gone', 'none'] as const).some((left) => state.slotsIn(left).some((slot) => slots[slot] === group))
