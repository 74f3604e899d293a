// Carries requests between the Redis ports of the nodes, on the cluster bus (docs/internals/pubsub.md, "Requests between ports").
import {
  type DirId,
  limits,
  type PortLink,
  type PortMessage,
  type PortRequestHandler,
} from '@quorate/protocol'
import type { BusPeer } from './bus-peer.ts'
import type { ClusterBus, ClusterBusDeps } from './cluster-bus.ts'

/** A peer has one second to respond. Ticks are counted instead of time, so that a local stall is not blamed on the peer. */
const RESPONSE_TICKS = 1_000 / limits.heartbeatMs
/** A peer with 16 MiB of unconfirmed messages gets no more requests or responses, so that they never fill the queue of pub/sub. */
const BACKLOG_BYTES_MAX = 16_777_216
const NODE_NUMBER_MAX = 65_535
const NOTHING = new Uint8Array(0)

interface PendingRequest {
  readonly awaited: Set<BusPeer>
  readonly responses: Uint8Array[]
  readonly wanted: 'all' | 'first'
  readonly resolve: (responses: Uint8Array[]) => void
  ticks: number
}

export class PortRequests implements PortLink {
  readonly #deps: ClusterBusDeps
  readonly #bus: ClusterBus
  readonly #started: () => Promise<unknown>
  readonly #pending = new Map<number, PendingRequest>()
  /** Peers that have missed a deadline. They get requests, but nobody waits for them until they respond again. */
  readonly #late = new WeakSet<BusPeer>()
  #lastId = 0
  #handler: PortRequestHandler = async () => NOTHING

  /** `started` opens the bus, and resolves once a node that has just started has its links. It rejects if the node is stopping. */
  constructor(deps: ClusterBusDeps, bus: ClusterBus, started: () => Promise<unknown>) {
    this.#deps = deps
    this.#bus = bus
    this.#started = started
  }

  nodeNumber(): number {
    const { map, self } = this.#deps
    return nodeNumberOf(self, map.map?.nodes.map(({ dirId }) => dirId) ?? [])
  }

  listen(handler: PortRequestHandler): void {
    this.#handler = handler
  }

  async ask(payload: Uint8Array, wanted: 'all' | 'first'): Promise<Uint8Array[]> {
    try {
      await this.#started()
    } catch {
      return []
    }
    this.#lastId += 1
    const id = this.#lastId
    const awaited = new Set<BusPeer>()
    for (const peer of this.#bus.reachable)
      if (this.#send(peer, { type: 'request', id, payload }) && !this.#late.has(peer)) awaited.add(peer)
    if (awaited.size === 0) return []
    return new Promise((resolve) => {
      this.#pending.set(id, { awaited, responses: [], wanted, resolve, ticks: 0 })
    })
  }

  received(peer: BusPeer, { type, id, payload }: PortMessage): void {
    if (type === 'request') return void this.#respond(peer, id, payload)
    this.#late.delete(peer)
    const pending = this.#pending.get(id)
    if (pending?.awaited.delete(peer) !== true) return
    if (payload.length > 0) pending.responses.push(payload)
    if (pending.awaited.size === 0 || (pending.wanted === 'first' && payload.length > 0))
      this.#finish(id, pending)
  }

  tick(): void {
    for (const [id, pending] of this.#pending) {
      pending.ticks += 1
      for (const peer of pending.awaited) {
        const isLate = pending.ticks > RESPONSE_TICKS
        if (isLate) this.#late.add(peer)
        if (isLate || !peer.isReachable) pending.awaited.delete(peer)
      }
      if (pending.awaited.size === 0) this.#finish(id, pending)
    }
  }

  close(): void {
    for (const [id, pending] of this.#pending) this.#finish(id, pending)
  }

  #finish(id: number, { resolve, responses }: PendingRequest): void {
    this.#pending.delete(id)
    resolve(responses)
  }

  async #respond(peer: BusPeer, id: number, request: Uint8Array): Promise<void> {
    // A port that cannot handle a request must not stop its node.
    const payload = await this.#handler(request).catch(() => NOTHING)
    this.#send(peer, { type: 'response', id, payload })
  }

  #send(peer: BusPeer, message: PortMessage): boolean {
    if (this.#deps.pairs.linkedBoot(peer.dirId) !== peer.boot) return false
    if (message.payload.length > limits.publishedBytes) return false
    if (!peer.isReachable || (peer.out?.bytes ?? 0) > BACKLOG_BYTES_MAX) return false
    this.#bus.enqueue(peer, message)
    return true
  }
}

/** Derives the number from the node's random id, so that it outlasts changes of members. In a tie, the later member takes the next one. */
export function nodeNumberOf(self: DirId, members: readonly DirId[]): number {
  const taken = new Set<number>()
  const take = (dirId: DirId): number => {
    let number = Number.parseInt(dirId.slice(0, 4), 16) || 1
    while (taken.has(number)) number = (number % NODE_NUMBER_MAX) + 1
    taken.add(number)
    return number
  }
  for (const dirId of members) {
    if (dirId === self) break
    take(dirId)
  }
  return take(self)
}
