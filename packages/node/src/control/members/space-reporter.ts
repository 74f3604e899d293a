// Reports this node's disk space and declining replicas to the members of the meta group, any of which may have to plan moves (rule 52).
//
// Only a follower knows that it declines entries, so it also counts for how long. A restart begins that count again.
import { type DirId, limits, META_GROUP, type SpaceReport } from '@quorate/protocol'
import { DiskError } from '@quorate/runtime'
import type { Storage } from '@quorate/storage'
import type { NodeContext } from '../../base/context.ts'
import type { FollowerSpace } from '../../replication/checkpoint/follower-space.ts'
import type { PeerTransport } from '../../replication/links/peer-transport.ts'
import type { Replicas } from '../hosting/replicas.ts'
import type { MapHolder } from './map-holder.ts'
import type { Placement } from './placement.ts'
import { SPACE_REPORT_TICKS } from './space-report-table.ts'

export interface SpaceReporterDeps extends Pick<NodeContext, 'self' | 'boot'> {
  readonly storage: Pick<Storage, 'freeBytes' | 'sizes'>
  readonly map: Pick<MapHolder, 'hostsOf'>
  readonly replicas: Pick<Replicas, 'all'>
  readonly followerSpace: Pick<FollowerSpace, 'decliningMs'>
  readonly placement: Pick<Placement, 'nodeReportReceived'>
  readonly pairs: Pick<PeerTransport, 'send' | 'linkedBoot'>
}

/** While a replica declines entries, and once more afterwards, the node reports every second. */
const URGENT_REPORT_TICKS = 1_000 / limits.heartbeatMs

export class SpaceReporter {
  readonly #deps: SpaceReporterDeps
  #ticks = 0
  #wasDeclining = false
  /** The members that were sent a report in this interval, each with its boot number. A new or restarted member gets one at once. */
  readonly #informed = new Map<DirId, number>()

  constructor(deps: SpaceReporterDeps) {
    this.#deps = deps
  }

  tick(): void {
    const { self, map, placement, pairs } = this.#deps
    this.#ticks += 1
    if (this.#isIntervalOver()) this.#informed.clear()
    let report: SpaceReport | null = null
    for (const node of map.hostsOf(META_GROUP)) {
      const boot = node === self ? this.#deps.boot : pairs.linkedBoot(node)
      if (boot === null || this.#informed.get(node) === boot) continue
      this.#informed.set(node, boot)
      report ??= this.#report()
      this.#wasDeclining ||= report.declining.length > 0
      if (node === self) placement.nodeReportReceived(self, report)
      else pairs.send(node, report)
    }
  }

  #isIntervalOver(): boolean {
    if (this.#ticks % URGENT_REPORT_TICKS !== 0) return false
    const isUrgent = this.#wasDeclining || this.#deps.followerSpace.decliningMs.length > 0
    this.#wasDeclining = false
    return isUrgent || this.#ticks % SPACE_REPORT_TICKS === 0
  }

  #report(): SpaceReport {
    const { storage, replicas, followerSpace } = this.#deps
    return {
      type: 'space',
      freeBytes: this.#freeBytes(),
      reserveBytes: Math.ceil(storage.sizes.lowBytes),
      sizes: [...replicas.all()].map(({ replica, shard }) => [replica.group, shard?.state.stats.bytes ?? 0]),
      declining: followerSpace.decliningMs,
    }
  }

  #freeBytes(): number {
    try {
      // A network file system may claim more bytes than a frame can express.
      return Math.min(Math.floor(this.#deps.storage.freeBytes()), Number.MAX_SAFE_INTEGER)
    } catch (error) {
      if (error instanceof DiskError) return 0
      throw error
    }
  }
}
