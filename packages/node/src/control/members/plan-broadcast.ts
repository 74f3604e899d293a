// Broadcasts the plan and the slot moves in progress to every node, while this node leads the meta group.
import type { MetaState } from '@quorate/cluster'
import type { DirId, PeerFrame } from '@quorate/protocol'
import type { PeerTransport } from '../../replication/links/peer-transport.ts'
import type { MapHolder } from './map-holder.ts'
import type { MetaGroup } from './meta-group.ts'
import type { PlanHolder } from './plan-holder.ts'
import type { SlotMovesHolder } from './slot-moves-holder.ts'

export interface PlanBroadcastDeps {
  readonly map: Pick<MapHolder, 'map'>
  readonly plan: PlanHolder
  readonly slotMoves: SlotMovesHolder
  readonly meta: Pick<MetaGroup, 'replica'>
  readonly pairs: Pick<PeerTransport, 'send'>
}

/** The plan is rebroadcast at this interval, for nodes that have just started or missed it. */
const PLAN_RESEND_TICKS = 100
/** The shorter rebroadcast interval during slot moves, because a node that has just started may lead a shard with frozen slots. */
const MOVES_RESEND_TICKS = 10

export class PlanBroadcast {
  readonly #deps: PlanBroadcastDeps
  #ticks = 0
  #wasLeading = false

  constructor(deps: PlanBroadcastDeps) {
    this.#deps = deps
  }

  tick(): void {
    this.#ticks += 1
    // A node that restarted during the election has missed the plan, and its Redis port waits for it.
    const isLeading = this.#leadsWithNewestPlan()
    if (isLeading && !this.#wasLeading) this.sendPlan()
    this.#wasLeading = isLeading
    const isMoving = this.#deps.slotMoves.moves.length > 0
    if (this.#ticks % (isMoving ? MOVES_RESEND_TICKS : PLAN_RESEND_TICKS) !== 0) return
    this.sendPlan()
    this.sendSlotMoves()
  }

  /**
   * Sends the plan when a peer connects, in either direction. The peer may have just started, and cannot authenticate clients by token
   * until it has the plan.
   */
  peerConnected(peer: DirId): void {
    const { epoch, text } = this.#deps.plan.record
    if (epoch > 0 && this.#leadsWithNewestPlan()) this.#deps.pairs.send(peer, { type: 'plan', epoch, text })
  }

  /** Sends the plan, if there is one. */
  sendPlan(): void {
    const { epoch, text } = this.#deps.plan.record
    if (epoch > 0 && this.#leadsWithNewestPlan()) this.#sendToAll({ type: 'plan', epoch, text })
  }

  /** Sends the slot moves in progress, unless no slot has ever moved. */
  sendSlotMoves(): void {
    const { slotMoves, meta } = this.#deps
    const { epoch, moves } = slotMoves
    if (epoch > 0 && meta.replica?.isLeader === true) this.#sendToAll({ type: 'slotMoves', epoch, moves })
  }

  #sendToAll(frame: PeerFrame): void {
    const { map, pairs } = this.#deps
    for (const { dirId } of map.map?.nodes ?? []) pairs.send(dirId, frame)
  }

  /**
   * Returns true if this node leads the meta group and has the newest plan. After a restart it holds the plan from disk, which may be
   * outdated, until it has applied all committed entries.
   */
  #leadsWithNewestPlan(): boolean {
    const { plan, meta } = this.#deps
    const { replica } = meta
    if (replica?.isLeader !== true) return false
    const { raft, state } = replica
    if (plan.isFromDisk && raft.servesReads && state.appliedIndex >= raft.commitIndex)
      plan.offer((state as MetaState).plan, true)
    return !plan.isFromDisk
  }
}
