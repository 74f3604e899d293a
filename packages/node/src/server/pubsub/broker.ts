// Pub/sub of one node: gives each message to the subscribers here, and to the peers that have subscribers (docs/internals/pubsub.md).
import {
  type ChannelMessage,
  type DirId,
  levels,
  limits,
  overloadError,
  QuorateError,
  type TopicScope,
} from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { PubSubMeasures } from '../../status.ts'
import { KeyspaceEventConfig } from './keyspace-event-config.ts'
import { type Job, PubSubJobQueue } from './jobs.ts'
import { ClusterBus, type ClusterBusDeps, type BusTargets } from './cluster-bus.ts'
import type { BusPeer } from './bus-peer.ts'
import { busMessageBytes } from './bus-stream.ts'
import { type Topic, Topics } from './topics.ts'
import type { OverloadCounts } from '../../base/overloads.ts'

/** 64 MiB of messages may wait in a node for their turn or for a peer. Beyond that, publishers are refused. */
const WAITING_BYTES_MAX = 67_108_864
/** Notifications cannot be refused, so they are dropped. They may fill half of the room, and leave the rest to publishers. */
const NOTIFICATION_BYTES_MAX = WAITING_BYTES_MAX / 2
/** In a node's first second, commands wait for its links. Clients reconnect at once after a restart, and would otherwise lose messages. */
const START_TICKS = 1_000 / limits.heartbeatMs
/** The number of subscribers that get a message between two checks of the time slice. */
const RECEIVERS_PER_STEP = 64

export interface BrokerDeps extends ClusterBusDeps, Pick<NodeContext, 'now' | 'clock'> {
  readonly pairs: ClusterBusDeps['pairs'] & { levelOf(peer: DirId): number | null }
  readonly overloads: OverloadCounts
}

/** The topics that a message has matched, and the number of its receivers on this node. */
interface Delivery {
  readonly topics: Topic[]
  readonly here: number
}

interface FanOut extends Delivery {
  /** The message went to a peer whose topics were not known. */
  readonly hasUnsyncedPeer: boolean
  readonly confirmed: Promise<BusPeer[]>
}

const bytesOf = (message: ChannelMessage): number => busMessageBytes({ type: 'message', message })
const isLarge = ({ payload }: ChannelMessage): boolean => payload.length > limits.valueBytes
const stoppingError = (): QuorateError => new QuorateError('CLOSED', 'unknown', 'the node is stopping')

export class Broker implements BusTargets {
  readonly topics: Topics = new Topics()
  readonly jobs: PubSubJobQueue
  readonly setting: KeyspaceEventConfig
  readonly bus: ClusterBus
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
  /** The work of clients that waits for the links of a node that has just started; null afterwards. */
  #startupQueue: [job: Job, bytes: number][] | null = []
  #startupBytes = 0
  #ticks = 0
  /** For each call whose job has not finished, the function that rejects the call when the node stops. */
  readonly #unfinished = new Set<(error: Error) => void>()
  #isClosed = false

  /** `events`: the keyspace events of this node's own setting. */
  constructor(deps: BrokerDeps, events: number) {
    this.#deps = deps
    this.jobs = new PubSubJobQueue(deps)
    this.setting = new KeyspaceEventConfig(events)
    this.bus = new ClusterBus(deps, this)
    if (events !== 0) this.bus.open()
  }

  /** The keyspace events that are switched on. */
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
    for (const reject of this.#unfinished) reject(stoppingError())
  }

  /** @throws QuorateError `OVERLOADED` */
  checkCapacity(message: ChannelMessage): void {
    if (this.#waitingBytes + bytesOf(message) <= WAITING_BYTES_MAX) return
    throw this.overloaded(`the node's pub/sub queue is full (limit: ${WAITING_BYTES_MAX} bytes)`)
  }

  /** Counts a refusal at a limit of pub/sub, and returns its error. */
  overloaded(cause: string): QuorateError {
    this.#deps.overloads.add('pubsub_limit')
    return overloadError('pubsub_limit', cause)
  }

  /** @throws QuorateError `MIXED_VERSIONS` */
  checkLevel(message: ChannelMessage): void {
    if (!isLarge(message) || !this.#hasPeerBelow(levels.largeMessages)) return
    const reason = `a message must not exceed ${limits.valueBytes} bytes until all nodes are upgraded`
    throw new QuorateError('MIXED_VERSIONS', 'not-done', reason)
  }

  /** Resolves with the number of receivers, when the peers with receivers have confirmed the message or are out of reach. */
  async publish(message: ChannelMessage): Promise<number> {
    this.counts.published += 1
    const {
      here: localReceivers,
      confirmed,
      ...sent
    } = await this.run(this.#fanOut(message), bytesOf(message))
    const peers = await confirmed
    // A peer that was not synchronized sends its topics before its acknowledgement, so match the message again.
    const topics = sent.hasUnsyncedPeer ? await this.run(this.topics.matching(message)) : sent.topics
    return peers.reduce((sum, peer) => sum + peer.subscribersOf(topics), localReceivers)
  }

  /** Publishes a keyspace notification. Nobody waits for it, so the shard never slows down. */
  notify(message: ChannelMessage): void {
    this.counts.notifications += 1
    if (this.#waitingBytes > NOTIFICATION_BYTES_MAX) this.counts.dropped += 1
    else this.jobs.add(this.#notify(message), bytesOf(message))
  }

  *deliver(message: ChannelMessage): Job<Delivery> {
    const topics = yield* this.topics.matching(message)
    let localReceivers = 0
    for (const { receivers, glob, name } of topics) {
      // Iterate over a copy. Otherwise a client that resubscribes between two steps would get the message twice.
      const present = [...receivers]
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

  /** Resolves when every peer within reach has executed this node's bus messages so far. */
  async settled(): Promise<void> {
    await this.run(noopJob())
    await this.bus.confirmedBy(this.bus.reachable)
  }

  /** Resolves when newly reachable peers have sent their topics and their notification setting. */
  async peersSynced(): Promise<void> {
    await this.run(noopJob())
    const peers = await this.bus.confirmedBy(this.bus.reachable.filter(({ isSynced }) => !isSynced))
    // The peers' messages arrived before their acknowledgements, but may still be in the job queue.
    if (peers.length > 0) await this.run(noopJob())
  }

  async setEvents(events: number): Promise<void> {
    const { clock } = this.#deps
    if (events !== 0 && this.#hasPeerBelow(levels.messages)) {
      const reason = 'a node runs a release that does not support keyspace notifications'
      throw new QuorateError('MIXED_VERSIONS', 'not-done', reason)
    }
    const order = this.setting.next(events, clock.wallMs())
    this.setting.offer(order)
    this.bus.broadcast(order)
    await this.settled()
  }

  /** Runs a client's job after all jobs before it. */
  run<Result>(job: Job<Result>, bytes = 0): Promise<Result> {
    if (this.#isClosed) return Promise.reject(stoppingError())
    this.bus.open()
    const unfinished = this.#unfinished
    return new Promise((resolve, reject) => {
      function* answer(): Job {
        resolve(yield* job)
        unfinished.delete(reject)
      }
      unfinished.add(reject)
      if (this.#startupQueue === null) this.jobs.add(answer(), bytes)
      else {
        this.#startupQueue.push([answer(), bytes])
        this.#startupBytes += bytes
      }
      this.#finishStartup()
    })
  }

  *#fanOut(message: ChannelMessage): Job<FanOut> {
    const { topics, here: localReceivers } = yield* this.deliver(message)
    const peers = this.#forward(message, topics)
    const hasUnsyncedPeer = peers.some(({ isSynced }) => !isSynced)
    return { topics, here: localReceivers, hasUnsyncedPeer, confirmed: this.bus.confirmedBy(peers) }
  }

  *#notify(message: ChannelMessage): Job {
    this.#forward(message, (yield* this.deliver(message)).topics)
  }

  /** Sends the message to the peers that may have subscribers, and returns these peers. */
  #forward(message: ChannelMessage, topics: readonly Topic[]): BusPeer[] {
    const wanting = this.bus.reachable.filter((peer) => !peer.isSynced || peer.subscribersOf(topics) > 0)
    // An older peer may have connected since the message was admitted. It would end the link.
    const peers = isLarge(message)
      ? wanting.filter(({ dirId, boot }) => this.#deps.pairs.linkedBoot(dirId, levels.largeMessages) === boot)
      : wanting
    for (const peer of peers) this.bus.enqueue(peer, { type: 'message', message })
    return peers
  }

  #hasPeerBelow(level: number): boolean {
    return this.bus.members.some((peer) => (this.#deps.pairs.levelOf(peer) ?? level) < level)
  }

  #finishStartup(): void {
    if (this.#startupQueue === null) return
    const { map, pairs } = this.#deps
    const isLinked = (peer: DirId): boolean => pairs.linkedBoot(peer, 0) !== null
    if (this.#ticks < START_TICKS && (map.map === null || !this.bus.members.every(isLinked))) return
    for (const [job, bytes] of this.#startupQueue) this.jobs.add(job, bytes)
    this.#startupQueue = null
    this.#startupBytes = 0
  }
}

/** A job that only waits for its turn. */
function* noopJob(): Job {
  yield
}
