// The failure reports that members send to the meta group's leader. They list quarantined replicas and unreachable nodes.
import type { DirId, GroupId, PeerFrame } from '@quorate/protocol'

type FailureReportFrame = Extract<PeerFrame, { type: 'findings' }>

/** Members repeat their reports at this interval. A report expires after `REPORT_VALIDITY_TICKS`. */
export const REPORT_INTERVAL_TICKS = 20
export const REPORT_VALIDITY_TICKS: number = 3 * REPORT_INTERVAL_TICKS

export class FailureReportTable {
  #ticks = 0
  readonly #reports = new Map<DirId, { readonly at: number; readonly frame: FailureReportFrame }>()
  /** For each node, the members that report it as silent. */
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
   * Discards the group's quarantine reports after a membership change, since they may refer to removed replicas. Nodes will repeat the
   * reports that still apply.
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
   * Returns true if a majority of `observers`, excluding the node itself, reports the node as silent. A majority is required because a
   * broken link between two nodes does not justify replacing either.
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
