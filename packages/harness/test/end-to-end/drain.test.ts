// A node whose shards have moved away may end at any time: clients find the new hosts without waiting for a map.
import { describe, expect, it } from 'vitest'
import { BACKOFF_MS_MIN } from '../../../client/src/limits.ts'
import { DrainScenario } from '../../src/simulator/seed/drain.ts'

const SHARDS = 8

describe('draining a node that is killed right afterwards', () => {
  it.each([
    ['one of three replicas moves', ['n2', 'n3', 'n4'], BACKOFF_MS_MIN],
    // All members but the new one go, and it is elected only after a silence.
    ['all replicas move', ['n4'], 1_000],
  ])(
    'if %s during a drain, no operation fails or waits for a map',
    async (_, nodes, slowestMs) => {
      const drain = new DrainScenario(SHARDS, 5)
      await drain.start()
      const { time } = drain.world
      const [busy, idle] = [await drain.connect('c1'), await drain.connect('c2')]
      await time.until(Promise.all([drain.use(busy), drain.use(idle)]))
      const before = drain.mapsOf('c2')
      let moved = false
      const using = drain.use(busy, () => moved)
      await drain.move(nodes)
      drain.cluster.crashNode('n1', { powerLoss: false })
      moved = true
      const load = await time.until(using)
      const first = await time.until(drain.use(idle))
      expect([...load.failures, ...first.failures]).toEqual([])
      // An operation that has to fetch a map backs off meanwhile.
      expect(first.slowestMs).toBeLessThan(BACKOFF_MS_MIN)
      expect(load.slowestMs).toBeLessThan(slowestMs)
      // Only the new node can need a new connection. While it leads nothing, the seed decides whether the client tries it.
      expect(drain.mapsOf('c2').welcomes - before.welcomes).toBe(1)
    },
    120_000,
  )
})
