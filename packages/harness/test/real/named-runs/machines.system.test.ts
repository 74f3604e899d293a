import { expect, test } from 'vitest'
import { runBuilt } from '../../support/run-built.ts'
import { skipIfLacking } from '../../support/skip.ts'

test('with two nodes on each of three machines, every shard is served after one machine dies', async (context) => {
  const ended = await runBuilt('main-harness', 'run', 'machines', '--shards', '3')
  skipIfLacking(context, ended)
  const { code, output } = ended
  expect(output).toMatch(/^a machine died: 3 of 3 shards are served/m)
  expect(output).toMatch(/^0 of [1-9]\d+ acknowledged writes are lost$/m)
  expect(code).toBe(0)
}, 120_000)
