// When a leader sweeps. Shard 1 holds the keys, and the log entries of shard 2 keep the node busy.
import { type Command, FEATURE_KEY_SCANS, FEATURE_NEAR_CACHES, slotOf } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { TestCluster } from '../support/cluster.ts'
import { type TestClient, written } from '../support/test-client.ts'

class World {
  readonly cluster = new TestCluster({ names: ['n1'], shards: 2, settings: { checkpointMsMax: 60_000 } })
  readonly node = this.cluster.machine('n1')
  readonly removed = { expired: 0, evicted: 0 }
  client!: TestClient
  #other!: TestClient
  #keys = 0

  /** Returns a new key of shard 1. */
  key(): string {
    const key = `k${this.#keys++}`
    return this.client.maps.at(-1)?.map.slots[slotOf(Buffer.from(key))] === 1 ? key : this.key()
  }

  async start(maxBytes = 0): Promise<this> {
    const { cluster } = this
    cluster.start({ maxBytes, removed: (_, some) => some.forEach(({ cause }) => (this.removed[cause] += 1)) })
    await cluster.served(1)
    await cluster.served(2)
    this.client = await cluster.client('n1', FEATURE_KEY_SCANS | FEATURE_NEAR_CACHES)
    this.#other = await cluster.client('n1')
    await cluster.wait(this.client.open())
    await cluster.run(1_000)
    return this
  }

  /** Writes a new key for each time to live. */
  async set(ttls: readonly number[], valueBytes = 1, options: { evict?: false } = {}): Promise<void> {
    const commandOf = (ttl: number, sequence: number): Command => ({
      op: 'set',
      sequence,
      notAfter: Number.MAX_SAFE_INTEGER,
      key: Buffer.from(this.key()),
      value: { type: 'bytes', bytes: new Uint8Array(valueBytes) },
      condition: { type: 'always' },
      ttl,
      ...options,
    })
    const reply = this.client.commands((first) => ttls.map((ttl, at) => commandOf(ttl, first + at)))
    expect(await this.cluster.wait(reply)).toSatisfy(written)
  }

  async writeToOtherShard(): Promise<void> {
    await this.cluster.wait(this.#other.open(2))
  }

  /** Leaves a key that has expired 20 ms ago, and whose sweep waits. */
  async expire(valueBytes = 1): Promise<void> {
    await this.set([10], valueBytes)
    await this.cluster.run(30)
    expect(this.removed.expired).toBe(0)
  }
}

it('an idle node sweeps at the deadline', async () => {
  const world = await new World().start()
  await world.set([300])
  await world.cluster.run(315)
  expect(world.removed.expired).toBe(1)
})

it('a sweep waits for at most 100 ms', async () => {
  const world = await new World().start()
  await world.expire()
  await world.cluster.run(80)
  expect(world.removed.expired).toBe(1)
})

it.each(['its own', 'another'])('a sweep shares the sync of a write to %s shard', async (shard) => {
  const world = await new World().start()
  const syncs = async (): Promise<number> => (await world.cluster.wait(world.client.status())).log.syncs
  const syncsOfWrite = async (): Promise<number> => {
    const before = await syncs()
    await (shard === 'another' ? world.writeToOtherShard() : world.set([0]))
    await world.cluster.run(30)
    return (await syncs()) - before
  }
  const alone = await syncsOfWrite()
  await world.expire()
  expect(await syncsOfWrite()).toBe(alone)
  expect(world.removed.expired).toBe(1)
})

it('a busy node sweeps a steady stream of expiries in few log entries', async () => {
  const world = await new World().start()
  await world.set(Array.from({ length: 200 }, (_, at) => 10 + at))
  const before = world.node.shard(1)?.lastIndex ?? 0
  for (let writes = 0; writes < 200 && world.removed.expired < 200; writes++) await world.writeToOtherShard()
  expect(world.removed.expired).toBe(200)
  expect(world.node.shard(1)?.lastIndex).toBeLessThanOrEqual(before + 6)
})

it('a backlog does not wait', async () => {
  const world = await new World().start()
  await world.set(Array.from({ length: 600 }, () => 300))
  await world.cluster.run(345)
  expect(world.removed.expired).toBe(600)
})

it('a sweep stops waiting once more has expired than it can remove', async () => {
  const world = await new World().start()
  await world.set([10, ...Array.from({ length: 300 }, () => 30)])
  await world.cluster.run(65)
  expect(world.removed.expired).toBe(301)
})

it('a shard with near caches does not wait', async () => {
  const world = await new World().start()
  const section = { group: 1, keys: [Buffer.from(world.key())] }
  const read = {
    type: 'read',
    how: { consistency: 'lease' },
    near: { versions: [0], wantsTracking: true },
  } as const
  await world.cluster.wait(world.client.request((requestId) => ({ ...read, requestId, section })))
  await world.set([10])
  await world.cluster.run(30)
  expect(world.removed.expired).toBe(1)
})

it('a key count does not include a key whose sweep was waiting', async () => {
  const world = await new World().start()
  await world.set([0])
  await world.expire()
  const slots = new Uint8Array(2_048)
  for (const [slot, group] of world.client.maps.at(-1)?.map.slots.entries() ?? [])
    if (group === 1) slots[slot >> 3] = (slots[slot >> 3] ?? 0) | (1 << (slot & 7))
  expect(
    await world.cluster.wait(world.client.scan('', { slots, returns: 'counts', limit: 1 })),
  ).toMatchObject({
    answers: [{ result: { databases: [{ keys: 1, isExact: true }] } }],
  })
})

it('a full shard sweeps before it evicts', async () => {
  const world = await new World().start(40_000)
  await world.set([0, 0, 0], 1_000)
  await world.expire(15_000)
  await world.cluster.wait(world.client.set(world.key(), new Uint8Array(10_000)))
  await world.cluster.run(15)
  expect(world.removed).toEqual({ expired: 1, evicted: 0 })
})

it('expired pinned entries do not keep new ones out', async () => {
  const world = await new World().start(40_000)
  await world.set([10], 700, { evict: false })
  await world.cluster.run(30)
  await world.set([10], 1_400, { evict: false })
  expect(world.removed).toEqual({ expired: 1, evicted: 0 })
})
