// What a small change of a long string puts into the log, on real nodes in virtual time.
import { expect, it, vi } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

vi.setConfig({ testTimeout: 60_000 })

/** The log writes whole blocks of 4 KiB. */
const TWO_BLOCKS = 8_192

async function withString(length: number) {
  // The default settings have segments that no edit fills.
  const { cluster, open } = await startNodes(['n1'], 1, { settings: {} })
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

it('a large program also logs only the parts that it touches', async () => {
  const { loggedBy } = await withString(100_000)
  const inLargeProgram = `EVAL "redis.call('append',KEYS[1],'x') return #redis.call('get','{k}large')" 1 k`
  // The first run also logs what is done only once for a client.
  await loggedBy('SETRANGE {k}large 3200000 x', inLargeProgram)
  expect(await loggedBy(inLargeProgram)).toBeLessThanOrEqual(TWO_BLOCKS)
})
