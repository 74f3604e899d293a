// Maintains a stream of bus messages to and from each peer (docs/internals/pubsub.md). The bus is inactive until pub/sub is first used.
//
// A stream is suspended while a link is down or the peer is silent. `SUBSCRIBE` is answered when every stream has confirmed the new count
// or is suspended. `PUBLISH` goes to the peers with a matching topic, and is answered in the same way. When a peer sees a stream begin, it
// sends `current` after its own topics. Until `current` arrives, the node sends the peer every message, because it may not know all of the
// peer's topics.
import {
  BUS_LOSS_LEVEL,
  type ChannelMessage,
  type DirId,
  type PeerFrame,
  type PortMessage,
  type BusMessage,
  type BusFrame,
  type ShardMap,
  topicKinds,
} from '@quorate/protocol'
import { keyName } from '@quorate/state-machine'
import type { NodeContext } from '../base/context.ts'
import type { HeartbeatReceiver } from '../replication/heartbeat/heartbeat-receiver.ts'
import type { HeartbeatSender } from '../replication/heartbeat/heartbeat-sender.ts'
import type { KeyspaceEventConfig } from './keyspace-event-config.ts'
import type { InterruptibleWork, PubSubJobQueue } from './jobs.ts'
import { BusPeer } from './bus-peer.ts'
import { busMessageBytes, BusStream } from './bus-stream.ts'
import type { MissedMessages } from './missed-messages.ts'
import { SkippedChannels } from './skipped-channels.ts'
import type { Topic, Topics } from './topics.ts'

/** A suspended stream holds up to 16 MiB, which a subscriber can take at once without counting as slow. Then the stream ends. */
const SUSPENDED_BYTES_MAX = 16_777_216

export interface ClusterBusDeps extends Pick<NodeContext, 'self' | 'turn'> {
  readonly map: { readonly map: ShardMap | null }
  readonly pairs: {
    send(peer: DirId, frame: PeerFrame): void
    /** Returns the peer's boot number if the links in both directions are up, otherwise null. */
    linkedBoot(peer: DirId): number | null
    /** Returns false while this node's link to the peer is down or silent. */
    reaches(peer: DirId): boolean
    readonly acceptor: { levelOf(peer: DirId): number | null }
  }
  readonly quiet: {
    readonly heartbeats: Pick<HeartbeatSender, 'lastSequence' | 'answeredSequence'>
    readonly receiver: Pick<HeartbeatReceiver, 'newest'>
  }
}

/** The pub/sub components that handle incoming bus messages. */
export interface BusTargets {
  readonly topics: Topics
  readonly jobs: PubSubJobQueue
  readonly setting: KeyspaceEventConfig
  readonly counts: { dropped: number }
  readonly ports: { received(peer: BusPeer, message: PortMessage): void }
  readonly missed: MissedMessages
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
  #hasPublished = false
  /** The number of the newest subscription whose `SUBSCRIBE` was answered. */
  #answered = 0
  #phase: 'unused' | 'open' | 'closed' = 'unused'

  constructor(deps: ClusterBusDeps, targets: BusTargets) {
    this.#deps = deps
    this.#targets = targets
  }

  /** All other members once the bus is active, including unreachable ones. */
  get peers(): Iterable<BusPeer> {
    return this.#peers.values()
  }

  get reachable(): BusPeer[] {
    return [...this.peers].filter(({ isReachable }) => isReachable)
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

  /** Queues the message for the peers that may have subscribers, and returns those that are reachable. */
  forward(message: ChannelMessage, topics: readonly Topic[]): BusPeer[] {
    const isPromised = message.key === null
    const reachable: BusPeer[] = []
    let name: string | undefined
    this.#hasPublished ||= isPromised
    for (const peer of this.peers) {
      if (!peer.mayHaveSubscribers(topics)) {
        if (isPromised) this.#skip(peer, message, (name ??= keyName(message.channel)))
      } else if (peer.isReachable || (isPromised && peer.out !== null)) {
        this.enqueue(peer, { type: 'message', message })
        if (peer.isReachable) reachable.push(peer)
      } else this.#drop(peer, [{ type: 'message', message }])
    }
    return reachable
  }

  /** Waits until each peer knows the subscriptions so far or has become unreachable, and notes which is the case. */
  async confirmSubscriptions(): Promise<void> {
    const { joined } = this.#targets.topics
    const confirmed = await this.confirmedBy(this.reachable)
    this.#answered = Math.max(this.#answered, joined)
    for (const peer of this.peers)
      if (confirmed.includes(peer)) peer.unconfirmed.confirm(joined)
      else peer.unconfirmed.add(joined, peer.heartbeat)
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
    for (const { out } of this.peers) if (out?.tick() === true) this.#deps.turn.at('peers', this.#flush)
    this.syncStreams()
  }

  /** Opens a stream to each newly reachable peer, and suspends the streams to unreachable peers. */
  syncStreams(): void {
    if (this.#phase !== 'open') return
    const members = new Set(this.members)
    for (const peer of this.peers) if (!members.has(peer.dirId)) this.#forget(peer)
    for (const dirId of members) {
      const boot = this.#deps.pairs.linkedBoot(dirId)
      const peer = this.#peerOf(dirId, boot ?? this.#peers.get(dirId)?.boot ?? 0)
      const { answers, answersBoot } = this.#deps.quiet.receiver.newest(dirId)
      if (answersBoot === peer.boot) peer.heartbeat = answers
      if (boot !== null) peer.answeredHeartbeat = this.#deps.quiet.heartbeats.answeredSequence(dirId)
      // A silent link stays open for seconds, and publishers must not wait that long for its confirmations.
      const isLinked = boot !== null && this.#deps.pairs.reaches(dirId)
      if (peer.out?.setLinked(isLinked) === true) this.#deps.turn.at('peers', this.#flush)
      if (peer.out?.isSuspended === true && peer.out.bytes > SUSPENDED_BYTES_MAX) this.#endStream(peer)
      if (peer.out === null && isLinked) this.#beginStream(peer)
      const inquiry = peer.isReachable ? peer.unconfirmed.inquire(this.#targets.topics.joined) : null
      if (inquiry !== null && this.#reportsLoss(peer)) this.enqueue(peer, inquiry)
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
      peer.unconfirmed.inquireAgain()
      this.enqueue(peer, { type: 'current', stream })
    }
    for (const message of messages) {
      // If the peer has restarted or left the cluster, its remaining messages are outdated.
      if (this.#peers.get(peer.dirId) !== peer) return
      yield* this.#handle(peer, message)
      yield
    }
    if (stream !== peer.in.stream) return
    peer.in.done = sequence
    peer.needsAck = true
    this.#deps.turn.at('peers', this.#flush)
  }

  *#handle(peer: BusPeer, message: BusMessage): InterruptibleWork<unknown> {
    const { missed, ports, setting } = this.#targets
    switch (message.type) {
      case 'message':
      case 'late':
        if (message.type === 'late') yield* missed.disconnectUnconfirmed(peer, [message.message])
        return yield* this.#targets.deliver(message.message)
      case 'topic':
        return peer.updateTopic(message)
      case 'current':
        return peer.synced(message.stream)
      case 'lost':
        return yield* missed.disconnectAll(peer)
      case 'inquiry': {
        const { subscriptions, heartbeat } = message
        return this.enqueue(peer, { type: 'skipped', subscriptions, channels: peer.skipped.since(heartbeat) })
      }
      case 'skipped':
        yield* missed.disconnectUnconfirmed(peer, message.channels)
        return peer.unconfirmed.checked(message.subscriptions)
      case 'events':
        if (message.stamp === 0) peer.events = message.events
        // Rebroadcast a `CONFIG SET`, because its sender may not be able to reach every node.
        else if (setting.offer(message)) this.broadcast(message)
        return undefined
      case 'request':
      case 'response':
        return ports.received(peer, message)
    }
  }

  #reportsLoss({ dirId }: BusPeer): boolean {
    return (this.#deps.pairs.acceptor.levelOf(dirId) ?? 0) >= BUS_LOSS_LEVEL
  }

  #peerOf(dirId: DirId, boot: number): BusPeer {
    const known = this.#peers.get(dirId)
    if (known?.boot === boot) return known
    if (known !== undefined) this.#forget(known)
    // Nothing says which messages a new member has missed so far. Like a new process, it knows none of this node's subscriptions.
    const forgotten = this.#hasPublished ? this.#deps.quiet.heartbeats.lastSequence(dirId) : -1
    const skipped = known?.skipped ?? new SkippedChannels(forgotten)
    skipped.discardBefore(known?.answeredHeartbeat ?? 0)
    const peer = new BusPeer(dirId, boot, this.#targets.topics, skipped)
    peer.unconfirmed.add(this.#answered, 0)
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
    const out = new BusStream(this.#lastStream, this.#reportsLoss(peer))
    peer.out = out
    if (peer.hasLostMessages && this.#reportsLoss(peer)) out.enqueue({ type: 'lost' })
    peer.hasLostMessages = false
    peer.unconfirmed.inquireAgain()
    for (const message of setting.initialMessages) this.enqueue(peer, message)
    for (const kind of topicKinds)
      for (const topic of topics.all(kind)) if (topic.receivers.size > 0) out.enqueue(topicMessage(topic))
    if (peer.in.stream > 0) out.enqueue({ type: 'current', stream: peer.in.stream })
  }

  /** Unconfirmed messages are dropped rather than resent on a new stream, because the peer may already have delivered them. */
  #endStream(peer: BusPeer): void {
    const { out } = peer
    peer.out = null
    this.#drop(peer, out?.end() ?? [])
  }

  /** A dropped message also counts as skipped, because the peer's next process gets no `lost`. */
  #drop(peer: BusPeer, dropped: readonly BusMessage[]): void {
    for (const one of dropped) {
      peer.hasLostMessages ||= 'message' in one ? one.message.key === null : one.type === 'lost'
      if (!('message' in one)) continue
      this.#targets.counts.dropped += 1
      if (one.message.key === null) this.#skip(peer, one.message, keyName(one.message.channel))
    }
  }

  #skip({ skipped, dirId }: BusPeer, { kind }: ChannelMessage, name: string): void {
    skipped.add(kind, name, this.#deps.quiet.heartbeats.lastSequence(dirId))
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
