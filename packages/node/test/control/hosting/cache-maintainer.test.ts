// The background work on a node's caches: loading after a restart or a snapshot, and following the quota.
import { expect, it } from 'vitest'
import { CacheMaintainer } from '../../../src/control/hosting/cache-maintainer.ts'
import { TestCluster } from '../../support/cluster.ts'
import type { Machine } from '../../support/machine.ts'
import { valueIn } from '../../support/test-client.ts'

const KEYS = 100
const VALUE_BYTES = 2_000
const settings = { checkpointMsMin: 100, checkpointMsMax: 200 }

async function filled(cluster: TestCluster): Promise<void> {
  const client = await cluster.client((await cluster.served()).name)
  await cluster.wait(client.open())
  for (let at = 0; at < KEYS; at++) await cluster.wait(client.set(`key${at}`, 'x'.repeat(VALUE_BYTES)))
}

const cachedBytes = (machine: Machine): number => machine.status()?.memory.entryBytes ?? 0
const holdsAll = (machine: Machine): boolean => cachedBytes(machine) > KEYS * VALUE_BYTES

async function checkpointed(cluster: TestCluster): Promise<void> {
  await cluster.until('all nodes have made a checkpoint', () => cluster.machines.every(holdsAll))
}

it('a restarted node loads its entries without being asked for them, as far as its memory goes', async () => {
  const cluster = new TestCluster({ settings })
  await cluster.formed()
  await filled(cluster)
  await checkpointed(cluster)
  const [large, small] = cluster.followers()
  if (large === undefined || small === undefined) throw new Error('no followers')
  for (const machine of [large, small]) machine.crash({ powerLoss: false })
  large.start()
  small.start({ memory: 50_000 })
  await cluster.until('both have loaded', () => holdsAll(large) && cachedBytes(small) > 40_000)
  expect(cachedBytes(small)).toBeLessThanOrEqual(50_000)
  const client = await cluster.client((await cluster.served()).name)
  expect(valueIn(await cluster.wait(client.get('key7')))).toHaveLength(VALUE_BYTES)
})

it('a follower loads the entries of a snapshot that it has installed', async () => {
  const cluster = new TestCluster({ settings: { ...settings, segmentBytes: 65_536, retainBytes: 65_536 } })
  await cluster.formed()
  const [follower] = cluster.followers()
  if (follower === undefined) throw new Error('no follower')
  follower.crash({ powerLoss: false })
  for (let round = 0; round < 2; round++) await filled(cluster)
  await cluster.until('the others have made a checkpoint', () =>
    cluster.machines.every((one) => (one.status()?.memory.changedBytes ?? 0) === 0),
  )
  follower.start()
  await cluster.until('the follower has loaded', () => holdsAll(follower))
  expect(follower.shard(1)?.snapshotsInstalled).toBe(1)
})

it('a replica whose store has lost a row is quarantined when it loads, and its memory is freed', async () => {
  const cluster = new TestCluster({ settings })
  await cluster.formed()
  await filled(cluster)
  await checkpointed(cluster)
  const [follower] = cluster.followers()
  if (follower === undefined) throw new Error('no follower')
  follower.crash({ powerLoss: false })
  follower.start({
    openStateStore: async (...given) => {
      const store = await follower.states.open(...given)
      const walk = store.walk.bind(store)
      store.walk = async (...request) => {
        const { rows, isWhole } = await walk(...request)
        return { rows: rows.slice(1), isWhole }
      }
      return store
    },
  })
  await cluster.until('it is quarantined', () => follower.saw('replica_condemned').length > 0)
  expect(follower.saw('replica_condemned')).toMatchObject([
    { reason: expect.stringContaining('has 99 entries') },
  ])
  await cluster.until('its cache is empty', () => cachedBytes(follower) === 0)
})

it('a node forces a garbage collection when its caches have shrunk by an eighth, and not for smaller changes', () => {
  const state = { group: 1, stats: { bytes: 0, unservedBytes: 0 }, cache: { bytes: 0 } }
  const hosted = new Map([[1, { shard: { state }, replica: { condition: 'live' } }]])
  const host = { now: () => 0, memory: { quotas: { divide: () => {} } } }
  const collectedAt: number[] = []
  const memory = { collect: () => collectedAt.push(state.cache.bytes / 2 ** 20) }
  const maintainer = new CacheMaintainer(host as never, hosted as never, memory as never)
  for (const mebibytes of [800, 750, 800, 720, 690, 650, 10, 0]) {
    state.cache.bytes = mebibytes * 2 ** 20
    maintainer.divide()
  }
  expect(collectedAt).toEqual([690, 10])
})
