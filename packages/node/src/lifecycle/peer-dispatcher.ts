// Dispatches each peer frame to the component that handles it, and notifies components when a peer connects. Heartbeats are handled by the
// links instead (replication/links/peer-transport.ts).
import { planRecord } from '@quorate/cluster'
import { type DirId, type MapNode, META_GROUP, type PeerFrame, type PeerRefusal } from '@quorate/protocol'
import type { NodeContext } from '../base/context.ts'
import { PeerFault } from '../replication/heartbeat/message-validation.ts'
import type { Replicas } from '../control/hosting/replicas.ts'
import type { PeerTransport, PeerTransportListener } from '../replication/links/peer-transport.ts'
import type { InboundPeer } from '../replication/links/peer-acceptor.ts'
import type { ClusterLevel } from '../control/members/cluster-level.ts'
import type { LoadReports } from '../control/members/load-reports.ts'
import type { MapHolder } from '../control/members/map-holder.ts'
import type { MetaGroup } from '../control/members/meta-group.ts'
import type { OperationRouter } from '../control/members/operation-router.ts'
import type { Placement } from '../control/members/placement.ts'
import type { PlanBroadcast } from '../control/members/plan-broadcast.ts'
import type { PlanHolder } from '../control/members/plan-holder.ts'
import type { SlotMovesHolder } from '../control/members/slot-moves-holder.ts'
import type { SlotMover } from '../control/slot-moves/slot-mover.ts'
import type { Broker } from '../pubsub/broker.ts'
import { haltIfPermanent } from './directory-refused-error.ts'
import type { ClusterJoiner } from './cluster-joiner.ts'

export interface PeerDispatcherDeps extends Pick<NodeContext, 'event' | 'halt'> {
  readonly map: MapHolder
  readonly plan: PlanHolder
  readonly level: ClusterLevel
  readonly slotMoves: SlotMovesHolder
  readonly pairs: PeerTransport
  readonly replicas: Replicas
  readonly joining: ClusterJoiner
  readonly meta: MetaGroup
  readonly placement: Placement
  readonly planBroadcast: PlanBroadcast
  readonly loads: LoadReports
  readonly router: OperationRouter
  readonly slotMover: SlotMover
  readonly broker: Broker
  ownNode(): MapNode
}

export class PeerDispatcher implements PeerTransportListener {
  readonly #deps: PeerDispatcherDeps
  /** The peers for which `address_shared` was logged, so that a new link does not repeat it. */
  readonly #sharingAddress = new Set<DirId>()

  constructor(deps: PeerDispatcherDeps) {
    this.#deps = deps
  }

  /** Each case checks that the peer is allowed to send the frame, and ignores the frame otherwise. */
  received(caller: InboundPeer, frame: PeerFrame): void {
    const deps = this.#deps
    const { map } = deps
    const peer = caller.hello.dirId
    if (deps.level.checksFrames && this.#isMember(peer) && !deps.level.admits(frame)) return
    switch (frame.type) {
      case 'messages':
      case 'snapshotChunk':
      case 'snapshotAnswer':
      case 'stateHash':
        return deps.replicas.receive(peer, frame)
      case 'excluded':
        if (map.hosts(peer, frame.group)) deps.replicas.excluded(frame)
        return
      case 'map':
        return deps.joining.mapOffered(caller, frame.map)
      case 'join':
        // A non-member may send a join request only for itself. Members may forward the requests of others.
        if (frame.dirId !== peer && !this.#isMember(peer))
          throw new PeerFault('a non-member sent a join request for another node')
        // Only the name in the peer's hello has been authenticated.
        if (frame.dirId === peer && frame.name !== caller.hello.name)
          throw new PeerFault('the node name in the join request differs from the one in the handshake')
        return deps.meta.join(peer, frame)
      case 'metaReport':
        return deps.meta.reported(peer, frame.command)
      case 'plan':
        if (this.#isMetaMember(peer)) deps.plan.offer(planRecord(frame.epoch, frame.text), true)
        return
      case 'slotMoves':
        if (this.#isMetaMember(peer)) deps.slotMoves.offer(frame)
        return
      case 'silences':
        if (this.#isMetaLeader(peer)) deps.placement.downtimesReceived(frame.silences)
        return
      case 'findings':
      case 'space':
        if (this.#isMember(peer)) deps.placement.nodeReportReceived(peer, frame)
        return
      case 'load':
        if (this.#isMember(peer)) deps.loads.received(peer, caller.hello.boot, frame)
        return
      case 'addressHint':
        if (this.#isMember(peer)) deps.pairs.addressHintReceived(frame.dirId, frame.peerAddress)
        return
      case 'operate':
      case 'operated':
        if (this.#isMember(peer)) deps.router.received(peer, frame)
        return
      case 'slotRequest':
      case 'slotAnswer':
        if (this.#isMember(peer)) deps.slotMover.received(peer, frame)
        return
      case 'bus':
      case 'busAck':
        if (this.#isMember(peer)) deps.broker.bus.received(peer, caller.hello.boot, frame)
        return
      case 'hello':
      case 'welcome':
      case 'unwelcome':
      case 'heartbeat':
      case 'heartbeatAnswer':
      case 'readRound':
      case 'readRoundAnswer':
      case 'probe':
      case 'progress':
        return deps.event({ code: 'peer_unexpected_frame', peer, type: frame.type })
    }
  }

  arrived(caller: InboundPeer): void {
    const { joining, level, planBroadcast } = this.#deps
    if (this.#isMember(caller.hello.dirId)) level.helloReceived(caller.hello)
    this.#warnOfSharedAddress(caller.hello)
    joining.arrived(caller)
    planBroadcast.peerConnected(caller.hello.dirId)
    this.#deps.broker.linksChanged()
  }

  linked(peer: DirId, mapEpoch: number): void {
    const { pairs, planBroadcast } = this.#deps
    const { map, epoch } = this.#deps.map
    if (map !== null && mapEpoch < epoch) pairs.send(peer, { type: 'map', map })
    planBroadcast.peerConnected(peer)
    this.#deps.broker.linksChanged()
  }

  refused(code: PeerRefusal, message: string): void {
    haltIfPermanent(this.#deps.halt, code, message)
  }

  /** Compares with the peer's hello, because the map also lists nodes that are gone, and a successor may reuse their addresses. */
  #warnOfSharedAddress({ dirId, name, clientAddress }: MapNode): void {
    if (clientAddress !== this.#deps.ownNode().clientAddress || this.#sharingAddress.has(dirId)) return
    this.#sharingAddress.add(dirId)
    const hint = `${name} has the same client address as this node: give each node its own --advertise (docs/operations/start.md, "Behind a proxy")`
    this.#deps.event({ code: 'address_shared', peer: dirId, name, clientAddress, hint })
  }

  #isMember(peer: DirId): boolean {
    return this.#deps.map.node(peer) !== null
  }

  #isMetaMember(peer: DirId): boolean {
    return this.#isMember(peer) && this.#deps.map.hosts(peer, META_GROUP)
  }

  #isMetaLeader(peer: DirId): boolean {
    return this.#isMember(peer) && this.#deps.replicas.leaderOf(META_GROUP) === peer
  }
}
