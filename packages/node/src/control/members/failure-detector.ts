// Detects nodes that have been down long enough to be replaced. The meta leader decides, and sends the downtimes to its followers so that
// the next leader can continue (decision 25).
import { isSuperseded } from '@quorate/cluster'
import { type DirId, limits, type MapNode } from '@quorate/protocol'
import { REPORT_VALIDITY_TICKS, REPORT_INTERVAL_TICKS } from './failure-report-table.ts'

/**
 * The old directory of a wiped node is considered lost after this long. If two live processes share a name by mistake, both respond and
 * neither is lost.
 */
const SUPERSEDED_MS = 10_000

/** A leader's report is valid for 30 s. During a longer time without a leader, a node may have returned and failed again. */
const REPORT_EXPIRY_TICKS = 30 * REPORT_INTERVAL_TICKS

/** Counts ticks instead of time, so that a local stall is not mistaken for another node's downtime. */
export class FailureDetector {
  readonly #replaceAfterMs: number
  readonly #silentTicks = new Map<DirId, number>()
  readonly #lost = new Set<DirId>()
  /** Ticks since this node became the meta leader; 0 on a follower. */
  #leaderTicks = 0
  /** Ticks since the last known report of any leader. */
  #ticksSinceReport = 0

  /** 0 = no node is ever lost. */
  constructor(replaceAfterMs: number) {
    this.#replaceAfterMs = replaceAfterMs
  }

  /** Called on each tick at the meta leader. `isSilent` returns true for a node that is unreachable or unusable. */
  tickAsLeader(nodes: readonly MapNode[], isSilent: (node: DirId) => boolean): void {
    if (this.#replaceAfterMs === 0) return
    this.#leaderTicks += 1
    this.#ticksSinceReport = 0
    const known = new Set(nodes.map(({ dirId }) => dirId))
    for (const dirId of this.#silentTicks.keys()) if (!known.has(dirId)) this.#forget(dirId)
    for (const node of nodes) {
      const silent = isSilent(node.dirId)
      // A new leader has no failure reports yet. Until they can have arrived, a silent node is neither recovered nor lost.
      const isUndecided = this.#leaderTicks <= REPORT_VALIDITY_TICKS && this.#silentTicks.has(node.dirId)
      if (!silent && !isUndecided) {
        this.#forget(node.dirId)
        continue
      }
      const ticks = (this.#silentTicks.get(node.dirId) ?? 0) + 1
      this.#silentTicks.set(node.dirId, ticks)
      const timeoutMs = isSuperseded(node, nodes)
        ? Math.min(SUPERSEDED_MS, this.#replaceAfterMs)
        : this.#replaceAfterMs
      if (silent && ticks * limits.heartbeatMs >= timeoutMs) this.#lost.add(node.dirId)
    }
  }

  isLost(node: DirId): boolean {
    return this.#lost.has(node)
  }

  /** For how long nodes have been silent, ms. */
  get silences(): (readonly [DirId, number])[] {
    return [...this.#silentTicks].map(([node, ticks]) => [node, ticks * limits.heartbeatMs])
  }

  /** Adopts the downtimes that the meta leader has reported. */
  applyLeaderReport(silences: readonly (readonly [DirId, number])[]): void {
    this.#silentTicks.clear()
    for (const [node, ms] of silences) this.#silentTicks.set(node, Math.floor(ms / limits.heartbeatMs))
    this.#ticksSinceReport = 0
  }

  /** Called on each tick while this node does not lead the meta group. */
  tickAsFollower(): void {
    this.#ticksSinceReport += 1
    if (this.#ticksSinceReport > REPORT_EXPIRY_TICKS) this.#silentTicks.clear()
    for (const [node, ticks] of this.#silentTicks) this.#silentTicks.set(node, ticks + 1)
  }

  /** Called when this node gains or loses the leadership of the meta group. */
  roleChanged(): void {
    this.#leaderTicks = 0
    this.#lost.clear()
  }

  #forget(dirId: DirId): void {
    this.#silentTicks.delete(dirId)
    this.#lost.delete(dirId)
  }
}
