// What members tell the leader of the meta group: replicas that are condemned, and members that they do not hear.
import type { DirId, GroupId, PeerFrame } from '@quorate/protocol'

type FailureReportFrame = Extract<PeerFrame, { type: 'findings' }>

/** Ticks between two tellings of the same, and for how long one counts. */
export const REPORT_INTERVAL_TICKS = 20
export const REPORT_VALIDITY_TICKS: number = 3 * REPORT_INTERVAL_TICKS

export class FailureReportTable {
  #ticks = 0
  readonly #reports = new Map<DirId, { readonly at: number; readonly frame: FailureReportFrame }>()
  /** The members that miss a node, by node. */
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

  /** The members of the group have changed: what was told before is about replicas that are gone. Nodes repeat what still holds. */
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
   * Returns true if a majority of the members that can tell misses the node. A link that is cut between two nodes is no reason to replace
   * either. Nobody speaks about itself.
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
