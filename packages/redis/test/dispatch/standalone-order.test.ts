// In standalone mode, a change of database keeps the order of a pipeline (docs/internals/redis-port.md, "Order").
import { expect, it, vi } from 'vitest'
import { delayCalls } from '../support/delayed-calls.ts'
import { startNodes } from '../support/node-ports.ts'

const { cluster, open } = await startNodes(['n1'], 4)
const settings = () => ({ isStandalone: true, lockPrefixes: null })

it.each([
  ['a pipeline', ['SET row 1', 'SELECT 1', 'SET flag 1']],
  ['a pipeline with a push', ['RPUSH row 1', 'SELECT 1', 'SET flag 1']],
  ['a transaction', ['MULTI', 'SET row 1', 'SELECT 1', 'SET flag 1', 'EXEC']],
])('%s sets a flag in another database only after its rows', async (_, commands) => {
  const [writer, reader] = [await open({ settings }), await open({ settings })]
  await writer.ask('FLUSHALL')
  // The first call is slow, so a command that did not wait for it would overtake it.
  const delays = [5_000]
  delayCalls(writer.cache, cluster.time.timers, () => delays.shift() ?? 0)
  writer.send(commands)
  await cluster.run(1_000)
  const look = async () => (await reader.ask('SELECT 1', 'EXISTS flag', 'SELECT 0', 'EXISTS row')).join(' ')
  expect(await look()).toBe('+OK :0 +OK :0')
  await writer.answers()
  expect(await look()).toBe('+OK :1 +OK :1')
})

it('a SELECT of the current database does not hold up the pipeline', async () => {
  const { cache, ask } = await open({ settings })
  await ask('SELECT 2')
  const runProgram = vi.spyOn(cache, 'runProgram')
  await ask('HSET a f 1', 'SELECT 2', 'HSET b f 1')
  expect(runProgram).toHaveBeenCalledOnce()
})
