// Which callers are let in, which frames belong on which connection, and how much is remembered of each caller.
import { encodePeerFrame, limits, type PeerFrame, peerFeatures } from '@quorate/protocol'
import { describe, expect, it, vi } from 'vitest'
import { fixed } from '../../../src/base/settings.ts'
import { A, append, B, heartbeat, helloOf, LinkWorld, RawPeer, vote } from '../../support/link-world.ts'
import { PROGRESS_MS } from '../../../src/replication/links/inbound-link.ts'
import { PENDING_HANDSHAKES_MAX } from '../../../src/replication/links/peer-acceptor.ts'
import { NON_MEMBERS_MAX } from '../../../src/replication/links/known-peers.ts'

vi.setConfig({ testTimeout: 60_000 })

const dirIdOf = (at: number): string => at.toString(16).padStart(32, '0')

async function listening(): Promise<LinkWorld> {
  const world = new LinkWorld()
  await world.listen()
  return world
}

/** Opens the three connections of one link, and greets in this order. */
async function greeted(
  world: LinkWorld,
  link: number,
  change: Parameters<typeof helloOf>[2] = {},
  dirId = A,
) {
  const [bulk, control, appending] = (['bulk', 'control', 'append'] as const).map((channel) =>
    new RawPeer(world.hub).send(helloOf(dirId, link, { ...change, channel })),
  )
  await world.time.run(10)
  if (bulk === undefined || control === undefined || appending === undefined) throw new Error('three')
  return { control, append: appending, bulk }
}

describe('calling peers', () => {
  it('a peer counts as connected when all three of its connections are open, and as gone when any of them closes', async () => {
    const world = await listening()
    new RawPeer(world.hub).send(helloOf(A, 1))
    new RawPeer(world.hub).send(helloOf(A, 1, { channel: 'append' }))
    await world.time.run(10)
    expect([world.arrived, world.acceptor.callers()]).toEqual([[], []])
    const bulk = new RawPeer(world.hub, 'other').send(helloOf(A, 1, { channel: 'bulk' }))
    await world.time.run(10)
    expect([world.arrived.length, world.acceptor.callers().length]).toEqual([1, 1])
    world.hub.disconnect('other')
    await world.time.run(10)
    expect([world.left.length, world.acceptor.callers(), bulk.closed]).toEqual([1, [], false])
  })

  it('a peer that sends a frame before all three of its connections are open is refused', async () => {
    const world = await listening()
    const control = new RawPeer(world.hub).send(helloOf(A, 1), heartbeat(1))
    await world.time.run(10)
    expect([control.refusal, control.closed, world.received]).toEqual(['BAD_FRAME', true, []])
  })

  it("a peer whose version lacks the cluster's level is refused, even if it was already connected", async () => {
    const world = await listening()
    const older = await greeted(world, 1, { features: peerFeatures(3) })
    const newer = await greeted(world, 1, { features: peerFeatures(4) }, B.replace('b', 'c'))
    expect(world.acceptor.levelOf(A)).toBe(3)
    world.level.needed = 4
    world.acceptor.levelChanged()
    await world.time.run(10)
    const again = await greeted(world, 2, { features: peerFeatures(3) })
    expect([older, newer, again].map(({ control }) => control.refusal)).toEqual([
      'PROTOCOL_VERSION',
      null,
      'PROTOCOL_VERSION',
    ])
    expect(world.acceptor.levelOf(A)).toBe(3)
    await greeted(world, 3, { features: peerFeatures(4) })
    expect(world.acceptor.levelOf(A)).toBe(4)
  })

  const wrong: [string, 'control' | 'append' | 'bulk', PeerFrame][] = [
    ['an append', 'control', { type: 'messages', messages: [append(1, 10)] }],
    ['a vote', 'append', { type: 'messages', messages: [append(1, 10), vote(1)] }],
    ['a vote', 'bulk', { type: 'messages', messages: [vote(1)] }],
    ['a heartbeat', 'append', heartbeat(1)],
    ['a heartbeat', 'bulk', heartbeat(1)],
    ['a second hello', 'control', helloOf(A, 1)],
    ['a progress', 'append', { type: 'progress', received: 1, done: 1 }],
  ]
  for (const [what, channel, frame] of wrong)
    it(`a peer that sends ${what} on the ${channel} connection has all three connections closed`, async () => {
      const world = await listening()
      const link = await greeted(world, 1)
      link[channel].send(frame)
      await world.time.run(10)
      const ends = Object.values(link).map((one) => [one.refusal, one.closed])
      expect(ends).toEqual(Array.from({ length: 3 }, () => ['BAD_FRAME', true]))
      expect([world.received, world.left.length]).toEqual([[], 1])
    })

  it("a peer's newer link replaces its older link, and late frames or hellos of the older link are ignored", async () => {
    const world = await listening()
    const first = await greeted(world, 7)
    // This heartbeat is on its way when the newer link begins.
    world.hub.setFault(() => [20])
    first.control.send(heartbeat(1))
    world.hub.setFault(null)
    const second = await greeted(world, 9)
    await world.time.run(50)
    expect([world.received, first.control.closed, world.left, world.arrived.length]).toEqual([
      [],
      true,
      [],
      2,
    ])
    const late = new RawPeer(world.hub).send(helloOf(A, 8))
    const again = new RawPeer(world.hub).send(helloOf(A, 7, { channel: 'bulk' }))
    await world.time.run(10)
    expect([late.heard, late.closed, again.heard, again.closed]).toEqual([[], true, [], true])
    second.control.send(heartbeat(2))
    await world.time.run(10)
    expect(world.received).toEqual([heartbeat(2)])
  })

  it('a peer cannot revive an ended link by reopening one of its connections', async () => {
    const world = await listening()
    const link = await greeted(world, 3)
    link.bulk.send(heartbeat(1))
    await world.time.run(10)
    const again = new RawPeer(world.hub).send(helloOf(A, 3, { channel: 'bulk' }))
    await world.time.run(10)
    expect([again.heard, again.closed]).toEqual([[], true])
  })

  it('a peer that opens the same connection of a link twice is refused', async () => {
    const world = await listening()
    const link = await greeted(world, 3)
    const twice = new RawPeer(world.hub).send(helloOf(A, 3, { channel: 'bulk' }))
    await world.time.run(10)
    expect([twice.refusal, link.control.refusal]).toEqual(['BAD_FRAME', 'BAD_FRAME'])
  })

  it("a hello with a higher boot number ends the peer's earlier boot, which is refused from then on", async () => {
    const world = await listening()
    await greeted(world, 3)
    const control = new RawPeer(world.hub).send(helloOf(A, 1, { boot: 2 }))
    await world.time.run(10)
    expect([world.left.map(({ hello }) => hello.boot), control.refusal]).toEqual([[1], null])
    const older = new RawPeer(world.hub).send(helloOf(A, 4))
    await world.time.run(10)
    expect(older.refusal).toBe('RESTORED')
  })

  it('a peer whose newer link never completes counts as gone when that link closes', async () => {
    const world = await listening()
    await greeted(world, 1)
    const half = new RawPeer(world.hub, 'half').send(helloOf(A, 2))
    await world.time.run(10)
    expect([world.left, half.closed]).toEqual([[], false])
    world.hub.disconnect('half')
    await world.time.run(10)
    expect(world.left).toHaveLength(1)
  })

  it('a peer with a known boot but another run id is refused as an old copy, even after it restarts (A11, rule 10)', async () => {
    const world = await listening()
    const first = await greeted(world, 7)
    const copies = [await greeted(world, 1, { runId: 2 }), await greeted(world, 8, { runId: 2 })]
    expect(copies.map(({ control }) => control.refusal)).toEqual(['RESTORED', 'RESTORED'])
    // The node that was here first goes on, over a new link too.
    first.control.send(heartbeat(1))
    await world.time.run(10)
    expect(world.received).toEqual([heartbeat(1)])
    const again = await greeted(world, 9)
    // When the copy starts once more, it has the next boot, and a log that seems longer.
    const restarted = { boot: 2, runId: 3, earlierRuns: [[1, 2, 0]], recoveredLog: 99 } as const
    const copy = await greeted(world, 1, restarted)
    const next = await greeted(world, 1, { boot: 2, runId: 4 })
    expect([again, copy, next].map(({ control }) => control.refusal)).toEqual([null, 'RESTORED', null])
  })

  it('a peer that was removed from the cluster is refused (F4)', async () => {
    const world = await listening()
    world.removed.add(A)
    const { control } = await greeted(world, 1)
    expect([control.refusal, control.closed, world.arrived]).toEqual(['REMOVED', true, []])
  })

  it("a node remembers a member's run across its own restart, and still refuses the member's old copy (A11, rule 10)", async () => {
    const world = await listening()
    world.members.add(A)
    await greeted(world, 1, { boot: 3, runId: 30 })
    await greeted(world, 1, { boot: 3, runId: 30 }, dirIdOf(7))
    await world.restart()
    const copy = await greeted(world, 1, { boot: 3, runId: 31 })
    const older = await greeted(world, 1, { boot: 2, runId: 20 })
    const same = await greeted(world, 5, { boot: 3, runId: 30 })
    expect([copy, older, same].map(({ control }) => control.refusal)).toEqual(['RESTORED', 'RESTORED', null])
    // Nothing is kept of unknown peers, as there may be any number.
    const unknownPeer = await greeted(world, 1, { boot: 1, runId: 1 }, dirIdOf(7))
    expect(unknownPeer.control.refusal).toBe(null)
    expect(world.met?.length).toBeLessThan(100)
  })

  it('a peer whose list of earlier runs is full is accepted, because the known run may have dropped off the list', async () => {
    const world = await listening()
    await greeted(world, 1, { boot: 3, runId: 30 })
    const runIds = (newest: number, count: number) =>
      Array.from({ length: count }, (_, at) => [newest - at, 1, 0] as const)
    const many = { boot: 300, earlierRuns: runIds(299, limits.earlierRuns) }
    const few = { boot: 300, earlierRuns: runIds(299, limits.earlierRuns - 1) }
    const [copy, original] = [await greeted(world, 1, few), await greeted(world, 1, many)]
    expect([copy, original].map(({ control }) => control.refusal)).toEqual(['RESTORED', null])
  })

  it('a peer that restarts with less log than it reported as synced is refused as an old copy (A11, rule 10)', async () => {
    const world = await listening()
    const { control } = await greeted(world, 1)
    control.send({ ...heartbeat(1), syncedLog: 50 } as PeerFrame)
    await world.time.run(10)
    const old = await greeted(world, 1, { boot: 2, recoveredLog: 49 })
    // When the copy starts again, it knows the run that was met, and its log has grown by its own starts.
    const again = await greeted(world, 1, {
      boot: 3,
      recoveredLog: 99,
      earlierRuns: [
        [2, 7, 49],
        [1, 1, 0],
      ],
    })
    const whole = await greeted(world, 1, { boot: 2, recoveredLog: 50 })
    expect([old, again, whole].map((link) => link.control.refusal)).toEqual(['RESTORED', 'RESTORED', null])
  })

  it('a peer that is silent on one connection is dropped after a few seconds, even if its other connections are active', async () => {
    const world = await listening()
    const link = await greeted(world, 1)
    for (let second = 0; second < 8; second += 1) {
      link.control.send({ type: 'probe', sent: 0 })
      link.append.send({ type: 'probe', sent: 0 })
      await world.time.run(1_000)
    }
    expect([world.left.length, link.control.closed]).toEqual([1, true])
    expect(world.events).toMatchObject([{ code: 'peer_silent', channel: 'bulk' }])
  })

  it('a peer that sends more appends than its credit allows is refused', async () => {
    const world = await listening()
    world.syncs = false
    const link = await greeted(world, 1)
    const { length } = encodePeerFrame({ type: 'messages', messages: [append(1, 4_000_000)] })
    const most = Math.ceil((limits.appendCreditBytes + limits.frameBytes) / length)
    for (let at = 0; at < most; at += 1)
      link.append.send({ type: 'messages', messages: [append(1, 4_000_000)] })
    await world.time.run(10)
    expect(link.append.refusal).toBe(null)
    link.append.send({ type: 'messages', messages: [append(1, 10)] })
    await world.time.run(10)
    expect(link.append.refusal).toBe('BAD_FRAME')
  })

  for (const sent of [limits.appendCreditBytes + 1, Number.MAX_SAFE_INTEGER])
    it(`a peer whose count of sent bytes is far off (${sent}) is refused`, async () => {
      const world = await listening()
      const link = await greeted(world, 1)
      link.control.send({ type: 'probe', sent })
      await world.time.run(10)
      expect(link.control.refusal).toBe('BAD_FRAME')
    })

  it('a peer is told at once which bytes were received, and which are done once the log has synced them', async () => {
    const world = await listening()
    const link = await greeted(world, 1)
    world.syncs = false
    const frame: PeerFrame = { type: 'messages', messages: [append(1, 3_000_000)] }
    const { length } = encodePeerFrame(frame)
    link.append.send(frame)
    await world.time.run(10)
    expect(link.append.heard.slice(1)).toEqual([{ type: 'progress', received: length, done: 0 }])
    link.append.send(frame)
    world.sync()
    await world.time.run(10)
    link.append.send({ type: 'probe', sent: 2 * length })
    await world.time.run(10)
    expect(link.append.heard.at(-1)).toEqual({ type: 'progress', received: 2 * length + 9, done: 2 * length })
    // Large steps are reported without a request, and now and then that frames arrive.
    world.syncs = false
    for (let at = 0; at < 2; at += 1) {
      await world.time.run(PROGRESS_MS)
      link.append.send(frame)
    }
    await world.time.run(10)
    const received = 4 * length + 9
    expect(link.append.heard.at(-1)).toEqual({ type: 'progress', received, done: 2 * length + 9 })
    world.sync()
    await world.time.run(10)
    expect(link.append.heard.at(-1)).toEqual({ type: 'progress', received, done: received })
    // A connection without appends has nothing to wait for at the log.
    world.syncs = false
    link.bulk.send({ type: 'probe', sent: 0 })
    await world.time.run(10)
    expect(link.bulk.heard.at(-1)).toEqual({ type: 'progress', received: 9, done: 9 })
  })
})

describe('limits on callers', () => {
  it('connections that have not sent a hello are limited in number and in time', async () => {
    const world = await listening()
    const peers = Array.from({ length: PENDING_HANDSHAKES_MAX + 10 }, () => new RawPeer(world.hub))
    await world.time.run(10)
    expect(peers.map(({ closed }) => closed).indexOf(false)).toBe(10)
    await world.time.run((fixed.callerSilentTicks + 2) * fixed.callerTickMs)
    expect(peers.every(({ closed }) => closed)).toBe(true)
    expect((await greeted(world, 1)).bulk.closed).toBe(false)
  })

  it('the acceptor drops the oldest unknown peer beyond its limit, but remembers every member of the map', async () => {
    const world = await listening()
    const member = dirIdOf(1)
    world.members.add(member)
    // The member was here in its second boot and has left; the unknown peer is still here.
    await greeted(world, 1, { boot: 2 }, member)
    new RawPeer(world.hub, 'gone').send(helloOf(member, 2, { boot: 2 }))
    await world.time.run(10)
    world.hub.disconnect('gone')
    const unknownPeer = await greeted(world, 1, { boot: 2 }, dirIdOf(2))
    for (let at = 0; at < NON_MEMBERS_MAX - 1; at += 1)
      new RawPeer(world.hub).send(helloOf(dirIdOf(100 + at), 1))
    await world.time.run(100)
    expect([unknownPeer.control.closed, world.left.length]).toEqual([false, 1])
    new RawPeer(world.hub).send(helloOf(dirIdOf(99), 1))
    await world.time.run(100)
    expect([unknownPeer.control.closed, world.left.length]).toEqual([true, 2])
    const old = [member, dirIdOf(2)].map((dirId) => new RawPeer(world.hub).send(helloOf(dirId, 9)))
    await world.time.run(10)
    expect(old.map(({ refusal }) => refusal)).toEqual(['RESTORED', null])
  })

  it('the acceptor refuses its own identity, a hello for another node, an unsupported version and bad frames', async () => {
    const world = await listening()
    const peers = [
      new RawPeer(world.hub).send(helloOf(B, 1)),
      new RawPeer(world.hub).send(helloOf(A, 1, { to: A })),
      new RawPeer(world.hub).send(helloOf(A, 1, { protocolMin: 900, protocolMax: 901 })),
      new RawPeer(world.hub).bytes(Uint8Array.of(1, 2, 3)),
      new RawPeer(world.hub).send(heartbeat(1)),
    ]
    await world.time.run(10)
    expect(peers.map(({ refusal }) => refusal)).toEqual([
      'WRONG_NODE',
      'WRONG_NODE',
      'PROTOCOL_VERSION',
      'BAD_FRAME',
      'BAD_FRAME',
    ])
    expect(peers.every(({ closed }) => closed)).toBe(true)
  })
})
