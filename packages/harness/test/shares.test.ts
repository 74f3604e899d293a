// Real clients beside a greedy one, on real nodes (rule 31).
import { encodeKey, slotOf } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { NearWorld, type Program } from './near-world.ts'

const SYNC_MS = 10
/** Writes that wait for no share take a few syncs, however many they are. */
const PROMPT_MS = 4 * SYNC_MS
const LARGE = new Uint8Array(40_000)

/** Returns a cluster whose two shards have different leaders, and a key of each shard. */
async function twoLeaders(): Promise<{ near: NearWorld; greedy: Program; first: string; second: string }> {
  const near = await NearWorld.start({ shards: 2 })
  const greedy = await near.program({ nearCacheBytes: 100_000, consistency: 'lease' })
  if (near.leader(1) === near.leader(2)) near.leader(2).transferLeadership([2])
  await near.pass(500)
  expect(near.leader(1)).not.toBe(near.leader(2))
  const { slots } = greedy.cache.shardMap()
  const keyIn = (group: number): string =>
    ['a', 'b', 'c', 'd', 'e', 'f'].find((key) => slots[slotOf(encodeKey(key))] === group) ?? ''
  await near.wait(greedy.cache.set(keyIn(1), 0))
  for (const machine of near.cluster.machines) machine.setDiskLatency(SYNC_MS, SYNC_MS)
  return { near, greedy, first: keyIn(1), second: keyIn(2) }
}

/** Sends twenty requests to the shard of `key`, each of which fills the smallest window. Resolves with the end of them all. */
async function flood(near: NearWorld, { cache }: Program, key: string): Promise<{ done: Promise<unknown> }> {
  const writes: Promise<unknown>[] = []
  while (writes.push(cache.set(`{${key}}large`, LARGE)) < 20) await near.pass(0.1)
  return { done: Promise.all(writes) }
}

test('a client that is alone at its leader is held back only while clients of another leader ask', async () => {
  const { near, greedy, first, second } = await twoLeaders()
  const floodMs = async (): Promise<number> => near.time((await flood(near, greedy, first)).done)
  expect(await floodMs()).toBeLessThan(PROMPT_MS)
  const others = [await near.program(), await near.program()]
  for (let round = 0; round < 10; round += 1) {
    await near.wait(Promise.all(others.map(({ cache }) => cache.incr(second))))
    await near.pass(20)
  }
  expect(await floodMs()).toBeGreaterThan(2 * PROMPT_MS)
  await near.pass(6_000)
  expect(await floodMs()).toBeLessThan(PROMPT_MS)
})

test('a write does not wait for the queue of a greedy client, even if that client has to forget the key', async () => {
  const { near, greedy, first } = await twoLeaders()
  const writer = await near.program()
  await near.wait(writer.cache.set(first, 'old'))
  await near.remember(greedy, first)
  const { done } = await flood(near, greedy, first)
  expect(await near.time(writer.cache.set(first, 'new'))).toBeLessThan(PROMPT_MS)
  expect(await near.time(done)).toBeGreaterThan(PROMPT_MS)
  expect(await near.wait(greedy.cache.get(first))).toBe('new')
})
