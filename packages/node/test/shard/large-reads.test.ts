// A node evaluates only a few large reads in each turn (docs/correctness.md, rule 20).
import { setImmediate as microtasksDone } from 'node:timers/promises'
import { BudgetQueue, TurnBudget } from '@quorate/runtime'
import { expect, it, vi } from 'vitest'
import { executeRead } from '../../src/shard/execute-read.ts'

/** Begins a read for each list of keys in one turn. Resolves with the numbers of the reads that each turn answers. */
async function turnsOf(reads: readonly (readonly Uint8Array[])[]): Promise<number[][]> {
  const due: (() => void)[] = []
  const host = {
    now: () => 0,
    largeReads: new BudgetQueue(new TurnBudget({ endOfTurn: (run) => void due.push(run) })),
  }
  const state = { beginRead: () => ({ type: 'answers', answers: [] }) }
  const replica = { state, condition: 'live', apply: { flush: () => undefined } }
  const answered: number[] = []
  for (const [at, keys] of reads.entries()) {
    const callbacks = {
      answers: () => void answered.push(at),
      tick: () => undefined,
      refused: () => undefined,
    }
    executeRead(host as never, replica as never, { keys, t: 0 }, callbacks)
  }
  const turns: number[][] = []
  while (due.length > 0) {
    for (const run of due.splice(0)) run()
    await microtasksDone()
    turns.push(answered.splice(0))
  }
  return turns
}

const keysTo = (length: number, prefix = ''): Buffer[] =>
  Array.from({ length }, (_, at) => Buffer.from(prefix + at))

it('large reads wait for later turns in their order, but a small read and a read of one slot do not', async () => {
  const large = Array.from({ length: 7 }, () => keysTo(1_000))
  expect(await turnsOf([...large, keysTo(127), keysTo(1_000, '{a}')])).toEqual([
    [0, 1, 2, 7, 8],
    [3, 4, 5],
    [6],
  ])
})

it('a search for keys is cancelled if its client has left', async () => {
  const host = { now: () => 0, largeReads: new BudgetQueue(new TurnBudget({ endOfTurn: () => undefined })) }
  const [cancel, refused] = [vi.fn<() => void>(), vi.fn<() => void>()]
  const state = { beginScan: () => ({ type: 'search', work: 1, cancel }) }
  const spec = { keys: [], scan: {}, t: 0, waiter: { connection: { isClosed: true } } }
  executeRead(host as never, { state } as never, spec as never, { refused } as never)
  await microtasksDone()
  expect(cancel).toHaveBeenCalledOnce()
  expect(refused.mock.calls).toEqual([['read_deadline']])
})
