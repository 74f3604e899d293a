// The budget of a turn holds only for a sender that asks for it.
import { expect, it } from 'vitest'
import { turnBudget } from '../src/index.ts'
import { exceededLimit, MemoryHost } from './memory-host.ts'

it('a write that cannot fit the budget ends before most of its work, and runs for a port of 0.8.0', () => {
  const host = new MemoryHost()
  const members = Array.from({ length: 10_000 }, (_, at) => ['1', `${at}`]).flat()
  for (const command of [
    ['zadd', '{a}z', ...members],
    ['zunionstore', '{a}copy', '1', '{a}z'],
  ]) {
    const refused = host.run([command], { hasTurnBudget: true })
    expect(exceededLimit(refused)).toBe('command_work')
    expect(refused.work).toBeLessThan(turnBudget.work / 2)
    expect(host.send(...command)).toBe(10_000)
  }
})
