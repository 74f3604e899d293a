// Raises a shard's version counter above every version that any cluster has issued, before a backup is restored (decision 36).
import { encodeSection, type GroupId, limits, validateSection } from '@quorate/protocol'
import type { Shard } from './shard.ts'
import type { Rejection } from '../base/overloads.ts'

/**
 * No shard has averaged more than a million changes per second since 1970. The current time multiplied by this rate therefore exceeds every
 * version that any shard has issued.
 */
export const VERSIONS_PER_MS = 1_000

export interface BumpResult {
  readonly lastVersion: number
  /** The leader's log clock, in whole ms. */
  readonly clock: number
}

interface BumpRequest {
  /** As in `ShardCopyRequest`. */
  readonly ahead: number
  /** The owning shard of each slot, according to this node's newest map. */
  readonly slots: Uint32Array
}

type BumpedShard = Pick<Shard, 'leaderTime' | 'write'> & {
  readonly moving: Pick<Shard['moving'], 'leads'>
  readonly state: Pick<Shard['state'], 'lastVersion' | 'slotsIn'>
}

/** Serializes version bumps per group. The log command carries an increment rather than a target, so two concurrent bumps would add up. */
export class VersionBumps {
  readonly #inFlight = new Map<GroupId, Promise<BumpResult | Rejection>>()

  /** Resolves with a refusal code unless the bump is known to be complete. It is safe to retry. */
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
  // A leader that has not applied all entries of earlier terms may be missing an earlier bump.
  if (!shard.moving.leads || shard.leaderTime === null) return 'NOT_LEADER'
  // A slot that is moving in may come from a shard that was already bumped. Bumping now would raise its versions a second time.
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
 * Returns true if a slot has moved away with its old versions, but the map does not show the move yet. The slot may be on a new shard that
 * would never receive a bump request.
 */
const isMapStale = (group: GroupId, { state }: BumpedShard, slots: Uint32Array): boolean =>
  (['gone', 'none'] as const).some((left) => state.slotsIn(left).some((slot) => slots[slot] === group))
