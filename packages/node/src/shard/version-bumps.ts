// Lets the versions of a shard begin anew above all that any cluster has given, before entries of a backup come (decision 36).
import { encodeSection, type GroupId, limits, validateSection } from '@quorate/protocol'
import type { Shard } from './shard.ts'
import type { Rejection } from '../base/overloads.ts'

/**
 * No shard has ever changed more than a million times a second since 1970. So versions that begin here are above all that any shard has
 * counted up to, wherever it is.
 */
export const VERSIONS_PER_MS = 1_000

export interface BumpResult {
  readonly lastVersion: number
  /** L, whole ms. */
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

/** The log command says by how much the versions rise, and not up to where. So two at a time would rise twice. */
export class VersionBumps {
  readonly #inFlight = new Map<GroupId, Promise<BumpResult | Rejection>>()

  /** Resolves with a code if not all is known to have happened; to raise versions again does no harm. */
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
  // A leader that has not applied what earlier ones committed may lack a rise.
  if (!shard.moving.leads || shard.leaderTime === null) return 'NOT_LEADER'
  // Such a slot may bring the versions of a shard that has risen already, and these would rise once more.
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
 * Returns true if a slot has left the shard, with the versions of then, and the map does not say so yet. It may be at a new shard, which nobody
 * would ask to let its versions rise.
 */
const isMapStale = (group: GroupId, { state }: BumpedShard, slots: Uint32Array): boolean =>
  (['gone', 'none'] as const).some((left) => state.slotsIn(left).some((slot) => slots[slot] === group))
