// The failure reports that the meta leader has received: quarantined replicas and unreachable members.
import type { DirId, GroupId, PeerFrame } from '@quorate/protocol'

type FailureReportFrame = Extract<PeerFrame, { type: 'findings' }>

/** The ticks between repetitions of a report, and the ticks for which a report stays valid. */
export const REPORT_INTERVAL_TICKS = 20
export const REPORT_VALIDITY_TICKS: number = 3 * REPORT_INTERVAL_TICKS

export class FailureReportTable {
  #ticks = 0
  readonly #reports = new Map<DirId, { readonly at: number; readonly frame: FailureReportFrame }>()
  /** For each node, the members that cannot reach it. */
  readonly #suspectedBy = new Map<DirId, Set<DirId>>()

  tick(): void {
    this.#ticks += 1
    for (const [member, { at }] of this.#reports)
      if (this.#ticks - at > REPORT_VALIDITY_TICKS) this.#forget(member)
  }

  received(from: DirId, frame: FailureReportFrame): void {
    this.#forget(from)
    this.#reports.set(from, { at: this.#ticks, frame })
    for (const node of frame.silent) {
      const reporters = this.#suspectedBy.get(node) ?? new Set()
      this.#suspectedBy.set(node, reporters.add(from))
    }
  }

  /**
   * Drops the group's reports after a membership change, because they may concern removed replicas. Nodes repeat those that still apply.
   */
  membersChanged(group: GroupId): void {
    for (const [member, { at, frame }] of this.#reports)
      if (frame.quarantined.includes(group)) {
        const quarantined = frame.quarantined.filter((one) => one !== group)
        this.#reports.set(member, { at, frame: { ...frame, quarantined } })
      }
  }

  isQuarantined(group: GroupId, node: DirId): boolean {
    return this.#reports.get(node)?.frame.quarantined.includes(group) === true
  }

  /**
   * Returns true if a majority of the observers, excluding the node itself, cannot reach it. One broken link is no reason to replace a
   * node.
   */
  isSuspectedByMajority(node: DirId, observers: ReadonlySet<DirId>): boolean {
    const reporters = this.#suspectedBy.get(node)
    if (reporters === undefined) return false
    const count = [...reporters].filter((member) => member !== node && observers.has(member)).length
    return count * 2 > observers.size - (observers.has(node) ? 1 : 0)
  }

  clear(): void {
    this.#reports.clear()
    this.#suspectedBy.clear()
  }

  #forget(member: DirId): void {
    for (const node of this.#reports.get(member)?.frame.silent ?? []) {
      const reporters = this.#suspectedBy.get(node)
      reporters?.delete(member)
      if (reporters?.size === 0) this.#suspectedBy.delete(node)
    }
    this.#reports.delete(member)
  }
}
