// What INFO costs, and whether its figures are true, on real nodes in virtual time.
import process from 'node:process'
import type { RawClient } from '@quorate/protocol'
import { expect, it, onTestFinished, vi } from 'vitest'
import { CommandStats } from '../../src/state/command-stats.ts'
import { startNodes } from '../support/node-ports.ts'

it('plain INFOs share one measurement for up to a second, while INFO keyspace and DBSIZE stay exact', async () => {
  const { cluster, open } = await startNodes(['n1'], 2)
  const first = await open()
  const others = [await open({ cache: first.cache }), await open({ cache: first.cache })]
  const countKeys = vi.spyOn(first.cache as unknown as RawClient, 'countKeys')
  const memoryUsage = vi.spyOn(process, 'memoryUsage')
  onTestFinished(() => memoryUsage.mockRestore())
  await first.ask('SET a 1')
  for (const { send } of others) send(['INFO', 'INFO'])
  await first.ask('INFO')
  for (const { answers } of others) expect(await answers()).toContain('db0:keys=1,expires=0,avg_ttl=0')
  expect([countKeys.mock.calls.length, memoryUsage.mock.calls.length]).toEqual([1, 1])

  const exact = await first.ask('SET b 1', 'DBSIZE', 'INFO keyspace')
  expect(exact).toEqual(['+OK', ':2', '# Keyspace', 'db0:keys=2,expires=0,avg_ttl=0'])
  await cluster.run(1_000)
  expect(await first.ask('INFO')).toContain('db0:keys=2,expires=0,avg_ttl=0')
})

it("a plain INFO has the port's own counters up to date", async () => {
  const { ask } = await (await startNodes(['n1'])).open({ commandStats: new CommandStats() })
  expect(await ask('INFO')).toContain('total_error_replies:0')
  await ask('NOSUCHCOMMAND')
  expect(await ask('INFO')).toEqual(
    expect.arrayContaining(['total_error_replies:1', 'errorstat_ERR:count=1']),
  )
})

const clusterEnabledIn = (lines: readonly string[]): string[] =>
  lines.flatMap((line) => /^cluster_enabled:(.)/.exec(line)?.[1] ?? [])

it.each([
  ['plain', '0'],
  ['cluster', '1'],
] as const)('INFO at the %s port says cluster_enabled:%s in every database', async (port, enabled) => {
  const { ask } = await (await startNodes(['n1'])).open({ port })
  const replies = await ask('INFO cluster', 'SELECT 3', 'INFO', 'SELECT 15', 'INFO cluster')
  expect(clusterEnabledIn(replies)).toEqual([enabled, enabled, enabled])
})

it('COMMAND is encoded once for each protocol, and equals COMMAND INFO', async () => {
  const { ask, socket, writes } = await (await startNodes(['n1'])).open()
  const write = vi.spyOn(socket, 'write')
  for (const version of [2, 3]) {
    await ask(`HELLO ${version}`)
    for (const command of ['COMMAND INFO', 'COMMAND', 'COMMAND']) await ask(command)
    expect(writes.at(-1)).toBe(writes.at(-3))
    expect(write.mock.calls.at(-1)?.[0] === write.mock.calls.at(-2)?.[0]).toBe(true)
  }
})
