// Reads by lease and stale reads in a cluster of real nodes, and all that must void them.
import type { ClientReply } from '@quorate/protocol'
import { describe, expect, it } from 'vitest'
import { TestCluster } from '../support/cluster.ts'
import type { Machine } from '../support/machine.ts'
import { codeOf, type TestClient, valueIn, written } from '../support/test-client.ts'

const lease = { consistency: 'lease' } as const
const stale = (maxAge: number | null = null) => ({ consistency: 'stale', maxAge }) as const

async function started(): Promise<{ cluster: TestCluster; leader: Machine; client: TestClient }> {
  const cluster = new TestCluster()
  const leader = await cluster.formed()
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  expect(written(await cluster.wait(client.set('k', 'old')))).toBe(true)
  // By now followers have heard of the last commit.
  await cluster.run(200)
  return { cluster, leader, client }
}

/** Returns the outcome of a request after this many ms. */
async function after(cluster: TestCluster, reply: Promise<ClientReply>, ms: number): Promise<string> {
  let heard = 'nothing'
  void reply.then((given) => {
    heard = given.type === 'answers' ? String(valueIn(given)) : codeOf(given)
  })
  await cluster.run(ms)
  return heard
}

/** Waits until the majority without the old leader has another one, and that one has written. */
async function superseded(cluster: TestCluster, old: Machine): Promise<void> {
  await cluster.until('another leads', () => {
    const leader = cluster.leader()
    return leader !== null && leader !== old && (leader.shard(1)?.slots ?? 0) > 0
  })
  const client = await cluster.client(cluster.leader()?.name ?? '')
  await cluster.wait(client.open())
  expect(written(await cluster.wait(client.set('k', 'new')))).toBe(true)
}

const ageOf = (reply: ClientReply): number | null | undefined =>
  reply.type === 'answers' ? reply.age : undefined

describe('a read by lease', () => {
  it('a lease read asks no follower while the lease holds, and waits for the followers once it has expired', async () => {
    const { cluster, leader, client } = await started()
    cluster.isolate(leader.name)
    expect(await after(cluster, client.get('k'), 5)).toBe('nothing')
    expect(await after(cluster, client.relaxed(lease, 'k'), 5)).toBe('old')
    // By then every confirmed heartbeat is too old: each left before the cut.
    await cluster.run(75)
    expect(leader.shard(1)?.role).toBe('leader')
    expect(await after(cluster, client.relaxed(lease, 'k'), 5)).toBe('nothing')
    cluster.heal()
    await cluster.until('all are answered', () => client.notAnsweredOnce().length === 0)
  })

  it('a lease read sees every write acknowledged before it', async () => {
    const { cluster, client } = await started()
    for (let count = 0; count < 20; count += 1) {
      await cluster.wait(client.set('k', String(count)))
      const reply = await cluster.wait(client.relaxed(lease, 'k'))
      expect(valueIn(reply)).toBe(String(count))
      expect(ageOf(reply)).toBeUndefined()
    }
  })

  it('D6: a lease from before a process pause is not used to answer a read', async () => {
    const { cluster, leader, client } = await started()
    const reply = client.relaxed(lease, 'k')
    leader.process.pause()
    await superseded(cluster, leader)
    leader.process.resume()
    expect(await after(cluster, reply, 1_000)).not.toBe('old')
    expect(await after(cluster, client.relaxed(lease, 'k'), 1_000)).not.toBe('old')
  })

  it('D6: a lease from before a machine suspend is not used, even though the monotonic clock stopped too', async () => {
    const { cluster, leader, client } = await started()
    const suspendedAt = cluster.time.nowMs
    // The node hears nothing from the others any more, so only its clocks can tell.
    cluster.isolate(leader.name)
    leader.process.pause()
    await superseded(cluster, leader)
    leader.process.monotonicLostMs = cluster.time.nowMs - suspendedAt
    leader.process.resume()
    expect(await after(cluster, client.relaxed(lease, 'k'), 5)).toBe('nothing')
  })

  it.each([
    [40, 'old'],
    [60, 'nothing'],
  ])(
    'D6: after a wall-clock jump of %i ms since the heartbeat, a lease read returns "%s"',
    async (by, expected) => {
      const { cluster, leader, client } = await started()
      cluster.isolate(leader.name)
      leader.process.wallOffsetMs = by
      expect(await after(cluster, client.relaxed(lease, 'k'), 5)).toBe(expected)
    },
  )

  it('D5: the lease is not used for reads once a leadership transfer has begun', async () => {
    const { cluster, leader, client } = await started()
    expect(leader.node?.transferLeadership(1)).toBe(true)
    cluster.isolate(leader.name)
    expect(await after(cluster, client.relaxed(lease, 'k'), 5)).toBe('nothing')
  })
})

// A hypervisor can stop every clock of a machine, and nothing inside tells of it. docs/internals/time.md says what follows, and
// these tests hold the page to it. If one of them fails because a read has become safe, change the page.
describe('a virtual machine that was paused with all its clocks', () => {
  /** Lets the machine go on as if no time had passed, cut off from what the others would tell it. */
  function goOn(cluster: TestCluster, { process }: Machine, pausedAt: number): void {
    process.monotonicLostMs = cluster.time.nowMs - pausedAt
    process.wallOffsetMs = -process.monotonicLostMs
    process.resume()
  }

  it('after a VM pause, a former leader answers no linearizable read, but answers lease reads with old data for 75 ms', async () => {
    const { cluster, leader, client } = await started()
    const pausedAt = cluster.time.nowMs
    cluster.isolate(leader.name)
    leader.process.pause()
    await superseded(cluster, leader)
    goOn(cluster, leader, pausedAt)
    const linearizable = client.get('k')
    expect(await after(cluster, client.relaxed(lease, 'k'), 5)).toBe('old')
    await cluster.run(70)
    expect(await after(cluster, client.relaxed(lease, 'k'), 5)).toBe('nothing')
    expect(await after(cluster, linearizable, 0)).toBe('nothing')
    cluster.heal()
    expect(await after(cluster, linearizable, 1_000)).not.toBe('old')
  })

  it('after a VM pause, a follower serves old data as fresh until it hears its leader or `maxAge` passes on its clock', async () => {
    const { cluster, client } = await started()
    const [follower] = cluster.followers()
    if (follower === undefined) throw new Error('no follower')
    const reader = await cluster.client(follower.name)
    const pausedAt = cluster.time.nowMs
    cluster.isolate(follower.name)
    follower.process.pause()
    await cluster.wait(client.set('k', 'new'))
    await cluster.run(2_000)
    goOn(cluster, follower, pausedAt)
    expect(valueIn(await cluster.wait(reader.relaxed(stale(250), 'k')))).toBe('old')
    await cluster.run(250)
    expect(codeOf(await cluster.wait(reader.relaxed(stale(250), 'k')))).toBe('refused TOO_OLD')
    cluster.heal()
    await cluster.until('it is told', () => follower.shard(1)?.lag === 0)
    await cluster.run(150)
    expect(valueIn(await cluster.wait(reader.relaxed(stale(250), 'k')))).toBe('new')
  })
})

describe('a stale read', () => {
  const follower = async (cluster: TestCluster): Promise<{ machine: Machine; reader: TestClient }> => {
    const [machine] = cluster.followers()
    if (machine === undefined) throw new Error('no follower')
    return { machine, reader: await cluster.client(machine.name) }
  }

  it('a follower answers a stale read with an age that never understates how old the data is', async () => {
    const { cluster, client } = await started()
    const { reader } = await follower(cluster)
    const acknowledgedAt: number[] = []
    for (let count = 0; count < 60; count += 1) {
      await cluster.wait(client.set('k', String(count)))
      acknowledgedAt.push(cluster.time.nowMs)
      await cluster.run(count % 7)
      const calledAt = cluster.time.nowMs
      const reply = await cluster.wait(reader.relaxed(stale(), 'k'))
      const age = ageOf(reply) ?? Infinity
      const value = valueIn(reply)
      const shown = value === 'old' ? -1 : Number(value)
      for (let later = shown + 1; later < acknowledgedAt.length; later += 1)
        expect(acknowledgedAt[later] ?? 0).toBeGreaterThanOrEqual(calledAt - age)
    }
    await cluster.run(200)
    const reply = await cluster.wait(reader.relaxed(stale(200), 'k'))
    expect(valueIn(reply)).toBe('59')
    expect(ageOf(reply)).toBeGreaterThan(0)
    expect(ageOf(reply)).toBeLessThanOrEqual(200)
  })

  it('an isolated follower refuses a stale read beyond its maxAge, but serves a stale read without a maxAge', async () => {
    const { cluster } = await started()
    const { machine, reader } = await follower(cluster)
    cluster.isolate(machine.name)
    await cluster.run(30)
    const fresh = await cluster.wait(reader.relaxed(stale(250), 'k'))
    expect(valueIn(fresh)).toBe('old')
    const client = await cluster.client((await cluster.served()).name)
    await cluster.wait(client.open())
    await cluster.wait(client.set('k', 'new'))
    await cluster.run(400)
    expect(codeOf(await cluster.wait(reader.relaxed(stale(250), 'k')))).toBe('refused TOO_OLD')
    const old = await cluster.wait(reader.relaxed(stale(), 'k'))
    expect(valueIn(old)).toBe('old')
    expect(ageOf(old) ?? Infinity).toBeGreaterThan(400)
    cluster.heal()
    await cluster.run(1_000)
    expect(valueIn(await cluster.wait(reader.relaxed(stale(250), 'k')))).toBe('new')
    expect(reader.notAnsweredOnce()).toEqual([])
  })

  it("a stale read at the leader becomes a linearizable read if the leader's data is too old for its maxAge", async () => {
    const { cluster, leader, client } = await started()
    const reply = await cluster.wait(client.relaxed(stale(0), 'k'))
    expect([valueIn(reply), ageOf(reply)]).toEqual(['old', 0])
    cluster.isolate(leader.name)
    expect(await after(cluster, client.relaxed(stale(0), 'k'), 50)).toBe('nothing')
  })

  it('D8 D9: a restarted replica, which may have lost data, refuses stale reads until it has caught up', async () => {
    const { cluster } = await started()
    const { machine, reader } = await follower(cluster)
    const client = await cluster.client((await cluster.served()).name)
    await cluster.wait(client.open())
    // The others commit the write. This follower applies it, but its disk does not have it.
    machine.disk.syncLatencyMs = [5_000, 5_000]
    await cluster.wait(client.set('k', 'new'))
    await cluster.run(200)
    expect(valueIn(await cluster.wait(reader.relaxed(stale(), 'k')))).toBe('new')
    machine.crash({ powerLoss: true })
    machine.disk.syncLatencyMs = [0, 1]
    cluster.isolate(machine.name)
    machine.start()
    await cluster.until('it is up', () => machine.shard(1)?.state === 'live')
    const again = await cluster.client(machine.name)
    expect(machine.shard(1)?.appliedIndex).toBeLessThan(cluster.leader()?.shard(1)?.appliedIndex ?? 0)
    expect(codeOf(await cluster.wait(again.relaxed(stale(), 'k')))).toBe('refused TOO_OLD')
    cluster.heal()
    await cluster.run(1_000)
    expect(valueIn(await cluster.wait(again.relaxed(stale(), 'k')))).toBe('new')
  })

  it('D6: a follower that was suspended with its monotonic clock reports no age for a stale read', async () => {
    const { cluster } = await started()
    const { machine, reader } = await follower(cluster)
    const suspendedAt = cluster.time.nowMs
    cluster.isolate(machine.name)
    machine.process.pause()
    const client = await cluster.client((await cluster.served()).name)
    await cluster.wait(client.open())
    await cluster.wait(client.set('k', 'new'))
    await cluster.run(60_000)
    machine.process.monotonicLostMs = cluster.time.nowMs - suspendedAt
    machine.process.resume()
    expect(codeOf(await cluster.wait(reader.relaxed(stale(10_000), 'k')))).toBe('refused TOO_OLD')
    const reply = await cluster.wait(reader.relaxed(stale(), 'k'))
    expect([valueIn(reply), ageOf(reply)]).toEqual(['old', null])
  })
})
