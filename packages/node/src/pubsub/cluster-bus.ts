// Maintains a stream of bus messages to and from each reachable peer (docs/internals/pubsub.md). The bus is inactive until pub/sub is first
// used.
//
// A stream ends when a link breaks or the peer is silent for 5 s. `SUBSCRIBE` is answered when every stream has confirmed the new count
// or has ended. From then on, each node within reach sends the channel's messages here. `PUBLISH` goes to the peers with a matching
// topic, and is answered when they have confirmed it. When a peer sees a stream begin, it sends `current` after its own topics. Until
// `current` arrives, the node sends the peer every message, because it may not know all of the peer's topics.
import {
  type ChannelMessage,
  type DirId,
  type PeerFrame,
  type PortMessage,
  type BusMessage,
  type BusFrame,
  type ShardMap,
  topicKinds,
} from '@quorate/protocol'
import type { NodeContext } from '../base/context.ts'
import type { KeyspaceEventConfig } from './keyspace-event-config.ts'
import type { InterruptibleWork, PubSubJobQueue } from './jobs.ts'
import { BusPeer } from './bus-peer.ts'
import { busMessageBytes, BusStream } from './bus-stream.ts'
import type { Topic, Topics } from './topics.ts'

export interface ClusterBusDeps extends Pick<NodeContext, 'self' | 'turn'> {
  readonly map: { readonly map: ShardMap | null }
  readonly pairs: {
    send(peer: DirId, frame: PeerFrame): void
    /** Returns the peer's boot number if the links in both directions are up, otherwise null. */
    linkedBoot(peer: DirId): number | null
    /** Returns false while this node's link to the peer is down or silent. */
    reaches(peer: DirId): boolean
  }
}

/** The pub/sub components that handle incoming bus messages. */
export interface BusTargets {
  readonly topics: Topics
  readonly jobs: PubSubJobQueue
  readonly setting: KeyspaceEventConfig
  readonly counts: { dropped: number }
  readonly ports: { received(peer: BusPeer, message: PortMessage): void }
  /** Delivers a message to the subscribers on this node. */
  deliver(message: ChannelMessage): InterruptibleWork<unknown>
}

export const topicMessage = ({ kind, name, receivers }: Topic): BusMessage => ({
  type: 'topic',
  kind,
  name,
  count: receivers.size,
})

export class ClusterBus {
  readonly #deps: ClusterBusDeps
  readonly #targets: BusTargets
  readonly #peers = new Map<DirId, BusPeer>()
  #lastStream = 0
  #phase: 'unused' | 'open' | 'closed' = 'unused'

  constructor(deps: ClusterBusDeps, targets: BusTargets) {
    this.#deps = deps
    this.#targets = targets
  }

  /** All peers that have used pub/sub with this node, including currently unreachable peers. */
  get peers(): Iterable<BusPeer> {
    return this.#peers.values()
  }

  get reachable(): BusPeer[] {
    return [...this.peers].filter(({ out }) => out !== null)
  }

  /** Bytes queued for the slowest peer. This is a maximum rather than a sum, because the streams share their messages. */
  get bytes(): number {
    let max = 0
    for (const { out } of this.peers) max = Math.max(max, out?.bytes ?? 0)
    return max
  }

  /** The other members of the cluster. */
  get members(): DirId[] {
    const { map, self } = this.#deps
    return (map.map?.nodes ?? []).map(({ dirId }) => dirId).filter((dirId) => dirId !== self)
  }

  /** Activates the bus and opens the streams to peers. */
  open(): void {
    if (this.#phase !== 'unused') return
    this.#phase = 'open'
    this.syncStreams()
  }

  close(): void {
    this.#phase = 'closed'
    for (const peer of this.peers) this.#endStream(peer)
  }

  enqueue(peer: BusPeer, message: BusMessage): void {
    peer.out?.enqueue(message)
    this.#deps.turn.at('peers', this.#flush)
  }

  broadcast(message: BusMessage): void {
    for (const peer of this.peers) this.enqueue(peer, message)
  }

  /** Waits until each peer has confirmed all messages so far or has become unreachable. Resolves with the peers that confirmed. */
  confirmedBy(peers: readonly BusPeer[]): Promise<BusPeer[]> {
    return new Promise((resolve) => {
      const confirmed: BusPeer[] = []
      let left = peers.length
      if (left === 0) resolve(confirmed)
      for (const peer of peers) {
        const onAck = (isConfirmed: boolean): void => {
          if (isConfirmed) confirmed.push(peer)
          left -= 1
          if (left === 0) resolve(confirmed)
        }
        if (peer.out === null) onAck(false)
        else peer.out.whenConfirmed(onAck)
      }
    })
  }

  tick(): void {
    for (const peer of this.peers) {
      if (peer.out?.tick() === true) this.#deps.turn.at('peers', this.#flush)
      if (peer.out?.isSilent === true) this.#endStream(peer)
    }
    this.syncStreams()
  }

  /** Opens a stream to each newly reachable peer, and closes the streams to unreachable peers. */
  syncStreams(): void {
    if (this.#phase !== 'open') return
    const members = new Set(this.members)
    for (const peer of this.peers) if (!members.has(peer.dirId)) this.#forget(peer)
    for (const dirId of members) {
      const boot = this.#deps.pairs.linkedBoot(dirId)
      const peer = boot === null ? this.#peers.get(dirId) : this.#peerOf(dirId, boot)
      if (peer === undefined) continue
      // A silent link stays open for seconds, and publishers must not wait that long for its confirmations.
      if (boot === null || !this.#deps.pairs.reaches(dirId)) this.#endStream(peer)
      else if (peer.out === null) this.#beginStream(peer)
    }
  }

  /** Handles a bus frame from another member. */
  received(dirId: DirId, boot: number, frame: BusFrame): void {
    this.open()
    const peer = this.#peerOf(dirId, boot)
    if (frame.type === 'busAck') {
      if (frame.stream === peer.out?.number) peer.out.confirmed(frame.sequence)
    } else if (peer.accepts(frame)) {
      const bytes = frame.busMessages.reduce((sum, message) => sum + busMessageBytes(message), 0)
      return this.#targets.jobs.add(this.#execute(peer, frame), bytes)
    } else if (frame.stream === peer.in.stream) peer.needsAck = true
    this.#deps.turn.at('peers', this.#flush)
  }

  *#execute(
    peer: BusPeer,
    { stream, sequence, busMessages: messages }: Extract<BusFrame, { type: 'bus' }>,
  ): InterruptibleWork {
    if (sequence === 1) {
      yield* peer.forgetTopics()
      this.enqueue(peer, { type: 'current', stream })
    }
    for (const message of messages) {
      // If the peer has restarted or left the cluster, its remaining messages are outdated.
      if (this.#peers.get(peer.dirId) !== peer) return
      if (message.type === 'message') yield* this.#targets.deliver(message.message)
      else if (message.type === 'topic') peer.updateTopic(message)
      else if (message.type === 'current') peer.syncedStream = message.stream
      else if (message.type !== 'events') this.#targets.ports.received(peer, message)
      else if (message.stamp === 0) peer.events = message.events
      // Rebroadcast a `CONFIG SET`, because its sender may not be able to reach every node.
      else if (this.#targets.setting.offer(message)) this.broadcast(message)
      yield
    }
    if (stream !== peer.in.stream) return
    peer.in.done = sequence
    peer.needsAck = true
    this.#deps.turn.at('peers', this.#flush)
  }

  #peerOf(dirId: DirId, boot: number): BusPeer {
    const known = this.#peers.get(dirId)
    if (known?.boot === boot) return known
    if (known !== undefined) this.#forget(known)
    const peer = new BusPeer(dirId, boot, this.#targets.topics)
    this.#peers.set(dirId, peer)
    return peer
  }

  #forget(peer: BusPeer): void {
    this.#endStream(peer)
    this.#targets.jobs.add(peer.forgetTopics(), 0)
    this.#peers.delete(peer.dirId)
  }

  #beginStream(peer: BusPeer): void {
    const { setting, topics } = this.#targets
    this.#lastStream += 1
    const out = new BusStream(this.#lastStream)
    peer.out = out
    for (const message of setting.initialMessages) this.enqueue(peer, message)
    for (const kind of topicKinds)
      for (const topic of topics.all(kind)) if (topic.receivers.size > 0) out.enqueue(topicMessage(topic))
    if (peer.in.stream > 0) out.enqueue({ type: 'current', stream: peer.in.stream })
  }

  /** Unconfirmed messages are dropped rather than resent on a new stream, because the peer may already have delivered them. */
  #endStream(peer: BusPeer): void {
    const { out } = peer
    peer.out = null
    this.#targets.counts.dropped += out?.end() ?? 0
  }

  readonly #flush = (): void => {
    const { pairs } = this.#deps
    for (const peer of this.peers) {
      const { dirId, boot, out, needsAck } = peer
      // Send only if the peer has not restarted, because a new process renumbers its streams.
      if (pairs.linkedBoot(dirId) !== boot) continue
      for (const frame of out?.take() ?? []) pairs.send(dirId, frame)
      // Send the acknowledgement after the messages, so that the peer has this node's topics by the time its first frame is confirmed.
      if (needsAck) pairs.send(dirId, { type: 'busAck', stream: peer.in.stream, sequence: peer.in.done })
      peer.needsAck = false
    }
  }
}
