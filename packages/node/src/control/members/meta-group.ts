// This node's access to the meta group. It exposes the local replica, if any, and routes requests and reports to the group's leader.
import { decodeMetaReport, encodeMetaCommand, type MetaReport, type MetaState } from '@quorate/cluster'
import {
  type AdminRequest,
  BadFrameError,
  type DirId,
  type GroupId,
  META_GROUP,
  type PeerFrame,
} from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { Replica } from '../../replication/group/replica.ts'
import type { Replicas } from '../hosting/replicas.ts'
import type { PeerTransport } from '../../replication/links/peer-transport.ts'
import { type ControllerDeps, MetaController } from './controller.ts'
import type { MapHolder } from './map-holder.ts'
import { type MembershipRequest, MembershipRefusedError } from './membership-request.ts'
import type { SlotMovesHolder } from './slot-moves-holder.ts'

export interface MetaGroupDeps extends ControllerDeps, Pick<NodeContext, 'self' | 'event'> {
  readonly map: MapHolder
  readonly slotMoves: SlotMovesHolder
  readonly replicas: Pick<Replicas, 'get' | 'leaderOf'>
  readonly pairs: Pick<PeerTransport, 'send'>
}

export class MetaGroup {
  readonly #deps: MetaGroupDeps
  /** Null if this node hosts no replica of the meta group. */
  #controller: MetaController | null = null

  constructor(deps: MetaGroupDeps) {
    this.#deps = deps
  }

  /** Undefined if this node hosts no replica of the meta group. */
  get replica(): Replica | undefined {
    return this.#deps.replicas.get(META_GROUP)?.replica
  }

  /** The local replica's state, which may be stale. Null if there is no local replica. */
  get state(): MetaState | null {
    return (this.replica?.state as MetaState | undefined) ?? null
  }

  /** The state, if this node leads the meta group and has applied all entries of earlier terms. Null otherwise. */
  get leaderState(): MetaState | null {
    const { replica } = this
    if (replica?.isLeader !== true || !replica.raft.servesReads) return null
    return replica.state.appliedTerm === replica.raft.currentTerm ? (replica.state as MetaState) : null
  }

  /** Attaches a controller when this node starts hosting a replica of the meta group. */
  hosted(replica: Replica): void {
    this.#controller = new MetaController(this.#deps, replica)
    replica.behaviour = this.#controller
  }

  /** Called when the meta group's replica was removed from this node. */
  left(): void {
    this.#controller = null
  }

  tick(): void {
    this.#controller?.tick()
  }

  /** Requests a change. Resolves with the log index at which it was accepted, or rejects with a `MembershipRefusedError`. */
  request(command: MembershipRequest['command']): Promise<number> {
    return new Promise((resolve, reject) => {
      const refused = (code: MembershipRefusedError['code']): void =>
        reject(new MembershipRefusedError(code, `${command.type} was refused: ${code}`))
      if (this.#controller === null) return refused('NOT_LEADER')
      this.#controller.request({ command, accepted: resolve, refused })
    })
  }

  /** Like `request`, but identifies nodes by name, as operators do. */
  async requestByNames(request: AdminRequest): Promise<number> {
    const dirIdOf = (name: string): DirId => {
      const known = this.#deps.map.map?.nodes.find((node) => node.name === name)
      if (known === undefined) throw new MembershipRefusedError('UNKNOWN_NODE', `there is no node ${name}`)
      return known.dirId
    }
    switch (request.action) {
      case 'assign':
        return this.request({ type: 'assign', group: request.group, nodes: request.nodes.map(dirIdOf) })
      case 'cancel':
        return this.request({ type: 'cancel', group: request.group, change: request.change })
      case 'remove':
        return this.request({ type: 'removeNode', dirId: dirIdOf(request.node) })
    }
  }

  /**
   * Sends a report to every node of the meta group, without a delivery guarantee. Only the leader acts on it, and duplicates have no
   * effect.
   */
  report(report: MetaReport): void {
    const { self, map, pairs } = this.#deps
    const frame: PeerFrame = { type: 'metaReport', command: encodeMetaCommand(report) }
    for (const node of map.hostsOf(META_GROUP))
      if (node === self) this.#controller?.report(report)
      else pairs.send(node, frame)
  }

  /** Handles a peer's report. Reports about a group that the peer does not host are ignored. */
  reported(from: DirId, command: Uint8Array): void {
    const { map, event } = this.#deps
    try {
      const report = decodeMetaReport(command)
      const group = 'group' in report ? report.group : this.#targetOf(report.move)
      if (group !== null && map.hosts(from, group)) this.#controller?.report(report)
    } catch (error) {
      if (!(error instanceof BadFrameError)) throw error
      event({ code: 'peer_bad_report', peer: from, reason: error.message })
    }
  }

  /**
   * Handles a node's request to be added to the map. The meta group's leader executes it, a follower forwards it to the leader, and a node
   * outside the group forwards it to the group's members.
   */
  join(from: DirId, frame: Extract<PeerFrame, { type: 'join' }>): void {
    const { map, pairs, replicas } = this.#deps
    const { replica } = this
    if (replica === undefined) {
      // Forward only requests that come directly from the joining node. Otherwise they could loop between nodes with outdated maps.
      if (from !== frame.dirId) return
      for (const node of map.hostsOf(META_GROUP)) pairs.send(node, frame)
      return
    }
    const { dirId, name, peerAddress, clientAddress } = frame
    if (replica.isLeader) this.#controller?.join({ dirId, name, peerAddress, clientAddress })
    else pairs.send(replicas.leaderOf(META_GROUP), frame)
  }

  /** Returns the destination shard of a slot move, whose leader executes the move. Returns null if the move is not in progress. */
  #targetOf(move: number): GroupId | null {
    return this.#deps.slotMoves.moves.find(({ id }) => id === move)?.to ?? null
  }
}
