// The placeholder of a watched key that is missing does not count as a key (decision 34).
import { expect, it } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

const { cluster, open } = await startNodes(['n1'])

it.each([
  ['DEL a', ':0'],
  ['UNLINK a', ':0'],
  ['EXPIRE a 9', ':0'],
  ['PEXPIREAT a 1', ':0'],
  ['DEL a {a}other', ':1'],
])('%s does not count a missing key that another client watches', async (command, count) => {
  const [watcher, port] = [await open(), await open()]
  await port.ask('DEL a', 'SET {a}other 1')
  await watcher.ask('WATCH a')
  expect(await port.ask(command)).toEqual([count])
})

it('a client that cannot read the flag learns only that its del found an entry', async () => {
  await (await open()).ask('WATCH b')
  const older = await cluster.client('n1')
  await cluster.wait(older.open())
  const reply = await cluster.wait(older.del('b'))
  const [answer] = reply.type === 'answers' ? reply.answers : []
  expect(answer?.type === 'applied' && answer.result).toEqual({ type: 'deleted', existed: true })
})
