// Keeps the load reports of the other nodes, which also show how long each node has been running well.
import assert from 'node:assert/strict'
import { type DirId, limits, type NodeUtilization } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { NodeSettings } from '../../base/settings.ts'

export interface LoadReportsDeps extends Pick<NodeContext, 'now'> {
  readonly settings: Pick<NodeSettings, 'balanceLeadersMs'>
}

/** Nodes send a load report at every check of their balancer. A report expires if it is not renewed within this many checks. */
const EXPIRY_CHECKS = 2
/**
 * A node is steady after reporting its load for this many consecutive checks (10 s by default). This excludes freshly started nodes that
 * are still catching up, and flapping nodes, to which a transfer would only add downtime.
 */
const STEADY_CHECKS = 20
/**
 * Under load, V8 needs about this long to compile a new process's hot code, and the node is several times slower meanwhile, so
 * balancing avoids it as a leader.
 */
export const COLD_MS = 30_000

export interface LoadReport {
  readonly leads: number
  readonly time: NodeUtilization | null
}

/** Times are monotonic, in ms. Invariant: neither `startedAt` nor `since` is after `receivedAt`. */
interface ReceivedReport extends LoadReport {
  readonly boot: number
  /** When the node's current process first reported. Unlike a series of reports, this outlasts a gap. */
  readonly startedAt: number
  /** The start of the node's current uninterrupted series of reports. */
  readonly since: number
  readonly receivedAt: number
}

export class LoadReports {
  readonly #deps: LoadReportsDeps
  /** The last report of each member. */
  readonly #last = new Map<DirId, ReceivedReport>()

  constructor(deps: LoadReportsDeps) {
    this.#deps = deps
  }

  received(from: DirId, boot: number, { leads, time }: LoadReport): void {
    const receivedAt = this.#deps.now()
    const before = this.#last.get(from)
    const startedAt = before?.boot === boot ? before.startedAt : receivedAt
    const since = before !== undefined && this.#isValid(before) ? before.since : receivedAt
    assert(Math.max(startedAt, since) <= receivedAt, 'the monotonic clock has gone back')
    this.#last.set(from, { leads, time, boot, startedAt, since, receivedAt })
  }

  /** Forgets the nodes that have left the cluster. */
  setMembers(members: readonly { readonly dirId: DirId }[]): void {
    for (const node of this.#last.keys())
      if (!members.some(({ dirId }) => dirId === node)) this.#last.delete(node)
  }

  /** Returns the reports that have not expired. */
  valid(): (readonly [DirId, LoadReport])[] {
    return [...this.#last].filter(([, report]) => this.#isValid(report))
  }

  isSteady(node: DirId): boolean {
    const report = this.#last.get(node)
    const steadyMs = STEADY_CHECKS * this.#deps.settings.balanceLeadersMs
    return report !== undefined && this.#isValid(report) && this.#deps.now() - report.since >= steadyMs
  }

  isCold(node: DirId): boolean {
    return this.#deps.now() - (this.#last.get(node)?.startedAt ?? Infinity) < COLD_MS
  }

  #isValid({ receivedAt }: ReceivedReport): boolean {
    const { now, settings } = this.#deps
    // The next report of an idle node may also wait for that node's next heartbeat.
    return now() - receivedAt <= EXPIRY_CHECKS * settings.balanceLeadersMs + limits.idleHeartbeatMs
  }
}
