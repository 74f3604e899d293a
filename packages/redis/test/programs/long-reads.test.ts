// Reads are served beside a slow script, and also if they are too long or too large for their leader.
import type { RawClient } from '@quorate/protocol'
import { createSeededRandom } from '@quorate/runtime'
import { expect, it, vi } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

const loop = (times: number): string => `for i=1,${times} do local n=i+i+i end`

it.each([0, 16])(
  'in database %i, the reads of other connections go on while a writing script runs',
  async (database) => {
    const { cluster, open } = await startNodes(['n1'])
    const writer = await open({ database })
    const reader = await open({ database, cache: writer.cache })
    const slow = `EVAL "${loop(5e6)} return redis.call('incr',KEYS[1])" 1 {k}n`
    await writer.ask('SET {k}n 1', 'HSET {k}hash f v')
    // Each slice of the script takes a turn, so the script lasts longer than a batch waits for the previous one.
    cluster.machine('n1').process.turnMs = 1
    writer.send([slow])
    await cluster.run(10)
    expect([await reader.ask('GET {k}n'), await reader.ask('HGET {k}hash f')]).toEqual([['1'], ['v']])
    expect(writer.connection.report.underWay).toBe(1)
    expect(await writer.answers()).toEqual([':2'])
  },
)

it.each(['EVAL_RO', 'EVAL'])('a read-only token gets the reply of an %s that yields', async (name) => {
  const { cluster, open } = await startNodes(['n1'], 1, { tokens: { admin: 'first-admin-token' } })
  const { admin } = (await open({ token: 'first-admin-token' })).cache
  const openWith = async (...rights: ('read' | 'write')[]) =>
    open({ token: await cluster.wait(admin.createToken(rights.join('-'), { rights })) })
  await (await openWith('read', 'write')).ask('SET k stored')
  const { ask, cache } = await openWith('read')
  const readsAtPort = vi.spyOn(cache, 'getEntry')
  expect(await ask(`${name} "${loop(5e6)} return redis.call('get',KEYS[1])" 1 k`)).toEqual(['stored'])
  expect(readsAtPort).toHaveBeenCalled()
})

it('a node with little memory serves a MULTI that reads more strings than a large program may', async () => {
  const { cluster, open } = await startNodes(['n1'])
  const { time, hub } = cluster
  const machine = cluster.machine('n1')
  machine.crash({ powerLoss: false })
  const memory = {
    containerBytes: 320 * 1_048_576,
    machineBytes: 2 ** 33,
    isShared: true,
    usedBytes: () => 0,
    collect: () => undefined,
  }
  const { clock, timers } = time
  const random = createSeededRandom(1)
  machine.start({
    settings: { ...cluster.options.settings, largeProgramThread: false },
    runtime: { clock, timers, random, disk: machine.disk.disk, network: hub.networkFor('n1'), memory },
  })
  await cluster.served()
  const { ask, cache } = await open()
  const keys = Array.from({ length: 46 }, (_, at) => `{k}${at}`)
  const value = Buffer.alloc(1_000_000, 'x')
  for (const key of keys) await cluster.wait(cache.set(key, value, { timeout: 10_000 }))
  const sent = vi.spyOn(cache as unknown as RawClient, 'runProgram')

  const replies = await ask('MULTI', ...keys.map((key) => `STRLEN ${key}`), 'EXEC')

  expect(replies.slice(-keys.length)).toEqual(keys.map(() => ':1000000'))
  expect(sent.mock.calls.at(-1)?.[0].isLarge).toBe(true)
  expect(sent.mock.settledResults.at(-1)?.value).toMatchObject({ status: 'tooLarge' })
})
