// Below the level that it demands, a leader does none of its own work, and it begins that work when the level rises (rule 46).
import { LEVEL_MIN, type PlanChange } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { serveBelowLevel } from '../../../node/test/support/serve-below-level.ts'
import { startNodes } from '../support/node-ports.ts'

vi.setConfig({ testTimeout: 60_000 })

const OLD = LEVEL_MIN - 1
const members = Array.from({ length: 1_500 }, (_, at) => `${at}`.padStart(30, '.')).join(' ')

it.each<[string, 'plain' | 'cluster', string[], PlanChange]>([
  ['frees the pages of a deleted list', 'plain', [`RPUSH list ${members}`, 'DEL list'], {}],
  ['frees the keys of a flushed database', 'plain', ['SET a 1', 'SET b 2', 'FLUSHDB'], {}],
  [
    'evicts from a full cache',
    'cluster',
    [`SET a ${'x'.repeat(60_000)}`, `SET b ${'x'.repeat(60_000)}`],
    { maxBytes: 100_000 },
  ],
])('a leader %s only once the level has risen', async (_, port, commands, change) => {
  serveBelowLevel()
  const settings = { initialLevel: OLD, levelMin: OLD, finalizesAlone: false, shardBytesMin: 0 }
  const { cluster, open } = await startNodes(['n1'], 1, { settings })
  const n1 = cluster.machine('n1')
  const apply = async (one: PlanChange): Promise<void> =>
    expect(await cluster.wait(n1.node.operate({ do: 'change', change: one }))).toMatchObject({ ok: true })
  const { ask } = await open({ port })
  for (const command of commands) expect(await ask(command)).toEqual([expect.stringMatching(/^[+:]/)])
  await apply(change)
  const { lastIndex, keys } = n1.shard(1)
  await cluster.run(3_000)
  expect(n1.shard(1)).toMatchObject({ lastIndex, keys })
  await apply({ level: LEVEL_MIN })
  await cluster.until('the leader has removed entries', () => (n1.shard(1)?.keys ?? keys) < keys, 3_000)
})
