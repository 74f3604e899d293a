// What the two nodes of a pair say to each other, tick by tick.
import {
  decodePeerFrame,
  type DirId,
  LEVEL,
  LEVEL_MIN,
  limits,
  type MapNode,
  type LeaderEligibility,
  peerFeatures,
  type PeerFrame,
  peerFrameTypes,
} from '@quorate/protocol'
import { createSeededRandom, VirtualTime } from '@quorate/runtime'
import { createMemoryNetwork } from '@quorate/transport'
import { describe, expect, it } from 'vitest'
import { PeerHealth } from '../../../src/replication/heartbeat/peer-health.ts'
import { HeartbeatReceiver } from '../../../src/replication/heartbeat/heartbeat-receiver.ts'
import { HeartbeatSender } from '../../../src/replication/heartbeat/heartbeat-sender.ts'
import { PeerTransport, type PeerTransportDeps } from '../../../src/replication/links/peer-transport.ts'
import { ReadRounds } from '../../../src/replication/heartbeat/read-rounds.ts'
import { defaultSettings } from '../../../src/base/settings.ts'
import { Turn } from '../../../src/base/turn.ts'
import { VirtualProcess } from '../../support/virtual-process.ts'
import { A, B, helloOf } from '../../support/link-world.ts'

/** One node's side of the pair: no groups, only heartbeats. */
class Side {
  rests = true
  readonly join: string[] = []
  readonly level = { needed: LEVEL_MIN, known: LEVEL_MIN }
  readonly disk = { reported: 'fit' as LeaderEligibility, hasExpiredCertificate: false }
  readonly process: VirtualProcess
  readonly heartbeats: HeartbeatSender
  readonly pairs: PeerTransport
  readonly heard: PeerHealth
  readonly rounds: ReadRounds
  #links = 0

  constructor(world: PairWorld, dirId: DirId, level: number) {
    this.process = new VirtualProcess(world.time)
    const { timers } = this.process
    const now = (): number => this.process.clock.monotonicMs()
    const nothing = (): void => {}
    // The idle time stands still, as on a busy thread, so no round overlaps another.
    this.rounds = new ReadRounds({ timers, now, idleMs: () => 0 }, () =>
      timers.endOfTurn(this.pairs.beginReadRoundIfDue),
    )
    this.heartbeats = new HeartbeatSender({ now, catchUp: nothing, startTicking: nothing })
    const receiver = new HeartbeatReceiver({
      replicaOf: () => undefined,
      now,
      sentAt: (peer, _boot, sequence) => this.heartbeats.sentAt(peer, sequence),
      hosts: () => true,
      startTicking: nothing,
    })
    this.heard = new PeerHealth(dirId, this.process.clock)
    this.pairs = new PeerTransport({
      self: dirId,
      boot: 1,
      settings: defaultSettings,
      peerNetwork: world.hub.networkFor(dirId),
      clock: this.process.clock,
      now: () => this.process.clock.monotonicMs(),
      timers,
      random: createSeededRandom(1),
      turn: new Turn(timers, (error) => {
        throw error
      }),
      level: this.level,
      starvation: { graceMs: 0 },
      rounds: this.rounds,
      quiet: this.#quiet(receiver),
      peerHealth: this.heard,
      identity: () => ({ dirId, boot: 1, clusterId: null, mapEpoch: 0 }),
      map: { node: nodeOf, isRemoved: () => false },
      options: { bootstrap: [], join: this.join },
      addresses: { peers: { listens: nodeOf(dirId).peerAddress } },
      ownNode: () => nodeOf(dirId),
      storage: { recoveredPosition: 0, readFile: () => null, writeFile: () => Promise.resolve() },
      handshake: { hello: (to) => helloOf(dirId, (this.#links += 1), { features: peerFeatures(level), to }) },
      journal: { whenSynced: () => Promise.resolve(), syncedPosition: 0 },
      eligibility: this.disk,
      listener: { arrived: nothing, received: nothing, linked: nothing, refused: nothing },
      event: nothing,
      halt: nothing,
    })
  }

  #quiet(receiver: HeartbeatReceiver): PeerTransportDeps['quiet'] {
    const isIdle = (): boolean => this.rests
    return {
      receiver,
      heartbeats: this.heartbeats,
      prepareHeartbeat: () => ({ confirmedAge: 0, isIdle: isIdle() }),
      confirmed: () => {},
      readRoundAnswered: () => false,
      needsHeartbeats: true,
      voterConfigs: [],
      get isIdle() {
        return isIdle()
      },
    }
  }

  /** Returns the age in ms of the newest heartbeat that `peer` has answered. */
  confirmedAge(peer: DirId): number {
    return this.process.clock.monotonicMs() - this.heartbeats.answeredSentAt(peer)
  }
}

const nodeOf = (dirId: DirId): MapNode => ({
  dirId,
  name: dirId,
  peerAddress: `${dirId}:1`,
  clientAddress: `${dirId}:2`,
})

const nobody = { voters: [], outgoing: [], learners: [], learnersNext: [] }
const at = { index: 1, term: 1, configuration: nobody, configurationIndex: 1, rowCount: 0 }
const snapshot = { id: 's', ...at, machine: new Uint8Array() }
const ids = { group: 1, from: 1, to: 2, term: 1, snapshot, chunk: 0 }
const chunk: PeerFrame = { type: 'snapshotChunk', ...ids, last: false, rows: [] }

class PairWorld {
  readonly time = new VirtualTime()
  readonly hub = createMemoryNetwork({
    timers: new VirtualProcess(this.time).timers,
    random: createSeededRandom(1),
    latencyMs: 1,
  })
  readonly a: Side
  readonly b: Side
  /** Latency between the two, in ms each way. */
  latencyMs = 1
  /** How many frames were sent, by sender and type. */
  readonly sent = new Map<string, number>()

  /** `level`: what `b` knows. */
  constructor(level: number) {
    this.a = new Side(this, A, LEVEL)
    this.b = new Side(this, B, level)
    this.hub.setFault((from, _to, bytes) => {
      const name = `${from === A ? 'a' : 'b'} ${bytes[0]}`
      this.sent.set(name, (this.sent.get(name) ?? 0) + 1)
      return [this.latencyMs]
    })
  }

  async begin(): Promise<void> {
    for (const [side, own, other] of [
      [this.a, A, B],
      [this.b, B, A],
    ] as const) {
      await this.hub.networkFor(own).listen(nodeOf(own).peerAddress, side.pairs.acceptor.accept)
      side.pairs.setNodes([nodeOf(other)])
      const tick = (): void => {
        side.pairs.tick()
        side.process.timers.after(limits.heartbeatMs, tick)
      }
      tick()
    }
    await this.time.run(1_000, () => false)
  }

  /** Returns how many answers `a` and `b` send in a second. */
  async answers(): Promise<[number, number]> {
    this.sent.clear()
    await this.time.run(1_000, () => false)
    return this.#counts(peerFrameTypes.heartbeatAnswer)
  }

  /** Returns how many heartbeats `a` and `b` send in a second. */
  async heartbeats(): Promise<[number, number]> {
    this.sent.clear()
    await this.time.run(1_000, () => false)
    return this.#counts(peerFrameTypes.heartbeat)
  }

  #counts(type: number): [number, number] {
    const count = (side: string): number => this.sent.get(`${side} ${type}`) ?? 0
    return [count('a'), count('b')]
  }
}

async function pairOf(level: number = LEVEL): Promise<PairWorld> {
  const world = new PairWorld(level)
  await world.begin()
  return world
}

describe('a pair of nodes', () => {
  it('two idle nodes send five heartbeats a second, and answer a heartbeat with their own heartbeat', async () => {
    const world = await pairOf()
    expect(await world.heartbeats()).toEqual([5, 5])
    expect(await world.answers()).toEqual([0, 0])
    // One leads the rhythm, and is answered at once. The other hears of its last heartbeat with the next one.
    expect(world.a.confirmedAge(B)).toBeLessThanOrEqual(limits.idleHeartbeatMs)
    expect(world.b.confirmedAge(A)).toBeLessThanOrEqual(2 * limits.idleHeartbeatMs)
    expect(world.a.heard.isEligible(B)).toBe(true)
  })

  it('two nodes send heartbeats at the full rate if either of them is busy', async () => {
    const world = await pairOf()
    world.b.rests = false
    await world.time.run(2 * limits.heartbeatMs, () => false)
    expect(Math.min(...(await world.heartbeats()))).toBeGreaterThan(18)
  })

  it('the heartbeats of a busy node are answered at once with separate answers', async () => {
    const world = await pairOf()
    world.a.rests = false
    const [fromA, fromB] = await world.answers()
    expect(fromA).toBe(0)
    expect(fromB).toBeGreaterThan(15)
    expect(world.a.confirmedAge(B)).toBeLessThanOrEqual(limits.heartbeatMs + 5)
  })

  it('an idle node sends a separate answer to a heartbeat if it has a problem to report, such as a full disk', async () => {
    const world = await pairOf()
    world.b.disk.reported = 'full'
    expect(await world.answers()).toEqual([0, 5])
    expect(world.a.heard.eligibilityOf(B)).toBe('full')
  })

  it("a node sends snapshot chunks only to a peer that supports the cluster's level", async () => {
    const sent = async (level: number): Promise<unknown> => {
      // The older node is refused when it calls, but accepts the calls of the newer node.
      const world = await pairOf(level)
      world.a.pairs.send(B, chunk)
      await world.time.run(100, () => false)
      return world.sent.get(`a ${peerFrameTypes.snapshotChunk}`)
    }
    expect([await sent(LEVEL_MIN), await sent(LEVEL_MIN - 1)]).toEqual([1, undefined])
  })

  it("a node sends no heartbeat to a peer that accepts its link but lacks the cluster's level", async () => {
    const world = await pairOf(LEVEL_MIN - 1)
    expect(world.a.pairs.reaches(B)).toBe(true)
    expect([...world.sent.keys()]).not.toContain(`a ${peerFrameTypes.heartbeat}`)
  })

  it("a node stops its heartbeats to a connected peer when the cluster's level rises above the peer's", async () => {
    const world = await pairOf(LEVEL_MIN)
    expect((await world.heartbeats())[0]).toBeGreaterThan(0)
    world.a.level.needed = LEVEL_MIN + 1
    world.a.pairs.levelChanged()
    expect((await world.heartbeats())[0]).toBe(0)
  })

  it('heartbeats to a distant peer are still confirmed when reads request heartbeats very often', async () => {
    const world = await pairOf()
    const { a, time } = world
    world.latencyMs = 150
    a.heartbeats.lead(1, [
      { peer: B, group: 1, term: 1, leader: 1, receiver: 2, commitIndex: 0, capped: false },
    ])
    for (let reads = 0; reads < 6_000; reads += 1) {
      a.pairs.sendHeartbeats(true)
      await time.run(0.5, () => false)
    }
    expect(a.confirmedAge(B)).toBeLessThan(500)
  })

  it('a new read round begins once the last round is answered, even if its reads still wait for a commit', async () => {
    const { a, time } = await pairOf()
    const { rounds, pairs } = a
    a.rests = false
    const read = (): number => {
      const round = rounds.next
      rounds.wait(1)
      pairs.beginReadRoundIfDue()
      return round
    }
    const first = read()
    const second = read()
    expect(rounds.next).toBe(second)
    // Nobody confirms the first round, as its leader has committed nothing in its term.
    await time.run(5, () => false)
    expect(rounds.next).toBeGreaterThan(second)
    expect(first).toBeLessThan(second)
  })
})

it('a peer with a second address in --join does not take the node for gone while their link is silent', async () => {
  const world = new PairWorld(LEVEL)
  const { acceptor } = world.b.pairs
  world.a.rests = false
  await world.begin()
  await world.hub.networkFor(B).listen(`${B}:3`, acceptor.accept)
  world.a.join.push(`${B}:3`)
  const first = acceptor.helloOf(A)?.link
  world.hub.blackHole(({ opening }) => {
    const hello = opening === null ? null : decodePeerFrame(opening)
    return hello?.type === 'hello' && hello.dirId === A && hello.link === first
  })
  await world.time.run(3_000, () => acceptor.helloOf(A)?.link !== first)
  expect(acceptor.helloOf(A)?.link).toBe((first ?? 0) + 1)
})
