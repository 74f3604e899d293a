// The budget of the main thread holds only for a sender that asks for it.
import { programLimits } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { mainThreadBudget } from '../src/index.ts'
import { exceededLimit, MemoryHost } from './memory-host.ts'

const numbers = (length: number): string[] => Array.from({ length }, (_, at) => `${at}`)
const scored = (length: number, from = 0): string[] =>
  numbers(length).flatMap((at) => [at, `${from + Number(at)}`])

it.each(
  [
    [['zunionstore', '{a}copy', '1', '{a}z'], 20_000],
    [['zremrangebyrank', '{a}z', '0', '16999'], 17_000],
    [['zrem', '{a}z', ...numbers(17_000)], 17_000],
  ].map(([command, reply]) => [command[0], command, reply]),
)(
  'a %s that cannot fit the budget ends before most of its work, and runs for a port of 0.8.0',
  (name, command, reply) => {
    const host = new MemoryHost().enlarge()
    host.run([['zadd', '{a}z', ...scored(name === 'zunionstore' ? 20_000 : 40_000)]])
    host.large = null
    const refused = host.run([command], { hasMainThreadBudget: true })
    expect(exceededLimit(refused)).toBe('command_work')
    expect(refused.work).toBeLessThan(mainThreadBudget.work / 4)
    expect(host.send(...command)).toBe(reply)
  },
)

it('a stored union of sets that cannot fit the budget ends before it merges a member', () => {
  const host = new MemoryHost().enlarge()
  host.run([['sadd', '{a}fits', ...numbers(28_000)]])
  host.run([['sadd', '{a}large', ...numbers(30_000)]])
  host.large = null
  const store = (key: string) => host.run([['sunionstore', '{a}copy', key]], { hasMainThreadBudget: true })
  const refused = store('{a}large')
  expect([store('{a}fits').replies, exceededLimit(refused)]).toEqual([[28_000], 'command_work'])
  expect(refused.work).toBeLessThan(mainThreadBudget.work / 100)
})

it('two sorted sets of 10,000 members are written and merged within the budget', () => {
  const host = new MemoryHost()
  const commands = [
    ['zadd', '{a}y', ...scored(10_000)],
    ['zadd', '{a}z', ...scored(10_000, 5_000)],
    ['zunionstore', '{a}both', '2', '{a}y', '{a}z'],
  ]
  expect(commands.flatMap((one) => host.run([one], { hasMainThreadBudget: true }).replies)).toEqual([
    10_000, 10_000, 15_000,
  ])
})

it('a script ends as soon as it has written more keys than an ordinary program may', () => {
  const run = (count: number) =>
    new MemoryHost().run([['eval', `for i = 1, ${count} do redis.call('set', '{a}' .. i, 1) end`, '0']], {
      hasMainThreadBudget: true,
    })
  const [fitting, refused] = [run(programLimits.keys), run(3 * programLimits.keys)]
  expect([fitting.effects.length, exceededLimit(refused)]).toEqual([programLimits.keys, 'command_work'])
  expect(refused.work).toBeLessThan(1.1 * fitting.work)
})

it('reads of sets that take well under an election timeout fit the budget', () => {
  const host = new MemoryHost().enlarge()
  host.run([['sadd', '{a}s', ...numbers(20_000)]])
  host.run([['zadd', '{a}z', ...numbers(25_000).flatMap((at) => [`${at}.5`, at])]])
  host.large = null
  const reads = ['sinter {a}s {a}s', 'sunion {a}s {a}s', 'zrange {a}z 0 -1 withscores', 'zunion 1 {a}z']
  const refused = reads.filter((read) =>
    exceededLimit(host.run([read.split(' ')], { hasMainThreadBudget: true })),
  )
  expect(refused).toEqual([])
})

it('a lookup of 25,000 fields leaves the main thread, and one of 20,000 stays', () => {
  const host = new MemoryHost()
  host.run([['hset', '{a}h', ...numbers(2_000)]])
  const limits = [20_000, 25_000].map((count) =>
    exceededLimit(host.run([['hmget', '{a}h', ...numbers(count)]], { hasMainThreadBudget: true })),
  )
  expect(limits.map(Boolean)).toEqual([false, true])
})

it('a long read of a stream leaves the main thread before it decodes an entry', () => {
  const host = new MemoryHost()
  host.run(
    numbers(22_000).map(() => ['xadd', '{a}x', '*', 'a', 'b']),
    { isTransaction: true },
  )
  for (const read of ['xrange {a}x - +', 'xread streams {a}x 0']) {
    const refused = host.run([read.split(' ')], { hasMainThreadBudget: true })
    expect(exceededLimit(refused)).toBe('command_work')
    expect(refused.work).toBeLessThan(mainThreadBudget.work / 10)
  }
  const fitting = host.run([['xrange', '{a}x', '-', '+', 'count', '21000']], { hasMainThreadBudget: true })
  expect(exceededLimit(fitting)).toBeFalsy()
})

it('a read-only script that has run for long leaves the main thread at a large command', () => {
  const host = new MemoryHost()
  host.run([['hset', '{a}h', ...numbers(20_000)]])
  host.run([['hset', '{a}h', ...numbers(40_000).slice(20_000)]])
  host.isReadOnly = true
  const limits = [10, 2_500].map((count) => {
    const script = `for i = 1, ${count} do redis.call('hget', '{a}h', '0') end return #redis.call('hgetall', '{a}h')`
    return exceededLimit(host.run([['eval', script, '0']], { hasMainThreadBudget: true }))
  })
  expect(limits.map((limit) => limit ?? null)).toEqual([null, 'read_only_work'])
  const loop = ['eval', "for i = 1, 2500 do redis.call('hget', '{a}h', '0') end", '0']
  const transaction = host.run([loop, ['hgetall', '{a}h']], {
    hasMainThreadBudget: true,
    isTransaction: true,
  })
  expect(exceededLimit(transaction)).toBe('read_only_work')
})

it("an earlier script of a read-only lane does not lower a transaction's budget", () => {
  const host = new MemoryHost()
  host.run([['hset', '{a}h', ...numbers(20_000)]])
  host.run([['hset', '{a}h', ...numbers(40_000).slice(20_000)]])
  host.isReadOnly = true
  const script = ['eval', 'return 1', '0']
  const reads = [1, 2].map(() => ['hmget', '{a}h', ...numbers(12_000)])
  const run = (commands) => host.run(commands, { hasMainThreadBudget: true, isTransaction: true })
  expect(exceededLimit(run([script, ...reads]))).toBe('read_only_work')
  host.lane = { last: null }
  run([script])
  expect(exceededLimit(run(reads))).toBeNull()
})
