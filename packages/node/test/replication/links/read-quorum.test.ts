// A read asks no more followers than it needs, and does not wait for one that is slow.
import { decodePeerFrame, encodePeerFrame, limits, type PeerFrame } from '@quorate/protocol'
import { DamagedRowError } from '@quorate/storage'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { minimalQuorum, type VoterConfig } from '../../../src/replication/heartbeat/minimal-quorum.ts'
import { TestCluster } from '../../support/cluster.ts'
import type { Machine } from '../../support/machine.ts'
import { type TestClient, valueIn, written } from '../../support/test-client.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

it('minimalQuorum picks a minimal set of the preferred peers that gives a quorum wherever a quorum is possible', async () => {
  const node = fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f', null)
  const members = fc.uniqueArray(node, { maxLength: 5 })
  const voterConfigs = fc.array(fc.record({ voters: members, outgoing: members }), { maxLength: 6 })
  const peers = fc.shuffledSubarray(['b', 'c', 'd', 'e', 'f'])
  const holds = (of: readonly (string | null)[], nodes: readonly string[]): boolean =>
    of.length === 0 || 2 * of.filter((one) => one !== null && nodes.includes(one)).length > of.length
  const isServed = ({ voters, outgoing }: VoterConfig, nodes: readonly string[]): boolean =>
    holds(voters, nodes) && holds(outgoing, nodes)
  await fc.assert(
    fc.property(peers, voterConfigs, (ranked, all) => {
      const chosen = [...minimalQuorum(ranked, all, 'a')]
      const served = all.filter((voterConfig) => isServed(voterConfig, ['a', ...ranked]))
      expect(served.every((voterConfig) => isServed(voterConfig, ['a', ...chosen]))).toBe(true)
      for (const one of chosen) {
        const others = ['a', ...chosen.filter((other) => other !== one)]
        expect(served.some((voterConfig) => !isServed(voterConfig, others))).toBe(true)
      }
    }),
    { numRuns: 500 },
  )
  const three: VoterConfig = { voters: ['a', 'b', 'c'], outgoing: [] }
  expect([...minimalQuorum(['c', 'b'], [three], 'a')]).toEqual(['c'])
})

interface Started {
  readonly cluster: TestCluster
  readonly leader: Machine
  readonly client: TestClient
}

/** `offsetMs`: how much later than the one before it each node starts. */
async function started(offsetMs = 0): Promise<Started> {
  const cluster = new TestCluster({ settings: { balanceLeadersMs: 0 } })
  for (const machine of cluster.machines) {
    machine.start()
    await cluster.run(offsetMs)
  }
  const leader = await cluster.served()
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  expect(written(await cluster.wait(client.set('k', 'v')))).toBe(true)
  await cluster.run(200)
  return { cluster, leader, client }
}

/** Reads so many times, one after the other. Returns how long each took in virtual time, ms. */
async function read({ cluster, client }: Started, times: number): Promise<number[]> {
  const took: number[] = []
  for (let count = 0; count < times; count += 1) {
    const begunMs = cluster.time.nowMs
    const reply = client.get('k').then((given) => {
      took.push(cluster.time.nowMs - begunMs)
      return given
    })
    expect(valueIn(await cluster.wait(reply))).toBe('v')
  }
  return took
}

it('a read asks only one of two followers for a confirmation', async () => {
  const world = await started()
  const requested = new Map<string, number>()
  const types = new Set<PeerFrame['type']>(['heartbeat', 'readRound'])
  world.cluster.hub.setFault((from, to, bytes) => {
    const isPeer = [from, to].every((one) => world.cluster.options.names.includes(one))
    if (isPeer && from === world.leader.name && types.has(decodePeerFrame(bytes).type))
      requested.set(to, (requested.get(to) ?? 0) + 1)
    return [1]
  })
  const begunMs = world.cluster.time.nowMs
  await read(world, 100)
  const ticks = Math.ceil((world.cluster.time.nowMs - begunMs) / 50) + 1
  const total = [...requested.values()].reduce((sum, count) => sum + count, 0)
  expect(total).toBeGreaterThanOrEqual(100)
  // Twice as many if each read asked both.
  expect(total).toBeLessThanOrEqual(100 + 2 * ticks)
})

/** Counts the frames that the leader sends to its peers from now on, by type. */
function countFrames({ cluster, leader }: Started): Map<PeerFrame['type'], number> {
  const counts = new Map<PeerFrame['type'], number>()
  cluster.hub.setFault((from, to, bytes) => {
    if (from !== leader.name || !cluster.options.names.includes(to)) return [1]
    const { type } = decodePeerFrame(bytes)
    counts.set(type, (counts.get(type) ?? 0) + 1)
    return [1]
  })
  return counts
}

it('reads cause no heartbeats while leaders and members stay the same', async () => {
  const world = await started()
  const frames = countFrames(world)
  const begunMs = world.cluster.time.nowMs
  await read(world, 100)
  const ticks = Math.ceil((world.cluster.time.nowMs - begunMs) / 50) + 1
  expect(frames.get('readRound')).toBe(100)
  expect(frames.get('heartbeat')).toBeLessThanOrEqual(2 * ticks)
})

it('a read asks the other follower at once if the first is slow, and later reads prefer the faster follower', async () => {
  const world = await started()
  const { cluster, leader } = world
  for (const slow of cluster.followers()) {
    cluster.hub.setFault((from, to) => [from === slow.name && to === leader.name ? 45 : 1])
    const took = await read(world, 60)
    expect(Math.max(...took), slow.name).toBeLessThan(10)
    expect(took.filter((ms) => ms > 5).length, slow.name).toBeLessThan(5)
    cluster.hub.setFault(() => [1])
    await cluster.run(200)
  }
})

it('after a period without reads, a read asks the nearer follower', async () => {
  // An idle node gets its answers with the next heartbeat, so they reveal when the others tick.
  for (const offsetMs of [7, 19, 31, 43]) {
    const world = await started(offsetMs)
    const { cluster, leader } = world
    for (const far of cluster.followers()) {
      cluster.hub.setFault((from, to) => [
        [from, to].includes(far.name) && [from, to].includes(leader.name) ? 12 : 0.3,
      ])
      for (const quietMs of [1_060, 1_110, 1_170, 2_500]) {
        await cluster.run(quietMs)
        const took = await read(world, 20)
        expect(Math.max(...took), `${far.name}, ${offsetMs} ms, ${quietMs} ms`).toBeLessThan(3)
      }
    }
  }
})

it('a read asks the other follower as soon as the first answers that it does not follow', async () => {
  const cluster = new TestCluster({ settings: { balanceLeadersMs: 0 } })
  const leader = await cluster.formedBefore()
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  const [near, far] = cluster.followers()
  const between = (from: string, to: string): boolean =>
    [far?.name, leader.name].every((one) => [from, to].includes(one ?? ''))
  cluster.hub.setFault((from, to) => [between(from, to) ? 20 : 1])
  expect(written(await cluster.wait(client.set('k', 'v')))).toBe(true)
  const world = { cluster, leader, client }
  await read(world, 30)
  if (near !== undefined)
    near.storeFault = (call, group) =>
      call === 'getMany' && group === 1 ? new DamagedRowError(1, 'rot') : null
  void client.set('other', '1')
  await cluster.until('it is condemned', () => near?.shard(1)?.state === 'condemned')
  // A round trip to the far one takes 40 ms. A read that waited for the next heartbeat would take twice as long.
  expect(Math.max(...(await read(world, 10)))).toBeLessThan(50)
})

it('reads stay fast while one follower is unreachable, and after it returns', async () => {
  const world = await started()
  const { cluster } = world
  for (const gone of cluster.followers()) {
    cluster.isolate(gone.name)
    expect(Math.max(...(await read(world, 30))), gone.name).toBeLessThan(5)
    cluster.heal()
    await cluster.run(2_000)
    expect(Math.max(...(await read(world, 30))), gone.name).toBeLessThan(5)
  }
})

it('reads do not delay the step-down of a leader that the links of its followers no longer reach', async () => {
  const { cluster, leader, client } = await started()
  // These frames return on the connections that the leader has dialled. Everything else, such as the answer to an append, hangs.
  const returned = new Set<PeerFrame['type']>(['readRoundAnswer', 'progress'])
  cluster.hub.setFault((from, to, bytes) =>
    to === leader.name && cluster.options.names.includes(from) && !returned.has(decodePeerFrame(bytes).type)
      ? [10_000]
      : [1],
  )
  const cutAt = cluster.time.nowMs
  const leads = (): boolean => leader.shard(1)?.role === 'leader'
  while (leads() && cluster.time.nowMs - cutAt < 3 * limits.checkQuorumMs) {
    void client.get('k')
    await cluster.run(10)
  }
  expect(cluster.time.nowMs - cutAt).toBeLessThanOrEqual(limits.checkQuorumMs + 2 * limits.heartbeatMs)
})

it('an answer to a round that was never sent confirms no read', async () => {
  const world = await started()
  const { cluster, leader, client } = world
  await read(world, 3)
  let altered = 0
  cluster.hub.setFault((from, to, bytes) => {
    if (to !== leader.name || !cluster.options.names.includes(from)) return [1]
    const frame = decodePeerFrame(bytes)
    if (frame.type !== 'readRoundAnswer') return [10_000]
    bytes.set(encodePeerFrame({ ...frame, round: frame.round + 1_000 }))
    altered += 1
    return [1]
  })
  let isAnswered = false
  void client.get('k').then(() => (isAnswered = true))
  await cluster.run(30)
  expect([altered, isAnswered]).toEqual([1, false])
})
