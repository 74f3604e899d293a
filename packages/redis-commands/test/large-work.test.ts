// How much work ordinary and large programs may do. These tests run at the real limits.
import { expect, it } from 'vitest'
import { exceededLimit, MemoryHost } from './memory-host.ts'

const script = (source: string, ...args: string[]): string[] => ['eval', source, '0', ...args]

it('an ordinary script can grow a string to 4 MB in steps of 1,000 bytes', () => {
  const source = "local s = '' for i = 1, 4000 do s = s .. ARGV[1] end return #s"
  expect(new MemoryHost().send(...script(source, 'x'.repeat(1_000)))).toBe(4_000_000)
})

it.each([
  ['command_work', ['srandmember', '{a}set', '-120000'], 120_000],
  ['reply_bytes', script('local t = {} for i = 1, 100001 do t[i] = i end return t'), 100_001],
  ['reply_bytes', script("local s = 'x' for i = 1, 22 do s = s .. s end return s"), 4_194_304],
  ['script_operation_work', script("coroutine.wrap(function() for i = 1, 2e7 do end end)() return 'ok'"), 2],
])('a large program lifts the limit %s', (limit, command, length) => {
  const host = new MemoryHost()
  host.send('sadd', '{a}set', 'one')
  expect(exceededLimit(host.run([command]))).toBe(limit)
  expect(host.enlarge().send(...command)).toHaveLength(length)
})

/** Takes between 1 and 3 s of work in little time, because an error is charged generously. */
const BUSY =
  'local function f(n) if n > 0 then pcall(f, n - 1) end error() end for i = 1, 350 do pcall(f, 50) end'
const DATA = 'x'.repeat(1_000_000)

it.each([
  ['receives', script(`${BUSY} return 1`, DATA)],
  ['reads', script(`redis.call('strlen', 'a') ${BUSY} return 1`)],
  ['writes', script(`redis.call('setrange', '{a}new', 1000000, 'x') ${BUSY} return 1`)],
])('a script that %s much data gets more work as a large program', (_, command) => {
  const host = new MemoryHost()
  host.send('set', 'a', DATA)
  expect(exceededLimit(host.run([command]))).toBe('script_work')
  expect(host.enlarge().send(...command)).toBe(1)
})

it('a script that uses up its work on little data fails at once, however often it uses that data', () => {
  const command = script(
    `for i = 1, 400 do redis.call('set', 'a', ARGV[1]) redis.call('get', '{a}' .. i) end ${BUSY}`,
    'x'.repeat(1_000),
  )
  for (const host of [new MemoryHost(), new MemoryHost().enlarge()])
    expect(host.run([command])).toMatchObject({
      reply: { type: 'ran' },
      replies: [expect.stringContaining('more than 1000 ms of work')],
      effects: [],
    })
})

it('each script of a large transaction has its own limit of work, and the transaction has 30 s', () => {
  const run = (host: MemoryHost, length: number) =>
    host.run([...Array.from({ length }, () => script(BUSY)), ['incr', 'a']], { isTransaction: true })
  expect(exceededLimit(run(new MemoryHost(), 2))).toBe('transaction_work')
  const failed = expect.stringContaining('more than 1000 ms of work')
  expect(run(new MemoryHost().enlarge(), 2).replies).toEqual([failed, failed, 1])
  expect(exceededLimit(run(new MemoryHost().enlarge(), 31))).toBe('transaction_work')
})
