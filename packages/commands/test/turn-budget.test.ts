// The budget of a turn holds only for a sender that asks for it.
import { expect, it } from 'vitest'
import { turnBudget } from '../src/index.ts'
import { exceededLimit, MemoryHost } from './memory-host.ts'

it('a write that cannot fit the budget ends before most of its work, and runs for a port of 0.8.0', () => {
  const host = new MemoryHost()
  const members = Array.from({ length: 8_000 }, (_, at) => ['1', `${at}`]).flat()
  for (const command of [
    ['zadd', '{a}z', ...members],
    ['zunionstore', '{a}copy', '1', '{a}z'],
  ]) {
    const refused = host.run([command], { hasTurnBudget: true })
    expect(exceededLimit(refused)).toBe('command_work')
    expect(refused.work).toBeLessThan(turnBudget.work / 2)
    expect(host.send(...command)).toBe(8_000)
  }
})

const numbers = (length: number): string[] => Array.from({ length }, (_, at) => `${at}`)

it('reads of sets that take well under an election timeout fit the budget', () => {
  const host = new MemoryHost().enlarge()
  host.run([['sadd', '{a}s', ...numbers(20_000)]])
  host.run([['zadd', '{a}z', ...numbers(25_000).flatMap((at) => [`${at}.5`, at])]])
  host.large = null
  const reads = ['sinter {a}s {a}s', 'sunion {a}s {a}s', 'zrange {a}z 0 -1 withscores', 'zunion 1 {a}z']
  const refused = reads.filter((read) => exceededLimit(host.run([read.split(' ')], { hasTurnBudget: true })))
  expect(refused).toEqual([])
})

it('a long read of a stream leaves the main thread before it decodes an entry', () => {
  const host = new MemoryHost()
  host.run(
    numbers(13_000).map(() => ['xadd', '{a}x', '*', 'a', 'b']),
    { isTransaction: true },
  )
  for (const read of ['xrange {a}x - +', 'xread streams {a}x 0']) {
    const refused = host.run([read.split(' ')], { hasTurnBudget: true })
    expect(exceededLimit(refused)).toBe('command_work')
    expect(refused.work).toBeLessThan(turnBudget.work / 10)
  }
  const fitting = host.run([['xrange', '{a}x', '-', '+', 'count', '12000']], { hasTurnBudget: true })
  expect(exceededLimit(fitting)).toBeFalsy()
})
