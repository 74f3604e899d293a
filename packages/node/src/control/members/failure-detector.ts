// Which nodes have been silent for so long that others take their place. The leader of the meta group judges. It tells the other members of the
// group, so that the next one goes on from there (decision 25).
import { isSuperseded } from '@quorate/cluster'
import { type DirId, limits, type MapNode } from '@quorate/protocol'
import { REPORT_VALIDITY_TICKS, REPORT_INTERVAL_TICKS } from './failure-report-table.ts'

/** The old directory of a wiped node is lost after so long. Two processes that share a name by mistake are both heard, and keep theirs. */
const SUPERSEDED_MS = 10_000

/** What a leader told counts for so long, 30 s. Behind a longer time without any leader a node may have come back and gone again. */
const REPORT_EXPIRY_TICKS = 30 * REPORT_INTERVAL_TICKS

/** Ticks are counted, not time: a stall of this process is nobody's absence. */
export class FailureDetector {
  readonly #replaceAfterMs: number
  readonly #silentTicks = new Map<DirId, number>()
  readonly #lost = new Set<DirId>()
  /** Ticks since this node began to judge; 0 while another one does. */
  #leaderTicks = 0
  /** Ticks since any leader judged, as far as this node has heard. */
  #ticksSinceReport = 0

  /** 0 = no node is ever lost. */
  constructor(replaceAfterMs: number) {
    this.#replaceAfterMs = replaceAfterMs
  }

  /** Called at each tick while this node judges; `isSilent` tells who is away or of no use now. */
  tickAsLeader(nodes: readonly MapNode[], isSilent: (node: DirId) => boolean): void {
    if (this.#replaceAfterMs === 0) return
    this.#leaderTicks += 1
    this.#ticksSinceReport = 0
    const known = new Set(nodes.map(({ dirId }) => dirId))
    for (const dirId of this.#silentTicks.keys()) if (!known.has(dirId)) this.#forget(dirId)
    for (const node of nodes) {
      const silent = isSilent(node.dirId)
      // At first the members have not said yet whom they miss. Until then a node that was silent is neither back nor lost.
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

  /** Takes what the node that judges has told. */
  applyLeaderReport(silences: readonly (readonly [DirId, number])[]): void {
    this.#silentTicks.clear()
    for (const [node, ms] of silences) this.#silentTicks.set(node, Math.floor(ms / limits.heartbeatMs))
    this.#ticksSinceReport = 0
  }

  /** Called at each tick while another node judges, or nobody. */
  tickAsFollower(): void {
    this.#ticksSinceReport += 1
    if (this.#ticksSinceReport > REPORT_EXPIRY_TICKS) this.#silentTicks.clear()
    for (const [node, ticks] of this.#silentTicks) this.#silentTicks.set(node, ticks + 1)
  }

  /** Called when this node begins to judge, or does so no more. */
  roleChanged(): void {
    this.#leaderTicks = 0
    this.#lost.clear()
  }

  #forget(dirId: DirId): void {
    this.#silentTicks.delete(dirId)
    this.#lost.delete(dirId)
  }
}
