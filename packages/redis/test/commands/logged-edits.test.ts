// What a small change of a long string puts into the log, on real nodes in virtual time.
import { META_GROUP, SPLICE_RANGES_LEVEL } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { formatOf } from '../../../node/test/support/directory-format.ts'
import { startNodes } from '../support/node-ports.ts'

vi.setConfig({ testTimeout: 60_000 })

/** The log writes whole blocks of 4 KiB. */
const TWO_BLOCKS = 8_192

async function withString(length: number, initialLevel = SPLICE_RANGES_LEVEL, names = ['n1']) {
  const { cluster, open } = await startNodes(names, 1, { settings: { initialLevel, levelMin: initialLevel } })
  const port = await open()
  await port.ask(`SETRANGE k ${length - 1} x`)
  const written = (): number => cluster.leader()?.node.measures()?.log.bytesWritten ?? NaN
  const loggedBy = async (...commands: string[]): Promise<number> => {
    const before = written()
    expect((await port.ask(...commands)).filter((reply) => reply.startsWith('-'))).toEqual([])
    return written() - before
  }
  return { ...port, cluster, loggedBy }
}

/** Sets a bit in each seventh of the string, as a Bloom filter does for an item. */
const addItem = (length: number, bit = 7): string[] => [
  'MULTI',
  ...Array.from({ length: 7 }, (_, at) => `SETBIT k ${8 * Math.floor((at * length) / 7) + bit} 1`),
  'EXEC',
]

it.each([1_000_000, 1_200_000])(
  'a string of %i bytes logs only the parts that a command touches',
  async (length) => {
    const { ask, loggedBy } = await withString(length)
    expect(await loggedBy(...addItem(length))).toBeLessThanOrEqual(TWO_BLOCKS)
    expect(await loggedBy('APPEND k one')).toBeLessThanOrEqual(TWO_BLOCKS)
    expect(await loggedBy(`SETRANGE k ${length + 3} two`)).toBeLessThanOrEqual(TWO_BLOCKS)
    const expected = Buffer.alloc(length + 6)
    expected.write('xonetwo', length - 1)
    for (let at = 0; at < 7; at += 1) expected[Math.floor((at * length) / 7)] = 1
    expect((await ask('GET k'))[0] === expected.toString()).toBe(true)
  },
)

it('a watcher sees one change for all ranges of a splice', async () => {
  const { cluster, cache, ask } = await withString(20_000)
  const watch = cache.watch({ key: 'k' })
  await cluster.wait(watch.ready)
  await ask(...addItem(20_000), 'SET k last')
  const changes = watch[Symbol.asyncIterator]()
  await cluster.wait(changes.next())
  expect((await cluster.wait(changes.next())).value).toMatchObject({ value: 'last' })
})

it('an upgraded cluster logs one range and keeps its level, until the level is raised', async () => {
  const { cluster, cache, loggedBy } = await withString(100_000, SPLICE_RANGES_LEVEL - 1, ['n1', 'n2', 'n3'])
  const levels = (): unknown[] => cluster.machines.map((one) => one.status()?.level?.cluster)
  const inLargeProgram = `EVAL "redis.call('append',KEYS[1],'x') return #redis.call('get','{k}large')" 1 k`
  await loggedBy('SETRANGE {k}large 3200000 x')
  expect(await loggedBy(...addItem(100_000))).toBeGreaterThan(80_000)
  expect(await loggedBy(inLargeProgram)).toBeGreaterThan(80_000)
  await cluster.run(1_500)
  expect(levels()).toEqual(Array(3).fill(SPLICE_RANGES_LEVEL - 1))

  await cluster.wait(cache.admin.apply({ level: SPLICE_RANGES_LEVEL }))
  await cluster.run(1_000)
  expect(await loggedBy(...addItem(100_000, 6))).toBeLessThanOrEqual(TWO_BLOCKS)
  expect(await loggedBy(inLargeProgram)).toBeLessThanOrEqual(TWO_BLOCKS)
  await cluster.converged()
})

it('a follower that has missed the raise raises its format for the first splice with several ranges', async () => {
  const { cluster, loggedBy } = await withString(100_000, SPLICE_RANGES_LEVEL - 1, ['n1', 'n2', 'n3'])
  for (const [group, to] of [
    [META_GROUP, 'n1'],
    [1, 'n2'],
  ] as const)
    await cluster.until(`${to} leads group ${group}`, () => {
      const leader = cluster.leader(group)
      if (leader?.name !== to) void leader?.node?.operate({ do: 'transfer', group, to })
      return leader?.name === to
    })
  const [n1, n2, n3] = [cluster.machine('n1'), cluster.machine('n2'), cluster.machine('n3')]
  cluster.hub.partition((from, to) => [from, to].toSorted().join() === 'n1,n3')
  await cluster.wait(n1.node.operate({ do: 'change', change: { level: SPLICE_RANGES_LEVEL } }))
  await cluster.until('the leader has the new format', () => formatOf(n2) === '11')
  await loggedBy('SETBIT k 1 1')
  await cluster.converged()
  expect(formatOf(n3)).toBe('8')
  await loggedBy(...addItem(100_000))
  await cluster.converged()
  expect([n3.status()?.level?.cluster, formatOf(n3)]).toEqual([SPLICE_RANGES_LEVEL - 1, '9'])
})
