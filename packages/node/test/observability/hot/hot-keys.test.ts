// What a node reports of its busiest and largest keys, in a cluster of real nodes.
import {
  COLLECTION_HEADER_BYTES,
  encodeOwnerRecord,
  ownerKey,
  pageKey,
  slotOf,
  writeCollectionHeader,
} from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { prefixesOf } from '../../../src/observability/hot/key-name.ts'
import { TestCluster } from '../../support/cluster.ts'
import { bytes as bytesOf, ProgramWorld, put } from '../../support/program-world.ts'
import { written } from '../../support/test-client.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

const text = (bytes: Uint8Array | undefined): string => Buffer.from(bytes ?? []).toString()

it('the prefixes of a key end at its first and second separator', () => {
  expect(['a:b:c:d', 'a/b', 'a', ':'].map((name) => prefixesOf(name, ''))).toEqual([
    ['a:', 'a:b:'],
    ['a/'],
    [],
    [':'],
  ])
})

it('below a prefix, only later separators count, and the prefix may follow that of a Redis database', () => {
  const names = ['k:k:a:b:c:d', 'k:k:a', 'x:k:k:a', '\0db16\0{16}k:k:a:b', '\0db3\0k:k:']
  expect(names.map((name) => prefixesOf(name, 'k:k:'))).toEqual([
    ['k:k:', 'k:k:a:', 'k:k:a:b:'],
    ['k:k:'],
    null,
    ['\0db16\0{16}k:k:', '\0db16\0{16}k:k:a:'],
    ['\0db3\0k:k:'],
  ])
})

it('samples of up to four prefixes run side by side, and each counts the reads, misses and writes below its own', async () => {
  const world = await ProgramWorld.start()
  const { node } = world.leader
  const reports = Promise.all(['', 'a:x:', 'c', 'd'].map((prefix) => node.hotKeys(1_000, prefix)))
  await expect(node.hotKeys(1_000, 'e')).rejects.toThrow('4 samples of other prefixes are running')
  await world.wait(world.native.set('a:x:y:1', 'x'))
  await world.wait(world.native.get('a:x:y:1', 'a:x:z:1', 'b:1', 'b:2'))
  const rows = (await world.wait(reports)).map(({ accesses }) =>
    accesses.map(({ prefix, reads, misses, writes }) => `${text(prefix)} ${reads} ${misses} ${writes}`),
  )
  expect(rows).toEqual([
    ['b: 2 2 0', 'a: 2 1 1', 'a:x: 2 1 1'],
    ['a:x: 2 1 1', 'a:x:z: 1 1 0', 'a:x:y: 1 0 1'],
    [],
    [],
  ])
  expect(node.hotKeyCounts()).toBeNull()
})

it('a leader counts key accesses only during a hotKeys call, and reports its largest keys and prefixes', async () => {
  const cluster = new TestCluster()
  const leader = await cluster.formed()
  const { node } = leader
  if (node === null) throw new Error('it does not run')
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  const set = async (key: string, value: string): Promise<void> =>
    expect(written(await cluster.wait(client.set(key, value)))).toBe(true)
  for (let at = 0; at < 250; at += 1) await set(`small:${at}`, 'x')
  for (const [at, key] of ['big:a', 'big:b', 'big:c'].entries()) await set(key, 'x'.repeat(50_000 - at))
  const counted = node.hotKeys(3_000)
  // A second request meanwhile waits for the same report.
  const same = node.hotKeys(60_000)
  for (let at = 0; at < 9; at += 1) await cluster.wait(client.get('small:7'))
  for (let at = 0; at < 4; at += 1) await set('small:8', 'y')
  const report = await cluster.wait(counted)
  expect(await same).toBe(report)
  expect(report).toMatchObject({ shards: [1], operations: 13, entries: 253, entriesSeen: 253 })
  expect(report.seconds).toBeCloseTo(3, 0)
  expect(report.busiestKeys.map(({ key, operations }) => [text(key), operations])).toEqual([
    ['small:7', 9],
    ['small:8', 4],
  ])
  expect(report.busiestPrefixes.map(({ prefix, operations }) => [text(prefix), operations])).toEqual([
    ['small:', 13],
  ])
  expect(report.largestKeys.slice(0, 3).map(({ key }) => text(key))).toEqual(['big:a', 'big:b', 'big:c'])
  expect(report.largestKeys[0]?.bytes).toBe(50_000 + 5 + 64)
  expect(report.largestPrefixes.map(({ prefix }) => text(prefix))).toEqual(['big:', 'small:'])
  expect(report.largestPrefixes[0]?.bytes).toBeCloseTo(150_000, -3)
  await cluster.wait(client.get('small:7'))
  expect((await cluster.wait(node.hotKeys(100))).operations).toBe(0)
})

it("a client's status request samples the slots for one second, and the result expires", async () => {
  const cluster = new TestCluster()
  const leader = await cluster.formed()
  const { node } = leader
  if (node === null) throw new Error('the leader does not run')
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  const traffic = async () => (await cluster.wait(client.status())).traffic
  expect(await traffic()).toBeUndefined()
  // A sample of keys that ends meanwhile must not end the sample of slots.
  await cluster.wait(node.hotKeys(10))
  for (let at = 0; at < 30; at += 1) await cluster.wait(client.get('busy'))
  await cluster.wait(client.set('quiet', 'x'))
  await cluster.wait(node.hotKeys(1_000))
  await cluster.wait(client.get('late'))
  expect(await traffic()).toEqual([
    { shard: 1, perSecond: 31, busySlots: [{ slot: slotOf(bytesOf('busy')), perSecond: 30 }] },
  ])
  await cluster.wait(node.hotKeys(11_500))
  expect(await traffic()).toBeUndefined()
})

it('a follower reports no hot keys, and a stopping node ends a running count early', async () => {
  const cluster = new TestCluster()
  await cluster.formed()
  const [follower] = cluster.followers()
  const node = follower?.node
  if (node == null) throw new Error('it does not run')
  expect(await cluster.wait(node.hotKeys(100))).toMatchObject({ shards: [], entries: 0, largestKeys: [] })
  const counted = node.hotKeys(60_000)
  await cluster.wait(node.stop())
  expect((await cluster.wait(counted)).seconds).toBeLessThan(10)
  await expect(node.hotKeys(100)).rejects.toThrow('is not running')
})

/** Writes a collection whose pages count as 100 bytes each. */
async function writeCollection(world: ProgramWorld, number: number, pages: number): Promise<void> {
  const key = `list:${number}`
  const [slot, id] = [slotOf(bytesOf(key)), new Uint8Array(8).fill(number)]
  const head = new Uint8Array(COLLECTION_HEADER_BYTES)
  writeCollectionHeader(head, { type: 'list', id, length: pages, pageBytes: 100 * pages })
  const effects = [
    put(key, head),
    put(ownerKey(slot, id), encodeOwnerRecord({ key: bytesOf(key), isDead: false, keepUntil: 0 })),
    ...Array.from({ length: pages }, (_, at) => put(pageKey(slot, id, at), 'twelve bytes')),
  ]
  expect(await world.wait(world.write(key, () => ({ effects })))).toBe('OK')
}

it('a hot key report counts a collection as one entry, exactly after a whole sample and approximately after a part', async () => {
  const world = await ProgramWorld.start()
  for (let number = 1; number <= 40; number += 1) await writeCollection(world, number, 30)
  expect(world.shard.keys).toBe(40 * 32)
  expect(await world.wait(world.leader.node.hotKeys(3_000))).toMatchObject({ entries: 40, entriesSeen: 40 })
  const { entries, entriesSeen } = await world.wait(world.leader.node.hotKeys(10))
  expect(entriesSeen).toBeLessThan(40)
  expect(entries).toBeOneOf([39, 40, 41, 42])
})

it('a hot key report has at least as many entries as its sample, although entries are deleted meanwhile', async () => {
  const world = await ProgramWorld.start()
  for (const key of ['a', 'b']) await world.wait(world.native.set(key, 'x'))
  const counted = world.leader.node.hotKeys(3_000)
  await world.cluster.run(1_000)
  await world.wait(world.native.del('a'))
  expect(await world.wait(counted)).toMatchObject({ entries: 2, entriesSeen: 2 })
})
