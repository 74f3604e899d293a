// The two halves of a link over a network in memory: one host dials, the other accepts, both under virtual time.
import {
  type Channel,
  decodePeerFrame,
  type DirId,
  encodePeerFrame,
  type GroupMessage,
  limits,
  type PeerFrame,
  type PeerHello,
  PROTOCOL_VERSION,
} from '@quorate/protocol'
import { type Connection, createSeededRandom, type NetworkListener, VirtualTime } from '@quorate/runtime'
import { createMemoryNetwork, type MemoryHub } from '@quorate/transport'
import {
  type InboundPeer,
  type AcceptorDeps,
  PeerAcceptor,
} from '../../src/replication/links/peer-acceptor.ts'
import { PeerLink } from '../../src/replication/links/peer-link.ts'
import { Turn } from '../../src/base/turn.ts'
import { VirtualProcess } from './virtual-process.ts'
import { plainBeat } from './plain-beat.ts'

export const A: DirId = 'a'.repeat(32)
export const B: DirId = 'b'.repeat(32)
const ADDRESS = 'b:1'

export const helloOf = (dirId: DirId, link: number, change: Partial<PeerHello> = {}): PeerHello => ({
  type: 'hello',
  protocolMin: PROTOCOL_VERSION,
  protocolMax: PROTOCOL_VERSION,
  features: 0,
  clusterId: null,
  dirId,
  boot: 1,
  name: 'n',
  peerAddress: 'a:1',
  clientAddress: 'a:2',
  to: null,
  mapEpoch: 0,
  runId: 1,
  earlierRuns: Array.from({ length: (change.boot ?? 1) - 1 }, (_, at) => [at + 1, 1, 0] as const),
  recoveredLog: 0,
  channel: 'control',
  link,
  ...change,
})

/** Makes one append with one entry of this many bytes. */
export const append = (group: number, bytes: number, index = 1): GroupMessage => ({
  group,
  from: 1,
  to: 2,
  message: {
    type: 'appendRequest',
    term: 1,
    previousIndex: index - 1,
    previousTerm: 1,
    commitIndex: 0,
    entries: [{ index, term: 1, bytes }],
  },
  payloads: [{ type: 'commands', stamp: 0, payload: new Uint8Array(bytes) }],
})

export const vote = (group: number): GroupMessage => ({
  group,
  from: 1,
  to: 2,
  message: { type: 'voteReply', term: 1, preVote: false, granted: true },
  payloads: [],
})

export const heartbeat = (sequence: number): PeerFrame => ({
  type: 'heartbeat',
  ...plainBeat,
  setNumber: 0,
  sequence,
  ledSet: null,
  commits: [],
})

export class LinkWorld {
  readonly time = new VirtualTime()
  readonly hub: MemoryHub
  readonly near: VirtualProcess
  readonly far: VirtualProcess
  acceptor: PeerAcceptor
  listener: NetworkListener | null = null
  readonly level = { needed: 0, known: 0 }
  readonly members = new Set<DirId>()
  readonly removed = new Set<DirId>()
  readonly received: PeerFrame[] = []
  readonly arrived: InboundPeer[] = []
  readonly left: InboundPeer[] = []
  readonly welcomed: number[] = []
  readonly lost: { readonly atMs: number; readonly reason: string }[] = []
  readonly refused: string[] = []
  interruptions = 0
  readonly events: { readonly code: string; readonly [fact: string]: unknown }[] = []
  /** What the accepting node's directory remembers of the nodes that it met. */
  met: Uint8Array | null = null
  /** While this is false, the accepting node's log syncs nothing. */
  syncs = true
  /** Returns the address of a link's next dial. */
  address: () => string = () => ADDRESS
  /** Why the dialling side rejects the certificate of new connections, or null if it accepts it. */
  mismatch: string | null = null
  #waiting: (() => void)[] = []
  #links = 0

  constructor(latencyMs = 1) {
    const world = new VirtualProcess(this.time)
    this.near = new VirtualProcess(this.time)
    this.far = new VirtualProcess(this.time)
    this.hub = createMemoryNetwork({ timers: world.timers, random: createSeededRandom(1), latencyMs })
    this.acceptor = this.#accept()
  }

  /** Restarts the accepting process with what its directory has. */
  async restart(): Promise<void> {
    this.acceptor.close()
    this.hub.disconnect('b')
    this.acceptor = this.#accept()
    await this.listen()
  }

  #accept(): PeerAcceptor {
    const deps: AcceptorDeps = {
      timers: this.far.timers,
      now: () => this.far.clock.monotonicMs(),
      identity: () => ({ dirId: B, boot: 1, clusterId: null, mapEpoch: 0 }),
      map: {
        node: (dirId) =>
          this.members.has(dirId) ? { dirId, name: 'n', peerAddress: '', clientAddress: '' } : null,
        isRemoved: (dirId) => this.removed.has(dirId),
      },
      level: this.level,
      storage: {
        recoveredPosition: 0,
        readFile: () => this.met,
        writeFile: async (_name, bytes) => {
          this.met = bytes
        },
      },
      journal: {
        whenSynced: () =>
          this.syncs ? Promise.resolve() : new Promise((resolve) => void this.#waiting.push(resolve)),
      },
      event: (event) => this.events.push(event),
      halt: (error) => {
        throw error
      },
    }
    return new PeerAcceptor(deps, {
      received: (_caller, frame) => this.received.push(frame),
      confirms: () => false,
      arrived: (caller) => this.arrived.push(caller),
      left: (caller) => this.left.push(caller),
    })
  }

  async listen(): Promise<void> {
    this.listener = await this.hub.networkFor('b').listen(ADDRESS, (connection) => {
      const handlers = this.acceptor.accept(connection)
      return {
        frame: (bytes) => {
          const copy = bytes.slice()
          this.far.timers.endOfTurn(() => handlers.frame(copy))
        },
        closed: (reason) => this.far.timers.endOfTurn(() => handlers.closed(reason)),
      }
    })
  }

  /** Syncs everything that waited for the accepting node's log. */
  sync(): void {
    this.syncs = true
    for (const resolve of this.#waiting.splice(0)) resolve()
  }

  link(fragmentBytes?: number): PeerLink {
    const network = this.hub.networkFor('a')
    const { timers } = this.near
    const link = new PeerLink({
      ...(fragmentBytes === undefined ? {} : { fragmentBytes }),
      address: () => this.address(),
      network: {
        listen: (address, accept) => network.listen(address, accept),
        dial: (address, handlers) =>
          network.dial(address, {
            opened: () => timers.endOfTurn(() => handlers.opened?.()),
            frame: (bytes) => {
              const copy = bytes.slice()
              timers.endOfTurn(() => handlers.frame(copy))
            },
            closed: (reason) => timers.endOfTurn(() => handlers.closed(reason)),
          }),
      },
      timers,
      random: createSeededRandom(2),
      turn: new Turn(timers, (error) => {
        throw error
      }),
      hello: () => helloOf(A, (this.#links += 1)),
      verifyPeer: () => this.mismatch,
      welcomed: () => this.welcomed.push(this.#links),
      recovered: () => (this.interruptions += 1),
      refused: (code) => this.refused.push(code),
      lost: (reason) => this.lost.push({ atMs: this.time.nowMs, reason }),
    })
    const tick = (): void => {
      link.tick(this.near.clock.monotonicMs())
      timers.after(limits.heartbeatMs, tick)
    }
    timers.after(limits.heartbeatMs, tick)
    return link
  }

  async ready(link: PeerLink): Promise<void> {
    if (!(await this.time.run(5_000, () => link.ready))) throw new Error('not ready')
  }

  /** Swallows one direction, or both, of one connection of the link with this number, or of every link. */
  blackHole(channel: Channel, direction: 'there' | 'back' | 'both', number: number | null): void {
    this.hub.blackHole(({ opening }, from) => {
      const hello = opening === null ? null : decodePeerFrame(opening)
      if (hello?.type !== 'hello' || hello.channel !== channel) return false
      if (number !== null && hello.link !== number) return false
      return direction === 'both' || (direction === 'there') === (from === 'a')
    })
  }

  /** Calls `seen` with every frame as it is sent. */
  tap(seen: (frame: PeerFrame, bytes: Uint8Array, from: string) => void, latencyMs = 1): void {
    this.hub.setFault((from, _to, bytes) => {
      seen(decodePeerFrame(bytes), bytes, from)
      return [latencyMs]
    })
  }
}

/** A connection that sends what the test tells it to. */
export class RawPeer {
  readonly heard: PeerFrame[] = []
  closed = false
  readonly #connection: Connection

  constructor(hub: MemoryHub, host = 'raw') {
    this.#connection = hub.networkFor(host).dial(ADDRESS, {
      frame: (bytes) => this.heard.push(decodePeerFrame(bytes)),
      closed: () => {
        this.closed = true
      },
    })
  }

  send(...frames: readonly PeerFrame[]): this {
    for (const frame of frames) this.#connection.send(encodePeerFrame(frame))
    return this
  }

  bytes(bytes: Uint8Array): this {
    this.#connection.send(bytes)
    return this
  }

  get refusal(): string | null {
    for (const frame of this.heard) if (frame.type === 'unwelcome') return frame.code
    return null
  }
}
