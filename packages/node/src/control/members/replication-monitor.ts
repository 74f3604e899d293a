// Tracks whether replicas are still being created. A new node waits for them before it reports ready, and a stopping node waits for the
// replicas that replace its own (docs/internals/shards.md, "Rolling replacement").
//
// A new node is not ready while a group has too few replicas on the nodes that it is in contact with, and the planner would make more
// once the silent nodes were lost. A node is new until it hosts a shard and no such replica is missing; the file `filling` keeps that
// state across restarts. Afterwards missing replicas do not affect readiness, or one dead node would take all others out of service.
//
// A stopping node announces the stop in its heartbeat answers, and new nodes count its replicas as missing. It delays its exit, and
// keeps working, while the cluster copies a replica that replaces its own or that a group needs for its majority.
//
// A new node also stays unready while a group has no majority, or more than a third of the hosts are away. Nothing is being copied then,
// but the next replacement could destroy the last replica. A node without a complete replica is unready while it reaches no peer, for
// example after a restart.
import {
  copiesToAwait,
  nodesWithCopy,
  type ReplicationView,
  type MissingCopy,
  missingCopies,
} from '@quorate/cluster'
import { type DirId, type GroupId, type MapGroup, META_GROUP, type ShardMap } from '@quorate/protocol'
import { DamageError } from '@quorate/storage'
import type { NodeContext } from '../../base/context.ts'
import type { PeerHealth } from '../../replication/heartbeat/peer-health.ts'
import type { Replicas } from '../hosting/replicas.ts'
import { StateFile, type StateFileDeps } from './state-file.ts'
import type { MapHolder } from './map-holder.ts'
import type { NodeViews } from './node-views.ts'
import type { PlanHolder } from './plan-holder.ts'

/** Name of the file in the data directory. */
const FILLING_FILE = 'filling'

export interface ReplicationMonitorDeps
  extends StateFileDeps, Pick<NodeContext, 'self' | 'settings' | 'now'> {
  readonly map: Pick<MapHolder, 'map' | 'onChange' | 'nodeOf'>
  readonly plan: Pick<PlanHolder, 'record'>
  readonly peerHealth: Pick<PeerHealth, 'lastContactAt'>
  readonly nodes: Pick<NodeViews, 'eligibilityOf' | 'isEligible'>
  readonly replicas: Pick<Replicas, 'get'>
}

/** A missing replica is worth waiting for only if it is expected to arrive. */
export const isWaitedFor = ({ prospect }: MissingCopy): boolean =>
  prospect === 'coming' || prospect === 'noMajority' || prospect === 'outage'

export class ReplicationMonitor {
  readonly #deps: ReplicationMonitorDeps
  readonly #views: ReplicationView
  readonly #file: StateFile
  #isFilling = false
  /** The hosts of each group in the last map in which the group had no pending membership change. */
  readonly #settled = new Map<GroupId, readonly DirId[]>()

  constructor(deps: ReplicationMonitorDeps) {
    this.#deps = deps
    const { peerHealth, nodes, now, map } = deps
    const { replaceAfterMs } = deps.settings
    this.#file = new StateFile(deps, FILLING_FILE)
    this.#views = {
      isPresent: (node) => ['fit', 'full'].includes(nodes.eligibilityOf(node) ?? ''),
      mayJoin: nodes.isEligible,
      isLost: (node) => {
        const lastContactAt = peerHealth.lastContactAt(node)
        return replaceAfterMs > 0 && lastContactAt !== null && now() - lastContactAt >= replaceAfterMs
      },
      membersOf: (group) => this.#membersOf(group),
      isAutomatic: replaceAfterMs > 0,
    }
    map.onChange((newest) => {
      for (const { group, replicas, change } of newest.groups)
        if (change === null)
          this.#settled.set(
            group,
            replicas.map(({ node }) => node),
          )
      if (!this.#isFilling && hasShards(newest) && !this.#hostsShards(newest)) this.#set(true)
    })
  }

  /** Loads the `isFilling` flag that the previous process persisted. */
  load(): void {
    try {
      this.#isFilling = this.#file.read()?.[0] === 1
    } catch (error) {
      if (!(error instanceof DamageError)) throw error
      this.#isFilling = true
    }
  }

  /**
   * Whether this node is still receiving its first replicas. It becomes true when the node hosts no shard, and false when it hosts some and
   * no expected replica is missing. The flag is persisted, because after a restart a half-filled node would otherwise appear complete.
   */
  get isFilling(): boolean {
    return this.#isFilling
  }

  /** Returns true while a replica of the group is still being copied to this node. The node can be ready without that replica. */
  isArriving(group: MapGroup): boolean {
    const { self } = this.#deps
    const isHost = group.replicas.some(({ node }) => node === self)
    return isHost && !nodesWithCopy(group, this.#membersOf(group.group)).includes(self)
  }

  /** Returns the groups that have too few live replicas, as seen from this node. */
  missing(): MissingCopy[] {
    const { map, plan } = this.#deps
    return map.map === null ? [] : missingCopies(map.map, plan.record.plan, this.#views)
  }

  /** Returns the groups for which this node should delay its shutdown. */
  awaited(): GroupId[] {
    const { map, plan, self } = this.#deps
    return map.map === null ? [] : copiesToAwait(map.map, plan.record.plan, this.#views, self)
  }

  tick(): void {
    const { map } = this.#deps.map
    if (!this.#isFilling || map === null || !this.#hostsShards(map)) return
    // While moves are paused this node may still be needed later.
    if (this.missing().every((one) => !isWaitedFor(one) && one.prospect !== 'paused')) this.#set(false)
  }

  #membersOf(group: GroupId): readonly DirId[] | null {
    const { map, replicas } = this.#deps
    const { voters = [] } = replicas.get(group)?.replica.raft.configuration ?? {}
    const nodes = voters.flatMap((voter) => map.nodeOf(group, voter) ?? [])
    // A replica that is still being copied to this node may not know the voters yet.
    return nodes.length > 0 ? nodes : (this.#settled.get(group) ?? null)
  }

  #hostsShards({ groups }: ShardMap): boolean {
    const { self } = this.#deps
    return groups.some(
      (group) =>
        group.group !== META_GROUP &&
        group.replicas.some(({ node }) => node === self) &&
        !this.isArriving(group),
    )
  }

  #set(isFilling: boolean): void {
    this.#isFilling = isFilling
    this.#file.write(() => Uint8Array.of(isFilling ? 1 : 0))
  }
}

const hasShards = ({ groups }: ShardMap): boolean => groups.some(({ group }) => group !== META_GROUP)
