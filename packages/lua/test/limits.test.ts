import { expect, it } from 'vitest'
import { LuaEngine, type LuaReply, WorkBudget, scriptLimits } from '../src/index.ts'
import { callOf, errorWith, finish, replyOf, resultOf } from './support.ts'

const BUSY = 'for i = 1, 3e6 do end'
const MEBIBYTE = 'local s = "x" for i = 1, 20 do s = s .. s end'
const SINGLE = 'a single operation'

it.each([
  [`for i = 1, 50 do pcall(function() ${BUSY} end) end`, 'more than 100 ms of work'],
  ['pcall(string.find, ("a"):rep(30), ("a*"):rep(8) .. "b")', SINGLE],
  ['string.rep("", 1e9)', SINGLE],
  ['table.sort({1, 2}, function() for i = 1, 1e8 do end end)', SINGLE],
  ['coroutine.wrap(function() for i = 1, 1e8 do end end)()', SINGLE],
  ['local t = {} for i = 1, 24 do t = {t, t} end cjson.encode(t)', SINGLE],
  ['local t = {} for i = 1, 17 do t = {t, t} end return t', 'more than 100000 values'],
  ['local t = {} t[1] = t return t', '1000 tables deep'],
  [`${MEBIBYTE} return {${'s,'.repeat(65)}}`, 'more than 67108864 bytes'],
  [`${MEBIBYTE} redis.pcall(${'s,'.repeat(128)} s)`, 'more than 134217728 bytes'],
  [`${MEBIBYTE} s = s .. s .. s pcall(function() return ${'s..'.repeat(100)}s end)`, 'bytes of memory'],
  ['string.find(("a"):rep(3e5), ("a?"):rep(3e5))', 'Lua stopped'],
])('runaway script %# fails, and the next script works', (script, reason) => {
  const { failed, reply } = resultOf(script, { budget: new WorkBudget(100_000) })
  expect(failed).toBe(true)
  expect(reply).toEqual(errorWith(reason))
  expect(replyOf('return 1')).toBe(1)
})

it('a script can build and return a reply of the maximum size, and of the maximum number of values', () => {
  expect(resultOf('local s = "x" for i = 1, 26 do s = s .. s end return s').reply).toHaveLength(
    scriptLimits.replyBytes,
  )
  expect(resultOf('local t = {} for i = 1, 1e5 do t[i] = {} end return t').reply).toHaveLength(
    scriptLimits.replyValues,
  )
})

it.each([
  [`${BUSY} return 1`, 1],
  [`return {pcall(function(a) ${BUSY} return a, 2 end, 5)}`, [1, 5, 2]],
  [`return {pcall(function() return pcall(function() ${BUSY} error("x", 0) end) end)}`, [1, null, 'x']],
  [`return {xpcall(function() ${BUSY} error("x", 0) end, function(e) return e .. "!" end)}`, [null, 'x!']],
  [`return {xpcall(function() ${BUSY} return 3 end, error)}`, [1, 3]],
  ['for i = 1, 5e4 do table.sort({3, 1, 2}, function(a, b) return a < b end) end return 1', 1],
])('the script `%s` yields to the event loop, and still returns its result', (script, expected) => {
  expect(resultOf(script).yields).toBeGreaterThan(1)
  expect(replyOf(script)).toEqual(expected)
})

it('a script can hold 120 long strings that differ only near their end', () => {
  const script = `${MEBIBYTE} local t = {} for i = 1, 120 do t[i] = s .. i end return {t[15] == t[25], t[15] == s .. 15}`
  expect(replyOf(script)).toEqual([null, 1])
})

it('a library cannot build a string that exceeds the memory of scripts, however much work it may do', () => {
  const blockingLimits = { ...scriptLimits, workWithoutYield: Infinity }
  const script = `${MEBIBYTE} cmsgpack.pack({${'s,'.repeat(129)}})`
  expect(resultOf(script, { blockingLimits }).reply).toEqual(errorWith('builds a string of more than'))
})

it('a yield that becomes due inside a metamethod waits until the metamethod returns', () => {
  const script =
    'return setmetatable({}, {__index = function() return pcall(function() for i = 1, 1.5e6 do end end) end}).x'
  expect(resultOf(script)).toEqual({ reply: 1, failed: false, yields: 1 })
})

it("the work of commands counts towards a script's budget, and the script yields after a slow command", () => {
  const budget = new WorkBudget()
  const call = (): LuaReply => {
    budget.charge(300_000)
    return null
  }
  expect(resultOf('for i = 1, 9 do redis.call("x") end', { budget, call })).toEqual({
    reply: errorWith('1000 ms of work'),
    failed: true,
    limit: 'script_work',
    yields: 3,
  })
})

it('suspended and abandoned script runs do not affect each other', () => {
  const engine = new LuaEngine()
  const start = (name: string) => {
    const run = engine.run(
      callOf(`pcall(function() ${BUSY} end) return ARGV[1]`, { args: [Buffer.from(name)] }),
    )
    expect(run.next().done).toBe(false)
    return run
  }
  const first = start('a')
  start('b').return({ reply: null, failed: true })
  expect([finish(start('c')).reply, finish(first).reply]).toEqual([Buffer.from('c'), Buffer.from('a')])
})

it('running scripts share one memory limit, and an abandoned script releases its share', () => {
  const engine = new LuaEngine()
  const args = [Buffer.alloc(80 * 2 ** 20)]
  const start = () => engine.run(callOf('return 1', { args }))
  const first = start()
  expect(first.next().done).toBe(false)
  expect(finish(start()).reply).toEqual(errorWith('other running scripts'))
  first.return({ reply: null, failed: true })
  expect(finish(start()).reply).toBe(1)
})

it('two engines spend the same work on the same script', () => {
  const [first, second] = [1, 2].map(() => {
    const call = callOf(
      'local t = {} for i = 1, 1e4 do t[{}] = cjson.encode({math.random()}) end return tostring(t)',
    )
    return { ...finish(new LuaEngine().run(call)), spent: call.budget.spent }
  })
  expect(first?.yields).toBeGreaterThan(0)
  expect(first).toEqual(second)
})

it('a script fails if the process has no room for its memory, and works once there is room', () => {
  let hasRoom = false
  const engine = new LuaEngine(() => hasRoom)
  const script = `${MEBIBYTE} local t = {} for i = 1, 20 do t[i] = s .. i end return #t`
  expect(finish(engine.run(callOf(script)))).toMatchObject({
    limit: 'script_memory',
    reply: errorWith('give the node more memory'),
  })
  expect(finish(engine.run(callOf('return 1'))).reply).toBe(1)
  hasRoom = true
  expect(finish(engine.run(callOf(script))).reply).toBe(20)
})
