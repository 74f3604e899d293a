// A write that waits for a session can get a sequence number elsewhere meanwhile. When that session opens, the write must not get a second
// number, under which it would be executed again (docs/correctness.md, rule 18).
import { FEATURE_SLOT_MOVES, slotOf } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { connect } from '../src/index.ts'
import { createFakeCluster } from './support/fake-cluster.ts'

const slot = slotOf(Buffer.from('n'))

async function start() {
  const cluster = await createFakeCluster({ shards: 2 })
  const { time } = cluster
  cluster.features |= FEATURE_SLOT_MOVES
  const wall = { aheadMs: 0 }
  const clock = { ...time.clock, wallMs: () => time.clock.wallMs() + wall.aheadMs }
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
  return { cluster, cache, wall, shard, increment }
}

test('a write is applied once if the wall clock goes back while it waits for a session', async () => {
  const { cluster, cache, wall, increment } = await start()
  await cluster.time.until(cache.set('n', 0))
  wall.aheadMs = 3_600_000
  expect(await increment(() => (wall.aheadMs = 0))).toBe(1)
})

test('a write is applied once if its slot moves while it waits for a session', async () => {
  const { cluster, cache, shard: from, increment } = await start()
  const closings: string[] = []
  cache.on('reconnecting', ({ code }) => closings.push(code))
  const to = 3 - from
  const count = await increment(() => {
    cluster.serves = (group) => group === to
    const hints = [{ from, to, leader: cluster.group(to).leader, slots: [slot] }]
    cluster.send(cluster.node(0), { type: 'hints', hints })
  })
  expect(count).toBe(1)
  // The client's assertion against a second number would close the connection with this code.
  expect(closings).not.toContain('BAD_FRAME')
})
