// A near cache that hears nothing of a change, and whose clock is slow, still shows nothing old (rule 28).
import { limits, type PlanChange, slotOf } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { NearWorld, type Program } from '../support/near-world.ts'

/** Nearly the slowest clock that is allowed: its program trusts a grant for 577 ms. */
const SLOW = { rate: 0.26, wallOffsetMs: 0 }

interface Scene {
  readonly near: NearWorld
  readonly reader: Program
  readonly writer: Program
}

/** Returns a cluster in which the key has the value "old", and a reader that remembers it. Both clocks of the reader are slow. */
async function scene(
  key: string,
  options: Parameters<typeof NearWorld.start>[0] = {},
  ttl?: number,
): Promise<Scene> {
  const near = await NearWorld.start(options)
  const [reader, writer] = [await near.reader(), await near.program()]
  const { clock } = reader.process
  reader.process.skew(SLOW)
  Object.assign(clock, { wallMs: () => clock.monotonicMs() })
  await near.wait(writer.cache.set(key, 'old', ttl === undefined ? {} : { ttl }))
  await near.remember(reader, key)
  return { near, reader, writer }
}

/** Tells whether a read that begins now is answered from memory. */
function remembers({ cache, events }: Program, key: string): boolean {
  const before = events.length
  cache.get(key).catch(() => undefined)
  return events.length > before && events.at(-1)?.attempts === 0
}

/** Changes the plan, and waits until the change is accepted. */
async function change(near: NearWorld, wanted: PlanChange): Promise<void> {
  const answer = new Promise((resolve) => near.leader(0).operate({ do: 'change', change: wanted }, resolve))
  expect(await near.wait(answer)).toMatchObject({ ok: true })
}

test("a deposed leader that is partitioned together with its reader does not renew the reader's grants", async () => {
  const { near, reader, writer } = await scene('k')
  const former = near.leader().name
  near.cutOff(former, reader.process.name)
  await near.pass(100)
  expect(remembers(reader, 'k')).toBe(true)
  await near.wait(writer.cache.set('k', 'new'))
  expect(remembers(reader, 'k')).toBe(false)
})

test("if a reader misses a leadership transfer, the new leader waits for the reader's grant to expire", async () => {
  const { near, reader, writer } = await scene('k')
  const former = near.leader()
  await near.wait(reader.cache.get('fresh'))
  near.cutOff(reader.process.name)
  former.transferLeadership([1])
  await near.until(() => near.cluster.served() && near.leader() !== former)
  expect(remembers(reader, 'k')).toBe(true)
  await near.wait(writer.cache.set('k', 'new'))
  expect(remembers(reader, 'k')).toBe(false)
})

test('a write after a slot move waits until no near cache holds the old value', async () => {
  const { near, reader, writer } = await scene('k', { shards: 2 })
  const slot = slotOf(Buffer.from('k'))
  const to = reader.events.at(-1)?.group === 1 ? 2 : 1
  await near.wait(reader.cache.get('{k}fresh'))
  near.cutOff(reader.process.name)
  await change(near, { shards: { do: 'move', to, slots: [slot] } })
  await near.until(() => near.leader(to).slotOwner(to, slot)?.state !== 'none')
  expect(remembers(reader, 'k')).toBe(true)
  await near.until(() => near.leader(to).slotOwner(to, slot)?.state === 'owned')
  await near.wait(writer.cache.set('k', 'new'))
  expect(remembers(reader, 'k')).toBe(false)
})

test('a read reports an entry as expired only after an unreachable near cache has dropped the entry', async () => {
  const { near, reader, writer } = await scene('k', {}, 3_000)
  const entry = await near.wait(writer.cache.getEntry('k'))
  await near.pass((entry?.ttl ?? 0) - 200)
  await near.wait(reader.cache.get('fresh'))
  near.cutOff(reader.process.name)
  await near.pass(220)
  expect(remembers(reader, 'k')).toBe(true)
  expect(await near.wait(writer.cache.get('k'))).toBeUndefined()
  expect(remembers(reader, 'k')).toBe(false)
})

test('eviction spares keys in near caches, and evicts such keys only if no other keys are left', async () => {
  const { near, reader, writer } = await scene('k', { maxBytes: 200_000 })
  const value = 'x'.repeat(10_000)
  for (let at = 0; at < 35; at += 1) await near.wait(writer.cache.set(`cold${at}`, value))
  expect(await near.wait(writer.cache.get('cold0'))).toBeUndefined()
  expect(await near.read(reader, 'k')).toEqual(['old', 'memory'])
  const keys = Array.from({ length: 35 }, (_, at) => `hot${at}`)
  for (const key of keys) {
    expect(await near.time(writer.cache.set(key, value))).toBeLessThan(limits.nearTrustMs)
    await near.remember(reader, key)
  }
  const left = await near.wait(writer.cache.getMany(keys))
  expect(left.size).toBeLessThan(25)
  expect([...(await near.wait(reader.cache.getMany(keys))).keys()]).toEqual([...left.keys()])
})

test('a shard still waits for old near-cache grants after a checkpoint and a restart of all nodes', async () => {
  const { near, reader, writer } = await scene('k')
  for (let second = 0; second < 12; second += 1) {
    await near.pass(1_000)
    await near.read(reader, 'k')
  }
  for (const machine of near.cluster.machines) machine.crash(true)
  for (const { name } of near.cluster.machines) near.cluster.startNode(name)
  await near.until(() => near.cluster.served())
  await near.wait(writer.cache.get('k'))
  expect(near.figures().waits.counts.filter(Boolean)).toEqual([1])
})
