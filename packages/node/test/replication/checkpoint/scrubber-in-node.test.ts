// The scrubber inside a whole node on memory twins, whose store is damaged while the node runs.
import { createMemoryDisk, createSeededRandom, VirtualTime } from '@quorate/runtime'
import { createMemoryStateWorld } from '@quorate/storage'
import { createMemoryNetwork } from '@quorate/transport'
import { describe, expect, it } from 'vitest'
import { createNode } from '../../../src/create-node.ts'
import type { NodeEvent } from '../../../src/event.ts'

const PEER = 'n1:7500'

function singleNode() {
  const time = new VirtualTime()
  const random = createSeededRandom(5)
  const states = createMemoryStateWorld({ timers: time.timers, random })
  const hub = createMemoryNetwork({ timers: time.timers, random })
  const events: NodeEvent[] = []
  // The node itself chooses the directory of its state.
  let directory = ''
  const node = createNode({
    name: 'n1',
    dataDirectory: '/data',
    listen: 'n1:7400',
    peerListen: PEER,
    bootstrap: [{ name: 'n1', address: PEER }],
    shards: 2,
    runtime: {
      clock: time.clock,
      timers: time.timers,
      random,
      disk: createMemoryDisk({ timers: time.timers, random }).disk,
      network: hub.networkFor('n1'),
    },
    openStateStore: (path, dirId) => {
      directory = path
      return states.open(path, dirId)
    },
    settings: { segmentBytes: 65_536, checkpointMsMin: 50, checkpointMsMax: 200, scrubMs: 60_000 },
    log: (event) => events.push(event),
  })
  return { time, states, node, events, directory: () => directory }
}

describe('a running node', () => {
  it("G2: a running node's scrubber quarantines a shard that lost a row, and keeps scrubbing the other shards", async () => {
    const { time, states, node, events, directory } = singleNode()
    await time.until(node.start())
    const scrubbed = () => events.filter(({ code }) => code === 'scrubbed')
    expect(await time.run(300_000, () => scrubbed().some(({ replicas }) => replicas === 3))).toBe(true)
    expect(events.filter(({ code }) => code === 'replica_condemned')).toEqual([])

    const [key] = states.rows(directory()).findLast(([each]) => Buffer.from(each).readUInt32BE(0) === 2) ?? []
    if (key === undefined) throw new Error('shard 2 has no row')
    states.tamper(directory(), key, null)
    const before = scrubbed().length
    expect(await time.run(300_000, () => scrubbed().length > before)).toBe(true)
    const quarantined = events.filter(({ code }) => code === 'replica_condemned')
    expect(quarantined).toMatchObject([{ group: 2, reason: expect.stringMatching(/^scrubber: /) }])
    expect(scrubbed().at(-1)).toMatchObject({ replicas: 2 })
    expect(node.status().shards.map(({ group, state }) => [group, state])).toEqual([
      [0, 'live'],
      [1, 'live'],
      [2, 'condemned'],
    ])
    await time.until(node.stop())
    expect(events.some(({ code }) => code === 'halted')).toBe(false)
  })
})
