// Only the leader counts reads, so these tests take that knowledge away and then make the cache evict.
import { expect, it } from 'vitest'
import { TestCluster } from '../support/cluster.ts'
import { type TestClient, valueIn } from '../support/test-client.ts'

const VALUE = 'x'.repeat(100)
/** Room for about 200 entries. */
const options = { maxBytes: 35_000 }
const range = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix}${at}`)
const hot = range('hot', 10)

async function connected(cluster: TestCluster): Promise<TestClient> {
  const client = await cluster.client((await cluster.served()).name)
  await cluster.wait(client.open())
  return client
}

async function write(cluster: TestCluster, client: TestClient, keys: readonly string[]): Promise<void> {
  for (const key of keys) await cluster.wait(client.set(key, VALUE))
}

const changes = {
  'a change of leader': async (cluster: TestCluster) => {
    const leader = await cluster.served()
    await cluster.wait(leader.stop())
  },
  'a rolling restart': async (cluster: TestCluster) => {
    for (const machine of cluster.machines) {
      await cluster.wait(machine.stop())
      machine.crash({ powerLoss: false })
      machine.start(options)
      await cluster.converged()
    }
  },
}

it.each(Object.entries(changes))(
  'the oldest keys of a full cache survive %s if they are read often',
  async (_, change) => {
    const cluster = new TestCluster({ settings: { checkpointMsMin: 100, checkpointMsMax: 200 } })
    await cluster.formed(options)
    const before = await connected(cluster)
    await write(cluster, before, hot)
    for (const round of range('round', 8)) {
      await cluster.wait(before.get(...hot))
      await write(cluster, before, range(`${round}.`, 30))
    }
    await change(cluster)
    const after = await connected(cluster)
    const evictions = () => cluster.leader()?.shard(1)?.evictions ?? 0
    const evictedBefore = evictions()
    await write(cluster, after, range('last', 15))
    await cluster.until('the new leader has evicted', () => evictions() >= evictedBefore + 10)
    const missing: string[] = []
    for (const key of hot) if (valueIn(await cluster.wait(after.get(key))) === null) missing.push(key)
    expect(missing).toEqual([])
  },
)
