// A peer that sends well-formed frames that no correct peer sends, and callers under a false identity.
import {
  emptyShardMap,
  encodePeerFrame,
  encodeSection,
  type GroupMessage,
  type PeerFrame,
  type PeerHello,
} from '@quorate/protocol'
import { describe, expect, it, vi } from 'vitest'
import { MetaController } from '../../../src/control/members/controller.ts'
import { encodeMetaCommand } from '@quorate/cluster'
import { fixed } from '../../../src/base/settings.ts'
import { TestCluster } from '../../support/cluster.ts'
import { clientHello, HostileCaller, peerHello } from '../../support/hostile-caller.ts'
import { written } from '../../support/test-client.ts'
import { plainBeat } from '../../support/plain-beat.ts'
import { HELLO_TIMEOUT_MS } from '../../../src/server/native/client-acceptor.ts'

vi.setConfig({ testTimeout: 120_000 })

const MAX = Number.MAX_SAFE_INTEGER
const noVoters = { voters: [], outgoing: [], learners: [], learnersNext: [] }

/** What a case may refer to: the leader's own numbers in group 1, and the incarnations of the two replicas. */
interface Facts {
  readonly term: number
  readonly lastIndex: number
  readonly self: number
  readonly from: number
}

const message = ({ from, self }: Facts, part: Pick<GroupMessage, 'message' | 'payloads'>): PeerFrame => ({
  type: 'messages',
  messages: [{ group: 1, from, to: self, ...part }],
})
const plain = (facts: Facts, said: GroupMessage['message']): PeerFrame =>
  message(facts, { message: said, payloads: [] })

function append(facts: Facts, change: { term?: number; entryTerm?: number; stamp?: number }): PeerFrame {
  const { term = facts.term + 1, entryTerm = term, stamp = 1 } = change
  const { lastIndex: previousIndex, term: previousTerm } = facts
  const entries = [{ index: previousIndex + 1, term: entryTerm, bytes: 0 }]
  return message(facts, {
    message: { type: 'appendRequest', term, previousIndex, previousTerm, entries, commitIndex: 0 },
    payloads: [{ type: 'noop', stamp, payload: new Uint8Array(0) }],
  })
}

function heartbeat(
  { self, from, term }: Facts,
  change: { group?: number; term?: number; leader?: number; commitIndex?: number } = {},
): PeerFrame {
  const led = { group: 1, leader: from, receiver: self, term, ...change }
  return {
    type: 'heartbeat',
    ...plainBeat,
    setNumber: 1,
    sequence: 1,
    wallMs: 1,
    ledSet: [{ group: led.group, leader: led.leader, receiver: led.receiver, term: led.term }],
    commits: [{ group: led.group, commitIndex: led.commitIndex ?? 0, capped: false }],
  }
}

function chunk(
  { self, from, term }: Facts,
  change: { index?: number; term?: number; configurationIndex?: number },
): PeerFrame {
  const configuration = { ...noVoters, voters: [1, 2, 3] }
  const snapshot = {
    id: 's',
    index: 9_000,
    term,
    configuration,
    configurationIndex: 1,
    machine: new Uint8Array(1),
    rowCount: 0,
    ...change,
  }
  return { type: 'snapshotChunk', group: 1, from, to: self, term, snapshot, chunk: 0, last: false, rows: [] }
}

const refused: readonly (readonly [string, (facts: Facts) => PeerFrame])[] = [
  [
    'an acknowledgement behind the end of the log',
    (f) => plain(f, { type: 'appendAccepted', term: f.term, matchIndex: f.lastIndex + 1_000 }),
  ],
  ['an append of a second leader of the term', (f) => append(f, { term: f.term })],
  ['a heartbeat of a second leader of the term', (f) => heartbeat(f)],
  ['a term of 2^53 - 1', (f) => plain(f, { type: 'termNotice', term: MAX })],
  [
    'a term that no number of elections reaches',
    (f) =>
      plain(f, {
        type: 'voteRequest',
        term: f.term + 2 ** 33,
        preVote: false,
        transfer: true,
        lastIndex: f.lastIndex + 9,
        lastTerm: f.term,
      }),
  ],
  [
    'a candidate with a log of 2^53 - 1 entries',
    (f) =>
      plain(f, {
        type: 'voteRequest',
        term: f.term + 1,
        preVote: false,
        transfer: true,
        lastIndex: MAX,
        lastTerm: f.term,
      }),
  ],
  ['an entry of a later term than its leader', (f) => append(f, { entryTerm: f.term + 5 })],
  ['an entry of an earlier term than the one before', (f) => append(f, { entryTerm: f.term - 1 })],
  ['an entry with a stamp at the end of time', (f) => append(f, { stamp: MAX })],
  ['a commit index of 2^53 - 1', (f) => heartbeat(f, { term: f.term + 1, commitIndex: MAX })],
  ['a snapshot with a configuration from behind it', (f) => chunk(f, { configurationIndex: 9_001 })],
  ['a snapshot of a later term than its sender', (f) => chunk(f, { term: f.term + 1 })],
  ['a snapshot of 2^53 - 1 entries', (f) => chunk(f, { index: MAX })],
]

const harmless: readonly (readonly [string, (facts: Facts) => PeerFrame])[] = [
  ['a heartbeat about a group that is not here', (f) => heartbeat(f, { group: 77, term: MAX })],
  [
    'F4: a heartbeat in the name of a replica of another node',
    (f) => heartbeat(f, { leader: f.self, term: f.term + 1 }),
  ],
  [
    'F4: a message of another incarnation',
    (f) => plain({ ...f, from: 4_711 }, { type: 'termNotice', term: f.term + 1 }),
  ],
  [
    'F4: a message to another incarnation',
    (f) => plain({ ...f, self: 4_711 }, { type: 'termNotice', term: f.term + 1 }),
  ],
  [
    'a rejection of what was never sent',
    (f) =>
      plain(f, {
        type: 'appendRejected',
        term: f.term,
        rejectedIndex: 2 ** 50,
        hintIndex: 2 ** 50,
        hintTerm: 2 ** 50,
      }),
  ],
  [
    'state hashes of indexes that do not exist',
    (f) => ({ type: 'stateHash', group: 1, from: f.from, index: MAX, hash: 'ff' }),
  ],
  [
    'an answer to a heartbeat that was never sent',
    () => ({
      type: 'heartbeatAnswer',
      boot: 1,
      setNumber: MAX,
      sequence: MAX,
      wallMs: MAX,
      eligibility: 'full',
      exceptions: [1, 1, 9],
    }),
  ],
]

async function formed(): Promise<{ cluster: TestCluster; leader: string; absent: string; facts: Facts }> {
  const cluster = new TestCluster()
  const leader = (await cluster.formed()).name
  const absent = cluster.machines.find(({ name }) => name !== leader)?.name ?? ''
  const from = cluster.machine(absent).shard(1)?.incarnation ?? 0
  const client = await cluster.client(leader)
  await cluster.wait(client.open())
  for (let at = 0; at < 5; at += 1) expect(written(await cluster.wait(client.set('a', `${at}`)))).toBe(true)
  await cluster.run(300)
  cluster.machine(absent).crash({ powerLoss: false })
  await cluster.run(100)
  const shard = cluster.machine(leader).shard(1)
  if (shard === null) throw new Error('no shard')
  return {
    cluster,
    leader,
    absent,
    facts: { term: shard.term, lastIndex: shard.lastIndex, self: shard.incarnation, from },
  }
}

describe('bad frames from peers', () => {
  it.each([
    [
      "that sends an invalid frame is disconnected, and the shard's state does not change",
      refused,
      ['welcome', 'BAD_FRAME', 'closed'],
    ],
    [
      "that sends a harmless frame stays connected, and the shard's state does not change",
      harmless,
      ['welcome'],
    ],
  ] as const)('B3 a known peer %s', async (_, cases, expected) => {
    const { cluster, leader, absent, facts } = await formed()
    const state = (): unknown => {
      const { term, lastIndex, commitIndex, role, state: condition } = cluster.machine(leader).shard(1) ?? {}
      return { term, lastIndex, commitIndex, role, condition }
    }
    const before = state()
    for (const [at, [name, make]] of cases.entries()) {
      const caller = new HostileCaller(cluster, 'peer', leader, [
        // Sequences of heartbeats begin anew with each boot, so each caller has another one.
        peerHello(cluster, absent, leader, { boot: 1_000 + at }),
        encodePeerFrame(make(facts)),
      ])
      await cluster.run(5)
      expect([name, caller.heard]).toEqual([name, expected])
      expect([name, state()]).toEqual([name, before])
      caller.close()
      await cluster.run(5)
    }
    expect(cluster.machine(leader).halted).toBe(null)
    const client = await cluster.client(leader)
    await cluster.wait(client.open())
    expect(written(await cluster.wait(client.set('a', 'z')))).toBe(true)
  })

  it.each(['excluded', 'claim', 'settle'] as const)(
    "an unknown peer's %s message has no effect",
    async (what) => {
      const { cluster, leader, facts } = await formed()
      const unknownPeer = { clusterId: null, dirId: '7'.repeat(32) }
      const claim = { group: 1, change: 1, term: facts.term + 9 }
      const command = encodeMetaCommand(
        what === 'claim' ? { type: 'claim', ...claim } : { type: 'settle', ...claim, voters: [facts.self] },
      )
      const frame: PeerFrame =
        what === 'excluded'
          ? { type: 'excluded', group: 1, to: facts.self, configurationIndex: 1_000_000 }
          : { type: 'metaReport', command }
      const epoch = cluster.machine(leader).status()?.mapEpoch
      const reported = vi.spyOn(MetaController.prototype, 'report')
      const caller = new HostileCaller(cluster, 'peer', leader, [
        peerHello(cluster, 'stranger', leader, unknownPeer),
        encodePeerFrame(frame),
      ])
      await cluster.run(1_000)
      expect(caller.heard).toEqual(['welcome'])
      expect(cluster.machine(leader).shard(1)?.state).toBe('live')
      expect(cluster.machine(leader).status()?.mapEpoch).toBe(epoch)
      expect(reported).not.toHaveBeenCalled()
      reported.mockRestore()
    },
  )

  it('a node adopts a newer map from a member, but not from an unknown peer', async () => {
    const { cluster, leader, absent } = await formed()
    const held = cluster.machine(leader).status()
    const { clusterId, mapEpoch } = held ?? { clusterId: null, mapEpoch: 0 }
    const map = { ...emptyShardMap(clusterId ?? ''), epoch: mapEpoch + 1_000 }
    const bring = async (hello: Uint8Array): Promise<number | undefined> => {
      void new HostileCaller(cluster, 'peer', leader, [hello, encodePeerFrame({ type: 'map', map })])
      await cluster.run(20)
      return cluster.machine(leader).status()?.mapEpoch
    }
    const unknownPeer = { clusterId: null, dirId: '7'.repeat(32) }
    expect(await bring(peerHello(cluster, 'stranger', leader, unknownPeer))).toBe(mapEpoch)
    expect(await bring(peerHello(cluster, absent, leader, { clusterId: null }))).toBe(mapEpoch + 1_000)
  })

  it('an address hint makes a node dial its address only if a member sends it', async () => {
    const { cluster, leader, absent } = await formed()
    const { nodes } = cluster.machine(leader).status() ?? { nodes: [] }
    const dirId = nodes.find(({ name }) => name === absent)?.dirId ?? ''
    const addressHint = encodePeerFrame({ type: 'addressHint', dirId, peerAddress: 'sighted:1' })
    let dials = 0
    await cluster.hub.networkFor('sighted').listen('sighted:1', () => {
      dials += 1
      return { frame: () => {}, closed: () => {} }
    })
    const dialsAfter = async (hello: Uint8Array): Promise<number> => {
      const caller = new HostileCaller(cluster, 'peer', leader, [hello, addressHint])
      await cluster.run(1_000)
      expect(caller.heard).toContain('welcome')
      return dials
    }
    const unknownPeer = { clusterId: null, dirId: '7'.repeat(32) }
    expect(await dialsAfter(peerHello(cluster, 'stranger', leader, unknownPeer))).toBe(0)
    expect(await dialsAfter(peerHello(cluster, absent, leader))).toBeGreaterThan(0)
  })

  it("an unknown peer that sends a join for another node's directory is disconnected", async () => {
    const { cluster, leader } = await formed()
    const { nodes } = cluster.machine(leader).status() ?? { nodes: [] }
    const unknownPeer = { clusterId: null, dirId: '7'.repeat(32) }
    const join: PeerFrame = {
      type: 'join',
      name: 'n2',
      dirId: nodes[1]?.dirId ?? '',
      peerAddress: 'evil:1',
      clientAddress: 'evil:2',
    }
    const caller = new HostileCaller(cluster, 'peer', leader, [
      peerHello(cluster, 'stranger', leader, unknownPeer),
      encodePeerFrame(join),
    ])
    await cluster.run(1_000)
    expect(caller.heard).toEqual(['welcome', 'BAD_FRAME', 'closed'])
    expect(
      cluster
        .machine(leader)
        .status()
        ?.nodes.map(({ peerAddress }) => peerAddress),
    ).not.toContain('evil:1')
  })
})

const hellos: readonly (readonly [string, Partial<PeerHello>, string])[] = [
  [
    'from another cluster is answered with WRONG_CLUSTER (F4)',
    { clusterId: 'c'.repeat(32) },
    'WRONG_CLUSTER',
  ],
  ['that is meant for another node is answered with WRONG_NODE (F4)', { to: 'd'.repeat(32) }, 'WRONG_NODE'],
  [
    'with only newer protocol versions is answered with PROTOCOL_VERSION',
    { protocolMin: 8, protocolMax: 9 },
    'PROTOCOL_VERSION',
  ],
  [
    "whose range of versions includes the node's version is welcomed",
    { protocolMin: 1, protocolMax: 9 },
    'welcome',
  ],
  ['with unknown feature bits is welcomed', { features: 0xffff_ffff }, 'welcome'],
]

describe('callers at the peer port', () => {
  it.each(hellos)('a hello %s', async (_, change, word) => {
    const { cluster, leader, absent } = await formed()
    const caller = new HostileCaller(cluster, 'peer', leader, [peerHello(cluster, absent, leader, change)])
    await cluster.run(10)
    expect(caller.heard[0]).toBe(word)
    expect(caller.closed).toBe(word !== 'welcome')
  })

  it("F4: a hello is refused if it claims the called node's own identity or an earlier boot", async () => {
    const { cluster, leader, absent } = await formed()
    const own = new HostileCaller(cluster, 'peer', leader, [peerHello(cluster, leader, leader)])
    const old = new HostileCaller(cluster, 'peer', leader, [peerHello(cluster, absent, leader, { boot: 0 })])
    await cluster.run(10)
    expect(own.heard).toEqual(['WRONG_NODE', 'closed'])
    expect(old.heard).toEqual(['RESTORED', 'closed'])
  })
})

describe('silent connections', () => {
  it('a connection that sends no hello is closed after five seconds, or one tick later on the peer port', async () => {
    const cluster = new TestCluster({ names: ['n1'] })
    await cluster.formed()
    const client = new HostileCaller(cluster, 'client', 'n1', [])
    const peer = new HostileCaller(cluster, 'peer', 'n1', [])
    const polite = new HostileCaller(cluster, 'client', 'n1', [clientHello()])
    const peerSilentMs = fixed.callerSilentTicks * fixed.callerTickMs
    expect([HELLO_TIMEOUT_MS, peerSilentMs]).toEqual([5_000, 5_000])
    await cluster.run(4_900)
    expect([client.heard, peer.heard]).toEqual([[], []])
    await cluster.run(200)
    expect(client.heard).toEqual(['closed'])
    await cluster.run(fixed.callerTickMs)
    expect(peer.heard).toEqual(['closed'])
    expect(polite.closed).toBe(false)
  })
})

describe('clients', () => {
  it.each([
    ['above', { protocolMin: 8, protocolMax: 9 }, ['PROTOCOL_VERSION', 'closed']],
    ['around', { protocolMin: 1, protocolMax: 3 }, ['welcome']],
  ] as const)(
    "a client whose protocol versions lie %s the node's version is welcomed only if the ranges overlap",
    async (_, range, heard) => {
      const cluster = new TestCluster({ names: ['n1'] })
      await cluster.formed()
      const caller = new HostileCaller(cluster, 'client', 'n1', [clientHello(range)])
      await cluster.run(10)
      expect(caller.heard).toEqual(heard)
    },
  )

  it('a write whose notAfter is over 60 s ahead, or an openSession whose notAfter has passed, is refused as LATE', async () => {
    const cluster = new TestCluster({ names: ['n1'] })
    await cluster.formed()
    const client = await cluster.client('n1')
    const { session } = (await cluster.wait(client.open()), client)
    if (session === null) throw new Error('no session')
    const del = (notAfter: number): ReturnType<typeof client.write> => {
      const key = Uint8Array.of(1)
      const commands = [
        { op: 'del' as const, sequence: 1, notAfter, key, condition: { type: 'always' as const } },
      ]
      return client.write(encodeSection({ kind: 'commands', group: 1, session, ackedUpTo: 0, commands }))
    }
    const far = await cluster.wait(del(client.notAfter() + 31_000))
    expect(far).toMatchObject({ type: 'refused', code: 'LATE', leader: null })
    expect(far.type === 'refused' && (far.leaderTime ?? 0) > 1e12).toBe(true)
    expect(written(await cluster.wait(del(client.notAfter() + 29_000)))).toBe(true)
    const index = cluster.machine('n1').shard(1)?.lastIndex
    const late = await cluster.wait(
      client.write(encodeSection({ kind: 'openSession', group: 1, notAfter: 5 })),
    )
    expect(late).toMatchObject({ type: 'refused', code: 'LATE' })
    expect(cluster.machine('n1').shard(1)?.lastIndex).toBe(index)
  })
})
