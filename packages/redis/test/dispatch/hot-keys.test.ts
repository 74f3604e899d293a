// `quorate hot` counts each command, although the port merges commands into fewer calls.
import assert from 'node:assert/strict'
import { expect, it } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

it.each([
  { database: 0, busy: 'GET busy', quiet: 'GET quiet' },
  { database: 0, busy: 'HGET busy f', quiet: 'HGET quiet f' },
  { database: 0, busy: 'INCR busy', quiet: 'INCR quiet' },
  { database: 16, busy: 'GET busy', quiet: 'GET quiet' },
  { database: 16, busy: 'HSET busy f 1', quiet: 'GET quiet' },
])(
  'a pipeline of 25 times $busy in database $database counts 25 times',
  async ({ database, busy, quiet }) => {
    const { cluster, open } = await startNodes(['n1'])
    const node = cluster.machine('n1').node ?? assert.fail('n1 does not run')
    const { ask } = await open({ database, hotKeyCounts: () => node.hotKeyCounts() })
    await ask('GET first')
    const report = node.hotKeys(2_000)
    await ask(quiet, ...Array.from({ length: 25 }, () => busy))
    const { busiestKeys } = await cluster.wait(report)
    expect(busiestKeys.map(({ key, operations }) => [Buffer.from(key).toString(), operations])).toEqual([
      [expect.stringMatching(/busy$/), 25],
      [expect.stringMatching(/quiet$/), 1],
    ])
  },
)

it.each([0, 16])('each read, miss and write in database %i counts once for its prefix', async (database) => {
  const { cluster, open } = await startNodes(['n1'])
  const node = cluster.machine('n1').node ?? assert.fail('n1 does not run')
  const { ask } = await open({ database, hotKeyCounts: () => node.hotKeyCounts() })
  await ask('GET first')
  const report = node.hotKeys(5_000, 'app:')
  await ask('SET app:text:1 x', 'GET app:text:1', 'GET app:text:2', 'GET app:text:2', 'GET other:1')
  await ask('HSET app:hash:1 f 1', 'HSET app:hash:1 g 1', 'HGET app:hash:1 none', 'HGET app:hash:2 f')
  await ask('MULTI', 'GET app:multi:{1}', 'SET app:multi:{1} x EX 60', 'GETEX app:multi:{1} EX 90', 'EXEC')
  expect(await ask('EVAL return(redis.call([[exists]],KEYS[1])) 1 app:script:1')).toEqual([
    expect.stringMatching(/^\W*0/),
  ])
  const { accesses } = await cluster.wait(report)
  const rows = accesses.map(({ prefix, ...counts }) => [
    Buffer.from(prefix).toString().split('app:')[1],
    counts,
  ])
  expect(Object.fromEntries(rows)).toEqual({
    '': { reads: 8, misses: 5, writes: 5 },
    'text:': { reads: 3, misses: 2, writes: 1 },
    'hash:': { reads: 2, misses: 1, writes: 2 },
    'multi:': { reads: 2, misses: 1, writes: 2 },
    'script:': { reads: 1, misses: 1, writes: 0 },
  })
})
