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
    const { ask } = await open({ hotKeyCounts: () => node.hotKeyCounts() })
    await ask(`SELECT ${database}`, 'GET first')
    const report = node.hotKeys(2_000)
    await ask(quiet, ...Array.from({ length: 25 }, () => busy))
    const { busiestKeys } = await cluster.wait(report)
    expect(busiestKeys.map(({ key, operations }) => [Buffer.from(key).toString(), operations])).toEqual([
      [expect.stringMatching(/busy$/), 25],
      [expect.stringMatching(/quiet$/), 1],
    ])
  },
)
