// Which commands protect a key from eviction, and that a repeated run counts once. The server's hit-rate.test.ts counts each way to read.
import { expect, it } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

const VALUE = 'x'.repeat(1_000)
const names = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix}:${at}`)

/** Fills a cache, sends the commands for each of its newest keys, and returns how many of those outlive a flood of other keys. */
async function survivors(commands: (key: string) => string[]): Promise<number> {
  const { cluster, open } = await startNodes(['n1'], 1, { maxBytes: 100_000 })
  const { ask } = await open()
  const write = async (keys: string[]): Promise<void> => {
    for (const key of keys) await ask(`SET ${key} ${VALUE}`)
    await cluster.run(100)
  }
  await write(names('old', 120))
  const keys = names('new', 3)
  await write(keys)
  for (const key of [...keys, ...keys]) await ask(...commands(key))
  await write(names('flood', 120))
  return (await ask(...keys.map((key) => `EXISTS ${key}`))).filter((reply) => reply === ':1').length
}

const inspections = [
  'TYPE',
  'MEMORY USAGE',
  'EXISTS',
  'TTL',
  'PTTL',
  'EXPIRETIME',
  'PEXPIRETIME',
  'OBJECT ENCODING',
]

it('commands that only inspect a key do not protect it from eviction, not even in a transaction that writes', async () => {
  const inspect = (key: string): string[] => inspections.map((name) => `${name} ${key}`)
  expect(await survivors((key) => [...inspect(key), 'MULTI', ...inspect(key), `DEL {${key}}x`, 'EXEC'])).toBe(
    0,
  )
})

it.each([
  ['TOUCH', (key: string) => [`TOUCH ${key}`]],
  ['a read after a TYPE in one program', (key: string) => ['MULTI', `TYPE ${key}`, `STRLEN ${key}`, 'EXEC']],
])('%s protects a key from eviction', async (_, commands) => {
  expect(await survivors(commands)).toBe(3)
})

it('a GETEX whose batch is discarded after a conflict counts once', async () => {
  const { cluster, open } = await startNodes(['n1', 'n2', 'n3'])
  const [writer, reader] = [await open(), await open()]
  await writer.ask('SET {s}other 1')
  await reader.ask('INCRBYFLOAT {s}other 1')
  const leader = await cluster.served()
  // Nothing commits, so the batch meets the SET in the unapplied log.
  cluster.hub.partition((from, to) => !from.startsWith('client') && !to.startsWith('client'))
  writer.send(['SET {s}k 1'])
  await cluster.run(20)
  reader.send(['MULTI', 'GETEX {s}other EX 100', 'GETEX {s}k EX 100', 'EXEC'])
  await cluster.run(20)
  cluster.heal()
  expect((await reader.answers()).slice(-2)).toEqual(['2', '1'])
  expect(leader.shard(1)).toMatchObject({ hits: 2, misses: 0 })
})
