// Measures the rate of each running copy from successive cluster views, and notices a copy that stands still.
import type { ClusterView } from '@quorate/client'

/** A running copy of a replica, or of slots. */
export interface CopyProgress {
  /** The shard that is copied, or that gives the slots. */
  readonly shard: number
  /** The nodes that receive a replica. Absent for slots. */
  readonly toNodes?: readonly string[]
  /** The shard that receives the slots. Absent for a replica. */
  readonly toShard?: number
  /** The size of the copy. */
  readonly bytes: number
  /** The part of `bytes` that has arrived. */
  readonly copiedBytes: number
  /** The mean of the last five seconds; null at the start. */
  readonly bytesPerSecond: number | null
  /** How long no byte has arrived. Absent below five seconds. */
  readonly stalledSeconds?: number
}

/** Rates are means over this time, which spans several chunks at the lowest rate limit. A copy without a byte in it stands still. */
const WINDOW_MS = 5_000

interface Sample {
  readonly atMs: number
  readonly copiedBytes: number
}

interface Copy extends Omit<CopyProgress, 'bytesPerSecond' | 'stalledSeconds'> {
  /** Oldest first. Invariant: `copiedBytes` never falls, and only the first sample is older than the window. */
  readonly samples: readonly Sample[]
  readonly changedAtMs: number
}

export class CopyRates {
  /** The running copies, by the id of their move. */
  #copies: ReadonlyMap<string, Copy> = new Map()

  /** Leaves out the moves that copy nothing, and those whose nodes have never reported their bytes. */
  measure(view: ClusterView, nowMs: number): CopyProgress[] {
    const copies = new Map<string, Copy>()
    for (const { id, route, move } of runningMoves(view)) {
      const before = this.#copies.get(id)
      // A view lacks the figures if a shard's leader did not answer in time.
      const { bytes = before?.bytes ?? 0, copiedBytes = before?.copiedBytes ?? 0 } = move
      if (bytes === 0) continue
      const earlier = before === undefined || copiedBytes < before.copiedBytes ? [] : before.samples
      const samples = [...earlier, { atMs: nowMs, copiedBytes }].filter(
        (_, at, all) => (all[at + 1]?.atMs ?? nowMs) > nowMs - WINDOW_MS,
      )
      const changedAtMs = before?.copiedBytes === copiedBytes ? before.changedAtMs : nowMs
      copies.set(id, { ...route, bytes, copiedBytes, samples, changedAtMs })
    }
    this.#copies = copies
    return [...copies.values()].map((copy) => progressOf(copy, nowMs))
  }
}

const runningMoves = ({ underWay, slots }: ClusterView) => [
  ...underWay
    .filter(({ cancelled }) => cancelled !== true)
    .map((move) => ({
      id: `replica ${move.group} ${move.change}`,
      route: { shard: move.group, toNodes: move.coming },
      move,
    })),
  ...(slots?.underWay ?? [])
    .filter(({ back, left }) => !back && left > 0)
    .map((move) => ({ id: `slots ${move.move}`, route: { shard: move.from, toShard: move.to }, move })),
]

function progressOf({ samples: [first], changedAtMs, ...copy }: Copy, nowMs: number): CopyProgress {
  const bytesPerSecond =
    first === undefined || first.atMs === nowMs
      ? null
      : Math.round(((copy.copiedBytes - first.copiedBytes) * 1000) / (nowMs - first.atMs))
  const stillMs = nowMs - changedAtMs
  return {
    ...copy,
    bytesPerSecond,
    ...(stillMs >= WINDOW_MS && { stalledSeconds: Math.floor(stillMs / 1000) }),
  }
}
