// Real clients beside a greedy one, on real nodes (rule 31).
import { expect, test } from 'vitest'
import { NearWorld, type Program } from '../support/near-world.ts'

const SYNC_MS = 10
/** Writes that are not throttled take a few syncs, however many they are. */
const PROMPT_MS = 4 * SYNC_MS
const LARGE = new Uint8Array(500_000)

/** Returns a cluster with slow disks, and a client that has a session. */
async function start(): Promise<{ near: NearWorld; greedy: Program; first: string }> {
  const near = await NearWorld.start({ shards: 1 })
  const greedy = await near.program({ nearCacheBytes: 100_000, consistency: 'lease' })
  await near.wait(greedy.cache.set('a', 0))
  for (const machine of near.cluster.machines) machine.setDiskLatency(SYNC_MS, SYNC_MS)
  return { near, greedy, first: 'a' }
}

/** Sends twenty requests to the shard of `key`, two of which fill a node's port. Resolves with the end of them all. */
async function flood(near: NearWorld, { cache }: Program, key: string): Promise<{ done: Promise<unknown> }> {
  const writes: Promise<unknown>[] = []
  while (writes.push(cache.set(`{${key}}large`, LARGE)) < 20) await near.pass(0.1)
  return { done: Promise.all(writes) }
}

test('a light client does not slow down a client that has a thousand small writes in flight', async () => {
  const { near, greedy, first } = await start()
  const light = await near.program()
  await near.wait(light.cache.get(first))
  const writes: Promise<unknown>[] = []
  while (writes.length < 1_000) {
    for (let count = 0; count < 200; count += 1)
      writes.push(greedy.cache.set(`${writes.length}`, 'x'.repeat(128)))
    await near.pass(0.1)
  }
  expect(await near.time(Promise.all(writes))).toBeLessThan(PROMPT_MS)
})

test("a write does not wait for a greedy client's queue, even if it must invalidate that client's near cache", async () => {
  const { near, greedy, first } = await start()
  const writer = await near.program()
  await near.wait(writer.cache.set(first, 'old'))
  await near.remember(greedy, first)
  const { done } = await flood(near, greedy, first)
  // The write can queue behind the greedy requests that were admitted before it, so it takes up to five syncs, depending on the seed.
  expect(await near.time(writer.cache.set(first, 'new'))).toBeLessThan(5 * SYNC_MS)
  expect(await near.time(done)).toBeGreaterThan(10 * SYNC_MS)
  expect(await near.wait(greedy.cache.get(first))).toBe('new')
})
