// A link outlasts lost packets, and still returns quickly after a partition, although TCP has backed off by then.
import { limits } from '@quorate/protocol'
import { createSeededRandom } from '@quorate/runtime'
import { expect, test } from 'vitest'
import { DIALS_MAX, DIAL_INTERVAL_MS } from '../../../src/replication/links/link-dialler.ts'
import { PROBE_MS } from '../../../src/replication/links/outbound-channel.ts'
import { CLOSE_AFTER_MS } from '../../../src/replication/links/peer-link.ts'
import { heartbeat, LinkWorld } from '../../support/link-world.ts'
import { Retransmissions } from '../../support/retransmissions.ts'

/** The time for two dials and a handshake without loss. */
const CONNECT_MS = 10

async function listening(latencyMs?: number) {
  const world = new LinkWorld(latencyMs)
  const tcp = new Retransmissions(world)
  await world.listen()
  return { world, tcp }
}

async function linked() {
  const { world, tcp } = await listening()
  const link = world.link()
  await world.ready(link)
  const sent: unknown[] = []
  /** Sends heartbeats for this long while packets are lost, and then heals the network. */
  const lose = async (ms: number, loses = () => true): Promise<void> => {
    tcp.loses = loses
    for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += limits.heartbeatMs) {
      const frame = heartbeat(sent.length + 1)
      sent.push(frame)
      link.send(frame)
      await world.time.run(limits.heartbeatMs)
    }
    tcp.loses = () => false
  }
  return { world, tcp, link, sent, lose }
}

test('a link whose packets are lost three times in a row is silent, but stays open and delivers every frame', async () => {
  const { world, link, sent, lose } = await linked()
  await lose(900)
  expect([link.ready, link.isResponsive]).toEqual([true, false])
  await world.time.run(2_000)
  expect([link.isResponsive, world.lost, world.received]).toEqual([true, [], sent])
})

test('with 20 % loss for a minute, the peer never takes the node for gone, and the link is rarely replaced', async () => {
  const { world, lose } = await linked()
  const random = createSeededRandom(1)
  await lose(60_000, () => random.next() < 0.2)
  expect(world.left).toEqual([])
  expect(world.lost.length).toBeLessThanOrEqual(3)
})

test('a silent link that recovers before new connections open is kept, and the dials end', async () => {
  const { world, tcp, link, sent, lose } = await linked()
  world.address = () => 'unreachable:1'
  await lose(2_500)
  expect(tcp.connections.size).toBeGreaterThan(3)
  tcp.loses = (_from, to) => to === 'unreachable'
  await world.time.run(1_000)
  expect([link.isResponsive, world.lost, world.received, tcp.connections.size]).toEqual([true, [], sent, 3])
})

test('the peer does not take the node for gone when a silent link is replaced', async () => {
  const { world, lose } = await linked()
  world.blackHole('control', 'back', 1)
  await lose(2_000, () => false)
  expect([world.welcomed, world.left]).toEqual([[1, 2], []])
})

test('a link that stays silent is closed', async () => {
  const { world, link, lose } = await linked()
  await lose(CLOSE_AFTER_MS + 2 * PROBE_MS)
  expect([link.ready, world.lost]).toMatchObject([false, [{ reason: 'control: timed out' }]])
})

test.each([3_000, 3_250, 3_500, 3_750, 30_000, 30_400])(
  'after a partition of %i ms, a link waits for no retransmission',
  async (partitionMs) => {
    const { world, tcp, link, lose } = await linked()
    await lose(partitionMs)
    expect(await world.time.run(DIAL_INTERVAL_MS + CONNECT_MS, () => link.isResponsive)).toBe(true)
    expect(tcp.connections.size).toBe(3)
  },
)

test('a dial and a handshake succeed although each takes over a second', async () => {
  const { world } = await listening(1_200)
  await world.ready(world.link())
  expect(world.welcomed).toEqual([1])
})

test('a wrong node that answers at once does not end the slow dials to the peer', async () => {
  const { world, tcp } = await listening()
  await world.hub
    .networkFor('wrong')
    .listen('wrong:1', (connection) => ({ frame: () => connection.close(), closed: () => {} }))
  tcp.loses = (_from, to) => to === 'b' && world.time.nowMs < 900
  const link = world.link()
  world.address = () => 'wrong:1'
  await world.ready(link)
  expect(link.address).toBe('b:1')
})

test('the dials to an unreachable peer are bounded, and end with the link', async () => {
  const { tcp, link, lose } = await linked()
  await lose(12_000)
  expect(tcp.connections.size).toBeLessThan(DIALS_MAX)
  for (let call = 0; call < 20; call += 1) link.dialIfNeeded()
  expect(tcp.connections.size).toBe(DIALS_MAX)
  link.close()
  expect(tcp.connections.size).toBe(0)
})
