// SORT at the port of a real node: its place in a pipeline, and what other clients notice of it.
import { expect, it, vi } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

it('SORT_RO waits for the earlier writes of the keys that its patterns name', async () => {
  const { ask } = await (await startNodes(['n1'])).open()
  await ask('RPUSH {a} 1')
  const lines = await ask('SET {a}1 old', 'GET {a}1', 'SET {a}1 new', 'SORT_RO {a} GET {a}*')
  expect(lines.at(-1)).toBe('new')
})

it('SORT is a read unless it stores its result', async () => {
  const { ask, cache } = await (await startNodes(['n1'])).open()
  await ask('RPUSH {a} 1')
  const runProgram = vi.spyOn(cache, 'runProgram')
  await ask('SORT {a} GET store BY store')
  await ask('SORT {a} STORE {a}to')
  expect(runProgram.mock.calls.map(([{ isReadOnly }]) => isReadOnly)).toEqual([true, false])
})

it('STORE wakes a client that is blocked on the destination', async () => {
  const { cluster, open } = await startNodes(['n1'])
  const [worker, sorter] = [await open(), await open()]
  await sorter.ask('RPUSH {a} 8 7')
  worker.send(['BLPOP {a}to 0'])
  await cluster.run(100)
  await sorter.ask('SORT {a} STORE {a}to')
  expect((await worker.answers()).at(-1)).toBe('7')
})

it('STORE fails a transaction that watches the destination, also with an empty result', async () => {
  const { open } = await startNodes(['n1'])
  const [watcher, sorter] = [await open(), await open()]
  await sorter.ask('RPUSH {a} 1')
  for (const source of ['{a}', '{a}none']) {
    await watcher.ask('WATCH {a}to')
    await sorter.ask(`SORT ${source} STORE {a}to`)
    expect((await watcher.ask('MULTI', 'LLEN {a}to', 'EXEC')).at(-1)).toMatch(/^\*-1/)
  }
})
