// What a client does so that no node runs a read for which nobody waits (rule 54).
import { decodeClientFrame } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { connect } from '../../src/index.ts'
import { createFakeCluster } from '../support/fake-cluster.ts'
import { ending } from '../support/scripted.ts'

/** Connects to a cluster whose leader sends keepalives, but answers no read. */
async function withBusyLeader() {
  const cluster = await createFakeCluster({ shards: 1 })
  const { time, runtime, nodes } = cluster
  const cache = await time.until(connect(cluster.addresses, { runtime }))
  await time.until(cache.set('key', 1))
  const busy = nodes.find(({ address }) => address === cluster.group(1).leader)
  /** The remaining time of each lease read that the leader has got. The client's own probes are plain reads. */
  const times: (number | undefined)[] = []
  cluster.intercept = (bytes, connection) => {
    const frame = decodeClientFrame(bytes)
    if (frame.type !== 'requests' || !busy.connections.has(connection)) return false
    for (const { how, remainingMs } of frame.requests)
      if (how?.consistency === 'lease') times.push(remainingMs)
    return true
  }
  for (let ms = 200; ms <= 6_000; ms += 200)
    time.timers.after(ms, () =>
      cluster.send(busy, { type: 'replies', mapEpoch: cluster.map.epoch, replies: [] }),
    )
  return { cluster, cache, busy, times }
}

it('a busy leader gets a request of reads once, with the longest remaining time', async () => {
  const { cluster, cache, times } = await withBusyLeader()
  const reads = [3_000, 6_000, 4_000].map((timeout) =>
    ending(cache.get('key', { consistency: 'lease', timeout })),
  )
  await cluster.time.until(Promise.all(reads))
  expect(times).toEqual([6_000])
})

it('a read that waits at a former leader still finds the new one', async () => {
  const { cluster, cache, busy } = await withBusyLeader()
  const read = cache.get('key')
  await cluster.time.run(2_000)
  cluster.group(1).leader = cluster.nodes.find((node) => node !== busy).address
  expect(await cluster.time.until(read)).toBe(1)
})
