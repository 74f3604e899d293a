// A node's pub/sub broker. Delivers each message to local subscribers, and forwards it to the peers that have subscribers
// (docs/internals/pubsub.md).
import type { PlanRecord } from '@quorate/cluster'
import {
  type ChannelMessage,
  type DirId,
  limits,
  overloadError,
  QuorateError,
  type TopicScope,
} from '@quorate/protocol'
import type { NodeContext } from '../base/context.ts'
import type { PubSubMeasures } from '../measures.ts'
import { KeyspaceEventConfig } from './keyspace-event-config.ts'
import { type InterruptibleWork, PubSubJobQueue } from './jobs.ts'
import { ClusterBus, type ClusterBusDeps, type BusTargets } from './cluster-bus.ts'
import type { BusPeer } from './bus-peer.ts'
import { MissedMessages } from './missed-messages.ts'
import { PortRequests } from './port-requests.ts'
import { busMessageBytes } from './bus-stream.ts'
import { type Topic, Topics } from './topics.ts'
import type { Notifications } from '../base/notifications.ts'
import type { OverloadCounts } from '../base/overloads.ts'

/** Limit on a node's messages that are waiting for delivery or for a peer (64 MiB). Beyond it, publishers are refused. */
const WAITING_BYTES_MAX = 67_108_864
/**
 * Keyspace notifications may use only half of the queue, so that the rest stays available to publishers. Notifications beyond this limit
 * are dropped, because they have no sender that could be refused.
 */
const NOTIFICATION_BYTES_MAX = WAITING_BYTES_MAX / 2
/**
 * For up to a second after startup, commands wait for the node's peer links. Clients reconnect immediately after a restart, and would
 * otherwise lose messages.
 */
const START_TICKS = 1_000 / limits.heartbeatMs
/** Number of subscribers served between two checks of the job queue's time slice. */
const RECEIVERS_PER_STEP = 64

export interface BrokerDeps extends ClusterBusDeps, Pick<NodeContext, 'now' | 'clock' | 'event'> {
  readonly overloads: OverloadCounts
  readonly plan: { readonly record: PlanRecord }
}

/** The topics that a message has matched, and the number of its receivers on this node. */
interface Delivery {
  readonly topics: Topic[]
  readonly here: number
}

interface FanOut extends Delivery {
  /** True if the message was sent to a peer whose topics were not known yet. */
  readonly hasUnsyncedPeer: boolean
  readonly confirmed: Promise<BusPeer[]>
}

const bytesOf = (message: ChannelMessage): number => busMessageBytes({ type: 'message', message })
const stoppingError = (): QuorateError => new QuorateError('CLOSED', 'unknown', 'the node is stopping')

export class Broker implements BusTargets {
  readonly topics: Topics = new Topics()
  readonly jobs: PubSubJobQueue
  readonly setting: KeyspaceEventConfig
  readonly missed: MissedMessages
  readonly bus: ClusterBus
  readonly ports: PortRequests
  readonly counts: Record<Exclude<keyof PubSubMeasures, 'subscriptions' | 'waitingBytes'>, number> = {
    published: 0,
    notifications: 0,
    delivered: 0,
    dropped: 0,
    slowSubscribers: 0,
  }
  /** The clients that have subscriptions. */
  readonly subscribers: Set<{ checkRights(): void }> = new Set()
  readonly #deps: BrokerDeps
  /** Client jobs that are waiting for the peer links during startup. Null once startup is complete. */
  #startupQueue: [job: InterruptibleWork, bytes: number][] | null = []
  #startupBytes = 0
  #ticks = 0
  /** For each call whose job has not finished, the function that rejects the call when the node stops. */
  readonly #unfinished = new Set<(error: Error) => void>()
  #isClosed = false

  /** `events` is the bitmask of keyspace events that this node's own configuration enables. */
  constructor(deps: BrokerDeps, events: number) {
    this.#deps = deps
    this.jobs = new PubSubJobQueue(deps)
    this.setting = new KeyspaceEventConfig(events)
    this.missed = new MissedMessages(deps, this.topics)
    this.bus = new ClusterBus(deps, this)
    this.ports = new PortRequests(deps, this.bus, () => this.run(noopJob()))
    if (events !== 0) this.bus.open()
  }

  /** Bitmask of the enabled keyspace events. */
  get events(): number {
    return this.setting.current(this.bus.peers)
  }

  get metrics(): PubSubMeasures {
    return { ...this.counts, subscriptions: this.topics.subscriptions, waitingBytes: this.#waitingBytes }
  }

  get #waitingBytes(): number {
    return this.#startupBytes + this.jobs.bytes + this.bus.bytes
  }

  tick(): void {
    this.#ticks += 1
    this.bus.tick()
    this.ports.tick()
    this.#finishStartup()
  }

  linksChanged(): void {
    this.bus.syncStreams()
    this.#finishStartup()
  }

  /** Called when tokens may have changed. */
  checkRights(): void {
    for (const subscriber of this.subscribers) subscriber.checkRights()
  }

  close(): void {
    this.#isClosed = true
    this.bus.close()
    this.ports.close()
    for (const reject of this.#unfinished) reject(stoppingError())
  }

  /** @throws QuorateError `OVERLOADED` */
  checkCapacity(message: ChannelMessage): void {
    if (this.#waitingBytes + bytesOf(message) <= WAITING_BYTES_MAX) return
    throw this.overloaded(`the node's pub/sub queue is full (limit: ${WAITING_BYTES_MAX} bytes)`)
  }

  /** Records that a pub/sub limit was exceeded, and returns the error to throw. */
  overloaded(cause: string): QuorateError {
    this.#deps.overloads.add('pubsub_limit')
    return overloadError('pubsub_limit', cause)
  }

  /** Resolves with the number of receivers, once every peer with receivers has confirmed the message or become unreachable. */
  async publish(message: ChannelMessage): Promise<number> {
    this.counts.published += 1
    const sent = await this.run(this.#fanOut(message), bytesOf(message))
    const peers = await sent.confirmed
    // A peer whose subscriptions were unknown reports them before it confirms the message, so match the topics again to count its
    // subscribers.
    const topics = sent.hasUnsyncedPeer ? await this.run(this.topics.matching(message)) : sent.topics
    return peers.reduce((sum, peer) => sum + peer.subscribersOf(topics), sent.here)
  }

  /** Publishes keyspace notifications without waiting for delivery, so that the shard is never slowed down. */
  notify({ messages, count, bytes }: Notifications): void {
    this.counts.notifications += count
    if (this.#waitingBytes > NOTIFICATION_BYTES_MAX) this.counts.dropped += count
    else this.jobs.add(this.#notify(messages), bytes)
  }

  *deliver(message: ChannelMessage): InterruptibleWork<Delivery> {
    const topics = yield* this.topics.matching(message)
    let localReceivers = 0
    for (const { receivers, glob, name } of topics) {
      // Iterate over a copy. Otherwise a client that resubscribes while the job is suspended could receive the message twice.
      const present = [...receivers.keys()]
      for (const receiver of present) {
        if (!receivers.has(receiver)) continue
        receiver.receive(message, glob === null ? null : name)
        localReceivers += 1
        if (localReceivers % RECEIVERS_PER_STEP === 0) yield
      }
    }
    return { topics, here: localReceivers }
  }

  subscribersOf(topics: readonly Topic[], scope: TopicScope): number {
    const localReceivers = topics.reduce((sum, { receivers }) => sum + receivers.size, 0)
    const peers = scope === 'node' ? [] : this.bus.reachable
    return peers.reduce((sum, peer) => sum + peer.subscribersOf(topics), localReceivers)
  }

  /** Resolves once every reachable peer has processed the bus messages that this node has sent so far. */
  async settled(): Promise<void> {
    await this.run(noopJob())
    await this.bus.confirmSubscriptions()
  }

  /** Resolves once newly connected peers have reported their topics and their keyspace event setting. */
  async peersSynced(): Promise<void> {
    await this.run(noopJob())
    const peers = await this.bus.confirmedBy(this.bus.reachable.filter(({ isSynced }) => !isSynced))
    // The peers' bus messages arrived before their confirmations but may still be in the job queue, so wait for those jobs.
    if (peers.length > 0) await this.run(noopJob())
  }

  async setEvents(events: number): Promise<void> {
    const { clock } = this.#deps
    const order = this.setting.next(events, clock.wallMs())
    this.setting.offer(order)
    this.bus.broadcast(order)
    await this.settled()
  }

  /** Runs a client's job after all earlier jobs. */
  run<Result>(job: InterruptibleWork<Result>, bytes = 0): Promise<Result> {
    if (this.#isClosed) return Promise.reject(stoppingError())
    this.bus.open()
    return new Promise((resolve, reject) => {
      const answering = this.#answer(job, resolve, reject)
      this.#unfinished.add(reject)
      if (this.#startupQueue === null) this.jobs.add(answering, bytes)
      else {
        this.#startupQueue.push([answering, bytes])
        this.#startupBytes += bytes
      }
      this.#finishStartup()
    })
  }

  /** This is a method, because V8 makes a new prototype and shape for each evaluation of a nested generator function. */
  *#answer<Result>(
    job: InterruptibleWork<Result>,
    resolve: (result: Result) => void,
    reject: (error: Error) => void,
  ): InterruptibleWork {
    resolve(yield* job)
    this.#unfinished.delete(reject)
  }

  *#fanOut(message: ChannelMessage): InterruptibleWork<FanOut> {
    const { topics, here: localReceivers } = yield* this.deliver(message)
    const peers = this.bus.forward(message, topics)
    const hasUnsyncedPeer = peers.some(({ isSynced }) => !isSynced)
    return { topics, here: localReceivers, hasUnsyncedPeer, confirmed: this.bus.confirmedBy(peers) }
  }

  *#notify(messages: Iterable<ChannelMessage>): InterruptibleWork {
    for (const message of messages) {
      this.bus.forward(message, (yield* this.deliver(message)).topics)
      yield
    }
  }

  #finishStartup(): void {
    if (this.#startupQueue === null) return
    const { map, pairs } = this.#deps
    const isLinked = (peer: DirId): boolean => pairs.linkedBoot(peer) !== null
    if (this.#ticks < START_TICKS && (map.map === null || !this.bus.members.every(isLinked))) return
    for (const [job, bytes] of this.#startupQueue) this.jobs.add(job, bytes)
    this.#startupQueue = null
    this.#startupBytes = 0
  }
}

/** An empty job, used to wait until all earlier jobs have finished. */
function* noopJob(): InterruptibleWork {
  yield
}
