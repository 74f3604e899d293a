// Decides from the observed transfers of leaders when a cluster has settled. All times are emulated, and count from the start of a load.

/** The node that leads each shard, starting with shard 1. */
export type Placement = readonly string[]

export interface Transfer {
  readonly atSeconds: number
  readonly shard: number
}

export interface Settling {
  /** The time of the last transfer before the leaders first stood still. Null if they never stood still. */
  readonly settledSeconds: number | null
  readonly watchedSeconds: number
  readonly transfers: number
  /** The transfers after `settledSeconds`. */
  readonly later: number
  /** The transfers of a shard that had moved before. */
  readonly repeated: number
}

export const movedShards = (before: Placement, after: Placement): number[] =>
  after.flatMap((node, at) => (node === before[at] ? [] : [at + 1]))

/** Leaders have settled after `stillSeconds` without a transfer. The first `reactionSeconds` do not count as still. */
export function settlingOf(
  transfers: readonly Transfer[],
  watchedSeconds: number,
  stillSeconds: number,
  reactionSeconds: number,
): Settling {
  const times = [0, ...transfers.map(({ atSeconds }) => atSeconds)]
  const settledSeconds =
    times.find(
      (time, at) => (times[at + 1] ?? watchedSeconds) - Math.max(time, reactionSeconds) >= stillSeconds,
    ) ?? null
  return {
    settledSeconds,
    watchedSeconds,
    transfers: transfers.length,
    later: times.filter((time) => time > (settledSeconds ?? Infinity)).length,
    repeated: transfers.length - new Set(transfers.map(({ shard }) => shard)).size,
  }
}
