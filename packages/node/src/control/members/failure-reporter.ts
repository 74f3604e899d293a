// Reports silent nodes and quarantined replicas to the members of the meta group, so that its leader can replace them.
import { META_GROUP } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { Replicas } from '../hosting/replicas.ts'
import type { PeerTransport } from '../../replication/links/peer-transport.ts'
import { REPORT_INTERVAL_TICKS } from './failure-report-table.ts'
import type { MapHolder } from './map-holder.ts'
import type { MetaGroup } from './meta-group.ts'
import type { NodeViews } from './node-views.ts'
import type { Placement } from './placement.ts'

export interface FailureReporterDeps extends Pick<NodeContext, 'self'> {
  readonly map: Pick<MapHolder, 'map' | 'hostsOf'>
  readonly nodes: NodeViews
  readonly replicas: Pick<Replicas, 'quarantinedGroups'>
  readonly meta: Pick<MetaGroup, 'replica'>
  readonly placement: Pick<Placement, 'nodeReportReceived' | 'silences'>
  readonly pairs: Pick<PeerTransport, 'send'>
}

/** The report that no node is silent any more is sent this many times, because messages may be lost. */
const EMPTY_REPORT_REPEATS = 5

export class FailureReporter {
  readonly #deps: FailureReporterDeps
  #ticks = 0
  #hadFailures = false
  /** How many more empty downtime reports to send. */
  #emptyReportsLeft = 0

  constructor(deps: FailureReporterDeps) {
    this.#deps = deps
  }

  tick(): void {
    this.#ticks += 1
    if (this.#ticks % REPORT_INTERVAL_TICKS !== 0) return
    this.#sendFailureReport()
    this.#sendDowntimes()
  }

  /** Reports the failures that this node observes. After the last failure clears, sends one empty report and then stops. */
  #sendFailureReport(): void {
    const { self, map, nodes, replicas, placement, pairs } = this.#deps
    const quarantined = replicas.quarantinedGroups()
    const silent = (map.map?.nodes ?? [])
      .map(({ dirId }) => dirId)
      .filter((node) => ['unfit', null].includes(nodes.eligibilityOf(node)))
    const hasFailures = quarantined.length > 0 || silent.length > 0
    if (!hasFailures && !this.#hadFailures) return
    this.#hadFailures = hasFailures
    const frame = { type: 'findings' as const, quarantined, silent }
    for (const node of map.hostsOf(META_GROUP))
      if (node === self) placement.nodeReportReceived(self, frame)
      else pairs.send(node, frame)
  }

  /**
   * Sends the leader's record of node downtimes to the other members, because one of them may become leader and have to replace those
   * nodes.
   */
  #sendDowntimes(): void {
    const { self, map, meta, placement, pairs } = this.#deps
    if (meta.replica?.isLeader !== true) return
    const { silences } = placement
    if (silences.length > 0) this.#emptyReportsLeft = EMPTY_REPORT_REPEATS
    else if (this.#emptyReportsLeft === 0) return
    else this.#emptyReportsLeft -= 1
    for (const node of map.hostsOf(META_GROUP))
      if (node !== self) pairs.send(node, { type: 'silences', silences })
  }
}
