// Brings a node into its cluster: it resumes as a member, forms a new cluster, or joins an existing one (docs/internals/shards.md).
import { FIRST_INCARNATION } from '@quorate/cluster'
import { type MapNode, META_GROUP, type ShardMap } from '@quorate/protocol'
import { asError } from '@quorate/runtime'
import type { NodeContext } from '../base/context.ts'
import type { Replicas } from '../control/hosting/replicas.ts'
import type { PeerTransport } from '../replication/links/peer-transport.ts'
import type { InboundPeer } from '../replication/links/peer-acceptor.ts'
import type { BootstrapRecord } from '../control/members/controller.ts'
import type { MapHolder } from '../control/members/map-holder.ts'
import { Bootstrap, type BootstrapDeps, REPLICAS } from './bootstrap.ts'
import { writeBootstrapRecord } from './bootstrap-file.ts'

export interface ClusterJoinerDeps extends BootstrapDeps, Pick<NodeContext, 'storage'> {
  readonly map: Pick<MapHolder, 'map' | 'node' | 'offer'>
  readonly pairs: Pick<PeerTransport, 'acceptor'>
  readonly replicas: Pick<Replicas, 'isIncarnationUsed' | 'create'>
  applyMap(map: ShardMap): void
}

export interface JoinerOptions {
  /** The record that an earlier process wrote when it bootstrapped the cluster, or null. */
  readonly bootstrapRecord: BootstrapRecord | null
  /** The size of the cluster, in case this node bootstraps it. */
  readonly size: Pick<BootstrapRecord, 'shards' | 'bytesMax'>
  /** Returns false once the node has stopped or halted. No new writes may start after that. */
  readonly isRunning: () => boolean
}

export class ClusterJoiner {
  readonly #deps: ClusterJoinerDeps
  readonly #start: JoinerOptions
  #bootstrapRecord: BootstrapRecord | null
  #bootstrap: Bootstrap | null = null
  #isAdopting = false
  /** A map that arrived before this node was ready to join. It is kept because a peer sends its map only once. */
  #earlyMap: { readonly caller: InboundPeer; readonly map: ShardMap } | null = null

  constructor(deps: ClusterJoinerDeps, start: JoinerOptions) {
    this.#deps = deps
    this.#start = start
    this.#bootstrapRecord = start.bootstrapRecord
  }

  /** The record that this node wrote when it bootstrapped its cluster, or null if it did not. */
  get bootstrapRecord(): BootstrapRecord | null {
    return this.#bootstrapRecord
  }

  /** The cluster to which this node belongs, or which it is about to form. */
  get clusterId(): string | null {
    return this.#deps.storage.identity.clusterId ?? this.#bootstrapRecord?.clusterId ?? null
  }

  /** Called after recovery, once the node may contact its peers. Returns null if it completes synchronously. */
  begin(): Promise<void> | null {
    if (this.#deps.storage.identity.clusterId !== null) this.#resume()
    else if (this.#bootstrapRecord !== null) return this.#finishForming(this.#bootstrapRecord)
    else this.#discover()
    return null
  }

  arrived(caller: InboundPeer): void {
    this.#bootstrap?.arrived(caller.hello)
  }

  /** Handles a map from a peer. A blank node joins the cluster of the first map that lists its directory. */
  mapOffered(caller: InboundPeer, map: ShardMap): void {
    const deps = this.#deps
    const { storage, event, halt } = deps
    const { clusterId, dirId } = storage.identity
    if (clusterId !== null) {
      // Accept maps only from members. A member that connected while still blank sent no cluster id, so also look it up in the current map.
      const isKnown = caller.hello.clusterId === clusterId || deps.map.node(caller.hello.dirId) !== null
      return isKnown && map.clusterId === clusterId ? deps.map.offer(map) : undefined
    }
    if (!deps.handshake.hasStarted) this.#earlyMap = { caller, map }
    // A node that has bootstrapped a cluster keeps that cluster, because peers may already know of it.
    if (this.#bootstrapRecord !== null && this.#bootstrapRecord.clusterId !== map.clusterId) return
    if (this.#isAdopting || this.#bootstrap === null || !this.#bootstrap.trusts(caller.hello.name)) return
    if (!map.nodes.some((one) => one.dirId === dirId)) return
    this.#isAdopting = true
    storage
      .adoptCluster(map.clusterId)
      .then(() => {
        // A node that was closed meanwhile must not begin to write again.
        if (!this.#start.isRunning()) return
        event({ code: 'cluster_joined', clusterId: map.clusterId })
        this.close()
        deps.map.offer(map)
      })
      .catch((error: unknown) => halt(asError(error)))
  }

  /** `now` is monotonic time in ms. */
  tick(now: number): void {
    this.#bootstrap?.tick(now)
  }

  close(): void {
    this.#bootstrap?.close()
    this.#bootstrap = null
  }

  /** Resumes as a member of the directory's cluster, using the map on disk until peers provide a newer one. */
  #resume(): void {
    const { map } = this.#deps.map
    if (map !== null) this.#deps.applyMap(map)
  }

  /** Forms or finds a cluster for a blank node. */
  #discover(): void {
    this.#bootstrap = new Bootstrap(this.#deps, (nodes, level) => this.#form(nodes, level))
    // Replay the peer connections that arrived before discovery started.
    for (const caller of this.#deps.pairs.acceptor.callers()) this.#bootstrap.arrived(caller.hello)
    if (this.#earlyMap !== null) this.mapOffered(this.#earlyMap.caller, this.#earlyMap.map)
  }

  #form(nodes: readonly MapNode[], level: number): void {
    const { storage, random, halt } = this.#deps
    const { size, isRunning } = this.#start
    const clusterId = Buffer.from(random.bytes(16)).toString('hex')
    const bootstrapRecord = { clusterId, nodes, level, replicas: Math.min(REPLICAS, nodes.length), ...size }
    this.#bootstrapRecord = bootstrapRecord
    writeBootstrapRecord(storage, bootstrapRecord)
      // If the node was stopped meanwhile, its next start resumes from the bootstrap record.
      .then(() => (isRunning() ? this.#finishForming(bootstrapRecord) : undefined))
      .catch((error: unknown) => halt(asError(error)))
  }

  /**
   * Forms the cluster once the bootstrap record is durable: creates the meta group's first replica, then assigns the directory to the
   * cluster. After a crash at any point, the next start calls this again.
   */
  async #finishForming({ clusterId, shards, bytesMax }: BootstrapRecord): Promise<void> {
    const { storage, replicas, event } = this.#deps
    if (!replicas.isIncarnationUsed(META_GROUP, FIRST_INCARNATION))
      await replicas.create(META_GROUP, FIRST_INCARNATION, {
        voters: [FIRST_INCARNATION],
        outgoing: [],
        learners: [],
        learnersNext: [],
      })
    await storage.adoptCluster(clusterId)
    event({ code: 'cluster_formed', clusterId, shards, maxBytes: bytesMax })
    this.close()
    // After a crash during bootstrap, the map may already be loaded. No change event would fire for it, so apply it explicitly.
    this.#resume()
  }
}
