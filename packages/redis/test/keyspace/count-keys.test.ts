// DBSIZE and INFO keyspace, on real nodes in virtual time.
import type { RawClient } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { assignSlots, type PortTopology } from '../../src/cluster/topology.ts'
import { newClusterClient } from '../support/cluster-clients.ts'
import { TIMEOUT_MS } from '../support/fake-port.ts'
import { modelClient } from '../support/model-client.ts'
import { ModelStore } from '../support/model-store.ts'
import { startNodes } from '../support/node-ports.ts'

const names = Array.from({ length: 60 }, (_, at) => `key:${at}`)
const SETS = names.map((name) => `SET ${name} 1`)

async function startPort(nodes: readonly string[]) {
  const { cluster, open } = await startNodes(nodes, 2)
  const port = await open()
  const raw = port.cache as unknown as RawClient
  const scanKeys = vi.spyOn(raw, 'scanKeys')
  /** Returns the number of slots that the port has listed since the last call. */
  const listedSlots = (): number =>
    scanKeys.mock.calls
      .splice(0)
      .flatMap(([{ slots }]) => slots)
      .reduce((sum, { first, last }) => sum + last - first + 1, 0)
  return { cluster, open, raw, listedSlots, ...port }
}

it('DBSIZE and INFO count each database without listing it, a collection once, and no locks, placeholders or tag state', async () => {
  const { cluster, open, cache, ask, listedSlots } = await startPort(['n1'])
  await cluster.wait(cache.lock('job'))
  await cluster.wait(cache.set('tagged', 1, { tags: ['tag'] }))
  const fields = Array.from({ length: 300 }, (_, at) => `field${at} ${'x'.repeat(50)}`).join(' ')
  await ask(...SETS, `HSET hash ${fields}`, 'WATCH missing')
  const plain = await open({ port: 'plain' })
  await plain.ask(`HSET hash ${fields}`)
  await ask('SELECT 1', 'SET one 1', 'SET brief 1 EX 100')
  expect(await ask('DBSIZE', 'SELECT 2', 'DBSIZE', 'SELECT 0', 'DBSIZE')).toEqual([
    ':2',
    '+OK',
    ':0',
    '+OK',
    ':62',
  ])
  expect(await ask('INFO keyspace')).toEqual([
    '# Keyspace',
    'db0:keys=62,expires=0,avg_ttl=0',
    'db1:keys=2,expires=1,avg_ttl=0',
  ])
  expect(await plain.ask('INFO keyspace')).toEqual(['# Keyspace', 'db0:keys=1,expires=0,avg_ttl=0'])
  expect(listedSlots()).toBe(0)
})

it('DBSIZE stays right while slots move to a new shard, and right after a restart', async () => {
  const { cluster, cache, ask } = await startPort(['n1'])
  await ask(...SETS, 'SET brief 1 EX 1000')
  const sizes = new Set<string>()
  await cluster.wait(cache.admin.apply({ shards: { do: 'add' } }))
  const hasMoved = (): boolean => cluster.machine('n1').shard(3)?.slots === 5_461
  expect(hasMoved()).toBe(false)
  for (let asked = 0; asked < 1_000 && !hasMoved(); asked += 1) {
    for (const size of await ask('DBSIZE')) sizes.add(size)
    await cluster.run(20)
  }
  expect(hasMoved()).toBe(true)
  await cluster.run(1_000)
  cluster.machine('n1').crash({ powerLoss: false })
  cluster.machine('n1').start({ allowAdmin: true })
  await cluster.served()
  expect([...sizes, ...(await ask('DBSIZE'))]).toEqual([':61', ':61'])
})

it('DBSIZE and INFO keyspace list the keys while a shard is still counting its stored keys', async () => {
  const { ask, raw } = await startPort(['n1'])
  await ask(...SETS, 'WATCH missing', 'SELECT 1', 'SET brief 1 EX 100')
  vi.spyOn(raw, 'countKeys').mockResolvedValue(null)
  expect(await ask('DBSIZE', 'INFO keyspace')).toEqual([
    ':1',
    '# Keyspace',
    'db0:keys=60,expires=0,avg_ttl=0',
    'db1:keys=1,expires=1,avg_ttl=0',
  ])
})

it.each([
  [10_000, 1],
  [10_001, 10_001],
])('if a count of %i keys may include expired keys, DBSIZE is %i', async (keys, size) => {
  const store = new ModelStore()
  store.write([['live', 1]])
  store.countKeys = async () => [{ database: 0, keys, expiring: keys, isExact: false }]
  expect(await modelClient(store).send('dbsize')).toBe(size)
})

it('on the cluster port, the counts of all nodes add up to the keys', async () => {
  const store = new ModelStore()
  store.write(names.map((name) => [name, 1]))
  let [sizes, reported] = [0, 0]
  for (const ranges of assignSlots([true, true, true])) {
    const topology = () => ({ own: { ranges }, endpoints: [] }) as unknown as PortTopology
    const { send } = modelClient(store, { clusterClient: newClusterClient(), topology })
    sizes += Number(await send('dbsize'))
    reported += Number(/db0:keys=(\d+)/.exec(String(await send('info', 'keyspace')))?.[1])
  }
  expect([sizes, reported]).toEqual([60, 60])
})

it('a plain INFO answers early with an estimate while the cluster is away, because libraries send it when they connect', async () => {
  const { cluster, ask } = await startPort(['n1'])
  cluster.machine('n1').crash({ powerLoss: false })
  const before = cluster.time.nowMs
  expect(await ask('INFO')).toContain('db0:keys=7,expires=0,avg_ttl=0')
  expect(cluster.time.nowMs - before).toBeLessThan(TIMEOUT_MS)
})
