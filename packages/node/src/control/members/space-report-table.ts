// The last space report of each node. Every member of the meta group keeps them, so that a new leader plans with them from its first tick.
import assert from 'node:assert/strict'
import type { NodeSpace } from '@quorate/cluster'
import { type DirId, type GroupId, limits, type SpaceReport } from '@quorate/protocol'

/** Nodes report at least every ten seconds. */
export const SPACE_REPORT_TICKS: number = 10_000 / limits.heartbeatMs
/** Reports expire, because a node may leave the cluster, or go back to a release that sends none. */
const VALIDITY_TICKS = 3 * SPACE_REPORT_TICKS

interface ReceivedReport extends NodeSpace {
  readonly at: number
  readonly declining: ReadonlyMap<GroupId, number>
}

export class SpaceReportTable {
  #ticks = 0
  /** Invariant: no report outlasts its validity by more than one interval, so no move is planned from an old one. */
  readonly #reports = new Map<DirId, ReceivedReport>()

  tick(): void {
    this.#ticks += 1
    if (this.#ticks % SPACE_REPORT_TICKS !== 0) return
    for (const [node, { at }] of this.#reports)
      if (this.#ticks - at > VALIDITY_TICKS) this.#reports.delete(node)
  }

  received(from: DirId, { freeBytes, reserveBytes, sizes, declining }: SpaceReport): void {
    const at = this.#ticks
    this.#reports.set(from, {
      at,
      freeBytes,
      reserveBytes,
      sizes: new Map(sizes),
      declining: new Map(declining),
    })
  }

  spaceOf(node: DirId): NodeSpace | null {
    return this.#reportOf(node) ?? null
  }

  /** Returns for how long the replica has declined entries, or null if it takes them. */
  decliningMs(group: GroupId, node: DirId): number | null {
    return this.#reportOf(node)?.declining.get(group) ?? null
  }

  #reportOf(node: DirId): ReceivedReport | undefined {
    const report = this.#reports.get(node)
    const ageTicks = report === undefined ? 0 : this.#ticks - report.at
    assert(ageTicks <= VALIDITY_TICKS + SPACE_REPORT_TICKS, 'an expired space report was kept')
    return report
  }
}
