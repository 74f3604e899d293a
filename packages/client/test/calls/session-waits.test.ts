// A write that waits for a session can get a sequence number elsewhere meanwhile. When that session opens, the write must not get a second
// number, under which it would be executed again (docs/correctness.md, rule 18).
import { slotOf } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { connect } from '../../src/index.ts'
import { createFakeCluster } from '../support/fake-cluster.ts'

const slot = slotOf(Buffer.from('n'))

async function start() {
  const cluster = await createFakeCluster({ shards: 2 })
  const { time } = cluster
  const wall = { aheadMs: 0 }
  const stall = { ms: 0 }
  const clock = {
    wallMs: () => time.clock.wallMs() + wall.aheadMs,
    monotonicMs: () => time.clock.monotonicMs() + stall.ms,
  }
  const cache = await time.until(connect(cluster.addresses, { runtime: { ...cluster.runtime, clock } }))
  const shard = cluster.map.slots[slot]

  /** Increments `n`. Its shard opens no session for 2 s, and the answers to commands are lost for 20 s. */
  const increment = async (meanwhile: () => void): Promise<number> => {
    const startMs = time.nowMs
    cluster.script = ({ group, section }, { address }) => {
      const elapsedMs = time.nowMs - startMs
      if (address !== cluster.group(group).leader || elapsedMs > 20_000) return 'serve'
      if (section.kind === 'openSession') return group === shard && elapsedMs < 2_000 ? 'silent' : 'serve'
      cluster.apply(cluster.group(group), section)
      return 'silent'
    }
    const counted = cache.incr('n', 1, { timeout: 60_000 })
    await time.run(100)
    meanwhile()
    return time.until(counted, 60_000)
  }
  const moveSlot = (): void => {
    const to = 3 - shard
    cluster.serves = (group) => group === to
    const hints = [{ from: shard, to, leader: cluster.group(to).leader, slots: [slot] }]
    cluster.send(cluster.node(0), { type: 'hints', hints })
  }
  return { cluster, cache, wall, stall, shard, increment, moveSlot }
}

test('a write is applied once if the wall clock goes back while it waits for a session', async () => {
  const { cluster, cache, wall, increment } = await start()
  await cluster.time.until(cache.set('n', 0))
  wall.aheadMs = 3_600_000
  expect(await increment(() => (wall.aheadMs = 0))).toBe(1)
})

test('a write is applied once if its slot moves while it waits for a session', async () => {
  const { cache, increment, moveSlot } = await start()
  const closings: string[] = []
  cache.on('reconnecting', ({ code }) => closings.push(code))
  expect(await increment(moveSlot)).toBe(1)
  // The client's assertion against a second number would close the connection with this code.
  expect(closings).not.toContain('BAD_FRAME')
})

test('a write that began while the event loop was blocked follows its slot away from a leaderless shard', async () => {
  const { cluster, cache, stall, shard, moveSlot } = await start()
  cluster.script = ({ group }) =>
    group === shard ? { type: 'refused', code: 'NO_LEADER', leader: null } : 'serve'
  const counted = cache.incr('n')
  stall.ms = 300
  await cluster.time.run(100)
  moveSlot()
  expect(await cluster.time.until(counted)).toBe(1)
})
