// The route of a SET in the databases 16 to 31 depends on no estimate of their sizes.
import { expect, it, vi } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

const value = (length: number): string => 'x'.repeat(length)

/** Each database has a quota of 100 kB. The port is told `bytesMax` instead, so that the tests need not write 32 MiB. */
async function start(bytesMax = 400_000_000) {
  const { cluster, open } = await startNodes(['n1'], 1, { maxBytes: 200_000 })
  const { cache } = await open()
  const map = { ...cache.shardMap(), bytesMax }
  vi.spyOn(cache, 'shardMap').mockReturnValue(map)
  const calls: string[] = []
  for (const name of ['writeInOrder', 'runProgram']) {
    const call = cache[name].bind(cache)
    cache[name] = (...args: unknown[]) => (calls.push(name), call(...args))
  }
  const openIn = (database: number) =>
    open({ database, cache, topologyOf: () => map, largestDatabaseBytes: bytesMax / 2 })
  const evictIn16 = async (): Promise<void> => {
    const redis = { policies: { 16: 'allkeys-lru' } } as const
    await cluster.wait(cluster.machine('n1').node.operate({ do: 'change', change: { redis } }))
    await cluster.run(3_000)
  }
  return { cluster, calls, openIn, evictIn16 }
}

it('the SETs of all connections to an empty database beside a full one share one native call', async () => {
  const { calls, openIn } = await start()
  const [full, one, other] = [await openIn(16), await openIn(17), await openIn(17)]
  expect(await full.ask(`SET a ${value(60_000)}`, `SET z ${value(39_000)}`)).toEqual(['+OK', '+OK'])
  expect(await full.ask(`SET b ${value(2_000)}`)).toEqual([
    expect.stringMatching(/^-OOM .*--eviction-policy 0=allkeys-lru/),
  ])
  calls.length = 0
  one.send(['SET a 1', 'SET b 2 EX 100'])
  other.send(['SETEX c 100 3'])
  expect([await one.answers(), await other.answers()]).toEqual([['+OK', '+OK'], ['+OK']])
  expect(calls).toEqual(['writeInOrder'])
  expect(await one.ask('MGET a b c')).toEqual(['*3', '1', '2', '3'])
})

it('SETs stay native in a full database that evicts', async () => {
  const { calls, openIn, evictIn16 } = await start()
  await evictIn16()
  const { ask } = await openIn(16)
  for (const key of ['a', 'b', 'c']) await ask(`SET ${key} ${value(28_000)}`)
  for (let at = 0; at < 40; at += 1) expect(await ask(`SET k${at} ${value(1_000)}`)).toEqual(['+OK'])
  expect(new Set(calls)).toEqual(new Set(['writeInOrder']))
  expect(await ask('DBSIZE')).not.toEqual([':43'])
})

it('an overwrite in a full database succeeds as a program, and the next SET that fits is native', async () => {
  const { calls, openIn } = await start()
  const { ask } = await openIn(16)
  await ask(`SET a ${value(60_000)}`)
  expect(await ask(`SET a ${value(50_000)}`)).toEqual(['+OK'])
  expect(await ask(`SET b ${value(20_000)}`)).toEqual(['+OK'])
  expect(calls).toEqual(['writeInOrder', 'writeInOrder', 'runProgram', 'writeInOrder'])
})

it('a pending overwrite gives no OOM to a command that fits', async () => {
  const { openIn } = await start()
  const [setter, appender] = [await openIn(16), await openIn(16)]
  await setter.ask(`SET a ${value(45_000)}`)
  setter.send([`SET a ${value(45_000)}`])
  appender.send([`APPEND b ${value(20_000)}`])
  expect([await setter.answers(), await appender.answers()]).toEqual([['+OK'], [':20000']])
})

it('an overwrite evicts nothing from a small database', async () => {
  const { cluster, openIn, evictIn16 } = await start(200_000)
  await evictIn16()
  const { ask } = await openIn(16)
  for (const line of ['SET small 1', `SET a ${value(60_000)}`, `SET a ${value(60_000)}`]) await ask(line)
  await cluster.run(1_000)
  expect(await ask('EXISTS small a')).toEqual([':2'])
})
