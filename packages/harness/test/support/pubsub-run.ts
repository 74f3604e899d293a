// Runs random publishers and subscribers on three real nodes in virtual time, under pauses, partitions and kills, and records what they see.
import type { PubSubClient } from '@quorate/protocol'
import { expect } from 'vitest'
import { SeededRandom } from '../../src/shared/seeded-random.ts'
import type { SimulatedProcess } from '../../src/simulator/cluster/simulated-process.ts'
import { NearWorld } from './near-world.ts'

export interface Publication {
  /** The position in `publications`. */
  readonly id: number
  readonly node: string
  readonly process: SimulatedProcess
  readonly channel: string
  readonly at: number
  /** Null until the node has confirmed the message. */
  answeredAt: number | null
  /** True if the node was paused before it answered. */
  wasPaused: boolean
}

export interface Subscription {
  /** A channel, or a pattern that ends with a star. */
  readonly name: string
  readonly received: number[]
  answeredAt: number
  /** If the subscription began during faults or the recovery from them, when the first of them began. Otherwise Infinity. */
  faultsSince: number
  hasEnded: boolean
}

export interface Connection {
  readonly node: string
  readonly process: SimulatedProcess
  readonly client: PubSubClient
  readonly subscriptions: Subscription[]
  isClosed: boolean
}

const NODES = ['n1', 'n2', 'n3']
/** Many channels have no subscriber at some node, so that publishers leave that node out. */
const CHANNELS = ['a1', 'a2', 'a3', 'b1', 'b2', 'b3', 'c1', 'c2', 'c3', 'd1', 'd2', 'd3']
const PATTERNS = ['a*', 'b*']
const FAULT_MS = [200, 900, 1_300, 3_000, 7_000]
/** Nodes have found each other again this long after a fault. */
const RECOVERY_MS = 3_000
const ROUNDS = 4

export class PubSubRun {
  readonly publications: Publication[] = []
  readonly connections: Connection[] = []
  readonly faults: string[] = []
  /** True if more was published during a fault than a node queues for a peer. */
  hasFlooded = false
  readonly #near: NearWorld
  readonly #random: SeededRandom
  #faultsSince = Infinity
  #healthyFrom = 0

  private constructor(near: NearWorld, seed: number) {
    this.#near = near
    this.#random = new SeededRandom(seed, 'pubsub')
  }

  static async play(seed: number): Promise<PubSubRun> {
    const near = await NearWorld.start({ seed })
    const run = new PubSubRun(near, seed)
    await run.#load(1_000)
    for (let round = 0; round < ROUNDS; round += 1) await run.#round(seed % 4 === 0)
    await near.pass(2 * RECOVERY_MS)
    expect(near.world.violations).toEqual([])
    return run
  }

  get #now(): number {
    return this.#near.world.time.nowMs
  }

  /** Runs one or two overlapping faults. The next round may begin before the nodes have recovered. */
  async #round(mayFlood: boolean): Promise<void> {
    const random = this.#random
    if (this.#now >= this.#healthyFrom) this.#faultsSince = this.#now
    this.#healthyFrom = Infinity
    const heals = [this.#fault()]
    await this.#load(random.pick(FAULT_MS))
    if (mayFlood && random.chance(0.5)) await this.#flood()
    if (random.chance(0.3)) {
      heals.push(this.#fault())
      await this.#load(random.pick(FAULT_MS))
    }
    for (const heal of heals) heal()
    this.faults.push(`${this.#now}: healed`)
    this.#healthyFrom = this.#now + RECOVERY_MS
    await this.#load(random.pick([100, 1_000, RECOVERY_MS + 1_000]))
  }

  /** Begins a fault, and returns the function that ends it. */
  #fault(): () => void {
    const { cluster, world } = this.#near
    const [node = '', other = ''] = this.#random.shuffle(NODES)
    const { process } = cluster.machine(node)
    const kind = this.#random.pick(['pause', 'pause', 'isolate', 'cut', 'cut one way', 'kill'] as const)
    this.faults.push(`${this.#now}: ${kind} ${node} (${other})`)
    for (const one of this.connections.flatMap(({ subscriptions }) => subscriptions))
      if (one.answeredAt === Infinity) one.faultsSince = this.#faultsSince
    if (!process.alive) return () => {}
    if (kind === 'pause') {
      process.pause()
      for (const one of this.publications) one.wasPaused ||= one.node === node && one.answeredAt === null
      return () => process.resume(this.#random)
    }
    if (kind === 'kill') {
      cluster.crashNode(node, { powerLoss: false })
      return () => cluster.startNode(node)
    }
    world.hub.partition((from, to) => {
      if (kind === 'isolate') return (from === node) !== (to === node)
      return (from === node && to === other) || (kind === 'cut' && from === other && to === node)
    })
    return () => world.hub.partition(null)
  }

  async #load(ms: number): Promise<void> {
    const random = this.#random
    for (const end = this.#now + ms; this.#now < end; await this.#near.pass(random.pick([1, 10, 60]))) {
      const node = random.pick(NODES)
      if (random.chance(0.85)) this.#at(node, () => this.#publish(node, random.pick(CHANNELS), 0))
      else this.#at(node, () => this.#changeSubscription(node))
    }
  }

  async #flood(): Promise<void> {
    const [node, channel] = [this.#random.pick(NODES), this.#random.pick(CHANNELS)]
    this.hasFlooded = true
    this.faults.push(`${this.#now}: flood of ${channel} from ${node}`)
    for (let count = 0; count < 9; count += 1) this.#at(node, () => this.#publish(node, channel, 2 ** 21))
    await this.#load(500)
  }

  /** A paused node runs the command when it resumes, before or after the frames of its peers. */
  #at(node: string, command: () => void): void {
    const machine = this.#near.cluster.machine(node)
    machine.process.receive('command', 0, () => machine.responsiveNode !== null && command(), this)
  }

  #publish(node: string, channel: string, padding: number): void {
    const machine = this.#near.cluster.machine(node)
    const client = machine.openMessages({ deliver: () => false, expelled: () => expect.unreachable() })
    const [id, at, { process }] = [this.publications.length, this.#now, machine]
    const publication: Publication = { id, node, process, channel, at, answeredAt: null, wasPaused: false }
    const payload = Buffer.alloc(4 + padding)
    payload.writeUInt32BE(id)
    this.publications.push(publication)
    void client
      ?.publish({ kind: 'channel', channel: Buffer.from(channel), payload, key: null })
      .then(() => (publication.answeredAt = this.#now))
  }

  #changeSubscription(node: string): void {
    const random = this.#random
    const open = this.connections.filter((one) => one.node === node && one.process.alive && !one.isClosed)
    const connection = open.length < 3 ? this.#connect(node) : random.pick(open)
    const { client, subscriptions } = connection
    const held = subscriptions.filter(({ hasEnded }) => !hasEnded)
    const name = held.length >= 2 ? random.pick(held).name : random.pick([...CHANNELS, ...PATTERNS])
    const [kind, names] = [name.endsWith('*') ? 'pattern' : 'channel', [Buffer.from(name)]] as const
    const old = held.find((one) => one.name === name)
    if (old !== undefined) {
      // Most subscriptions last, because only those at the end are owed every message.
      old.hasEnded = random.chance(0.3)
      if (old.hasEnded) client.unsubscribe(kind, names)
      return
    }
    const faultsSince = this.#now < this.#healthyFrom ? this.#faultsSince : Infinity
    const subscription = { name, received: [], answeredAt: Infinity, faultsSince, hasEnded: false }
    subscriptions.push(subscription)
    client.subscribe(kind, names)
    void client.settled().then(() => (subscription.answeredAt = this.#now))
  }

  #connect(node: string): Connection {
    const machine = this.#near.cluster.machine(node)
    const subscriptions: Subscription[] = []
    const client = machine.openMessages({
      deliver: ({ channel, payload }, pattern) => {
        const name = String(Buffer.from(pattern ?? channel))
        subscriptions.findLast((one) => one.name === name)?.received.push(Buffer.from(payload).readUInt32BE())
        return true
      },
      expelled: () => (connection.isClosed = true),
    })
    if (client === null) throw new Error(`${node} does not run`)
    const connection = { node, process: machine.process, client, subscriptions, isClosed: false }
    this.connections.push(connection)
    return connection
  }
}
