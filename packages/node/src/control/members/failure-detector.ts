// Detects nodes that have been silent for long enough to be replaced. The meta group's leader decides, and reports the downtimes to the
// other members so that its successor can continue from them (docs/internals/shards.md, "Replacing lost nodes").
import { type DirId, isSuperseded, limits, type MapNode } from '@quorate/protocol'
import { REPORT_VALIDITY_TICKS, REPORT_INTERVAL_TICKS } from './failure-report-table.ts'

/**
 * A wiped node rejoins under the same name with a new data directory. Its old directory is declared lost after this much silence. If two
 * running nodes share a name by mistake, both respond, so neither is declared lost.
 */
const SUPERSEDED_MS = 10_000

/** A leader's downtime report is valid for 30 s. During a longer period without a leader, a node could have returned and failed again. */
const REPORT_EXPIRY_TICKS = 30 * REPORT_INTERVAL_TICKS

/** Measures silence in ticks instead of elapsed time, so that a stall of this process is not mistaken for another node's downtime. */
export class MemberFailureDetector {
  readonly #replaceAfterMs: number
  readonly #silentTicks = new Map<DirId, number>()
  readonly #lost = new Set<DirId>()
  /** Ticks since this node became the meta group's leader, or 0 on a follower. */
  #leaderTicks = 0
  /** Ticks since the last downtime report from a leader, or since this node last led. */
  #ticksSinceReport = 0

  /** With a `replaceAfterMs` of 0, no node is ever declared lost. */
  constructor(replaceAfterMs: number) {
    this.#replaceAfterMs = replaceAfterMs
  }

  /** Called on each tick while this node leads. `isSilent` returns whether a node is currently unreachable or unusable. */
  tickAsLeader(nodes: readonly MapNode[], isSilent: (node: DirId) => boolean): void {
    if (this.#replaceAfterMs === 0) return
    this.#leaderTicks += 1
    this.#ticksSinceReport = 0
    const known = new Set(nodes.map(({ dirId }) => dirId))
    for (const dirId of this.#silentTicks.keys()) if (!known.has(dirId)) this.#forget(dirId)
    for (const node of nodes) {
      const silent = isSilent(node.dirId)
      // A new leader has no failure reports from the members yet. Until they arrive, a previously silent node is considered neither
      // recovered nor lost.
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

  /** How long each silent node has been silent, in ms. */
  get silences(): (readonly [DirId, number])[] {
    return [...this.#silentTicks].map(([node, ticks]) => [node, ticks * limits.heartbeatMs])
  }

  /** Adopts the downtimes that the leader reported. */
  applyLeaderReport(silences: readonly (readonly [DirId, number])[]): void {
    this.#silentTicks.clear()
    for (const [node, ms] of silences) this.#silentTicks.set(node, Math.floor(ms / limits.heartbeatMs))
    this.#ticksSinceReport = 0
  }

  /** Called on each tick while this node does not lead. */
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
