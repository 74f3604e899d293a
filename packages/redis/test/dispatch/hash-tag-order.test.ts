// At the cluster port, the keys of one hash tag keep the order of their pipeline (docs/correctness.md, rule 33).
import { expect, it } from 'vitest'
import { delayCalls } from '../support/delayed-calls.ts'
import { startNodes } from '../support/node-ports.ts'

it.each([
  ['waits for an earlier write with its hash tag', '{user}:', ':0'],
  ['without a hash tag overtakes the write of another key', 'user:', ':1'],
])('a write %s', async (_, prefix, flagExists) => {
  const { cluster, open } = await startNodes(['n1'])
  const [writer, reader] = [await open(), await open()]
  const delays = [5_000]
  delayCalls(writer.cache, cluster.time.timers, () => delays.shift() ?? 0)
  writer.send([`SET ${prefix}data 1`])
  await cluster.run(100)
  writer.send([`SET ${prefix}flag 1`])
  await cluster.run(1_000)
  expect(await reader.ask(`EXISTS ${prefix}flag`, `EXISTS ${prefix}data`)).toEqual([flagExists, ':0'])
  expect(await writer.answers()).toEqual(['+OK', '+OK'])
})
