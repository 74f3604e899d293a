// Keeps a stream of bus messages to and from each peer within reach (docs/internals/pubsub.md). It does nothing until somebody uses
// pub/sub.
import {
  type ChannelMessage,
  type DirId,
  levels,
  type PeerFrame,
  type BusMessage,
  type BusFrame,
  type ShardMap,
  topicKinds,
} from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { KeyspaceEventConfig } from './keyspace-event-config.ts'
import type { Job, PubSubJobQueue } from './jobs.ts'
import { BusPeer } from './bus-peer.ts'
import { busMessageBytes, BusStream } from './bus-stream.ts'
import type { Topic, Topics } from './topics.ts'

export interface ClusterBusDeps extends Pick<NodeContext, 'self' | 'turn'> {
  readonly map: { readonly map: ShardMap | null }
  readonly pairs: {
    send(peer: DirId, frame: PeerFrame): void
    /** Returns the peer's boot if the links in both directions are up, and the peer knows this level; null otherwise. */
    linkedBoot(peer: DirId, level: number): number | null
  }
}

/** The pub/sub components that receive incoming bus messages. */
export interface BusTargets {
  readonly topics: Topics
  readonly jobs: PubSubJobQueue
  readonly setting: KeyspaceEventConfig
  readonly counts: { dropped: number }
  /** Gives a message to the subscribers on this node. */
  deliver(message: ChannelMessage): Job<unknown>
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

  /** All peers that have used pub/sub with this node, also those that are out of reach now. */
  get peers(): Iterable<BusPeer> {
    return this.#peers.values()
  }

  get reachable(): BusPeer[] {
    return [...this.peers].filter(({ out }) => out !== null)
  }

  /** Bytes that wait for the slowest peer. The streams share their messages. */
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

  /** Opens the streams to the peers on first use. */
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

  /** Waits until each peer has confirmed all bus messages so far or is out of reach. Resolves with the peers that have confirmed. */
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

  /** Begins a stream to each peer that has come within reach, and ends the streams to the others. */
  syncStreams(): void {
    if (this.#phase !== 'open') return
    const members = new Set(this.members)
    for (const peer of this.peers) if (!members.has(peer.dirId)) this.#forget(peer)
    for (const dirId of members) {
      const boot = this.#deps.pairs.linkedBoot(dirId, levels.messages)
      const peer = boot === null ? this.#peers.get(dirId) : this.#peerOf(dirId, boot)
      if (peer === undefined) continue
      if (boot === null) this.#endStream(peer)
      else if (peer.out === null) this.#beginStream(peer)
    }
  }

  /** Handles a frame of a member. */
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
  ): Job {
    if (sequence === 1) {
      yield* peer.forgetTopics()
      this.enqueue(peer, { type: 'current', stream })
    }
    for (const message of messages) {
      // The peer has restarted or left. Its remaining bus messages are outdated.
      if (this.#peers.get(peer.dirId) !== peer) return
      if (message.type === 'message') yield* this.#targets.deliver(message.message)
      else if (message.type === 'topic') peer.updateTopic(message)
      else if (message.type === 'current') peer.syncedStream = message.stream
      else if (message.stamp === 0) peer.events = message.events
      // A `CONFIG SET` is passed on, because its sender may not reach every node.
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

  /** Messages that the peer may have got are never sent in another stream: it would deliver them twice. */
  #endStream(peer: BusPeer): void {
    const { out } = peer
    peer.out = null
    this.#targets.counts.dropped += out?.end() ?? 0
  }

  readonly #flush = (): void => {
    const { pairs } = this.#deps
    for (const peer of this.peers) {
      const { dirId, boot, out, needsAck } = peer
      // The frames are only for this process of the peer: a new process numbers its streams anew, and an older release would end the link.
      if (pairs.linkedBoot(dirId, levels.messages) !== boot) continue
      for (const frame of out?.take() ?? []) pairs.send(dirId, frame)
      // The confirmation follows the bus messages, so that the peer has this node's topics when its first frame is confirmed.
      if (needsAck) pairs.send(dirId, { type: 'busAck', stream: peer.in.stream, sequence: peer.in.done })
      peer.needsAck = false
    }
  }
}
