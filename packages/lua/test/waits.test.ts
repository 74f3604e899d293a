// A command that answers `WAITS` suspends its script, which must then behave as if the command had answered at once.
import { expect, it } from 'vitest'
import { LuaEngine, type ScriptCall, WAITS } from '../src/index.ts'
import { callOf, finish, resultOf } from './support.ts'

/** The command `fail` replies with an error, and any other with its arguments. Each first waits this often, where it may. */
function commands(waits: number): Pick<ScriptCall, 'call'> {
  let left = waits
  return {
    call: (argv, _, mayWait) => {
      if (mayWait && left-- > 0) return WAITS
      left = waits
      return String(argv[0]) === 'fail' ? { error: 'OOM full' } : argv
    },
  }
}

it.each([
  'local a = redis.call("x", 1) return {a, redis.pcall("y", a[2])}',
  'return redis.call("x")',
  'return redis.pcall("fail")',
  'local a = 1\nredis.call("fail")\nreturn a',
  'local function f() return redis.call("fail") end\nreturn {f()}',
  'return {pcall(function() return redis.call("x"), 2 end)}',
  'local n = 1 local ok, e = pcall(function() n = 2 redis.call("fail") n = 3 end) return {tostring(ok), e, n, redis.call("x")}',
  'return {pcall(function() local _, e = pcall(function() redis.call("fail") end) redis.call("x") error(e, 0) end)}',
  'return {xpcall(function() redis.call("fail") end, function(e) return e.err .. "!" end)}',
  'local all = {} for i = 1, 300 do all[i] = redis.call("x", i)[2] collectgarbage("step") end return all',
])('waiting commands do not change the result of `%s`', (script) => {
  const { yields, ...waited } = resultOf(script, commands(2))
  expect({ ...waited, yields: expect.any(Number) }).toEqual(resultOf(script, commands(0)))
  expect(yields).toBeGreaterThanOrEqual(2)
})

it.each([
  'return {pcall(redis.call, "x")}',
  'table.sort({1, 2}, function(a, b) redis.call("x") return a < b end)',
  'return coroutine.wrap(function() return redis.call("x") end)()',
  'return setmetatable({}, {__index = function() return redis.call("x") end}).a',
])('a command may not wait in `%s`, where Lua cannot yield', (script) => {
  expect(resultOf(script, commands(1))).toMatchObject({ failed: false, yields: 0 })
})

it('an interpreter runs the next script correctly after its run was abandoned in a waiting command', () => {
  const engine = new LuaEngine()
  const abandoned = engine.run(callOf('return pcall(function() redis.call("x") end)', commands(1)))
  expect(abandoned.next().done).toBe(false)
  abandoned.return(undefined)
  expect(finish(engine.run(callOf('return #redis.call("y", 1)')))).toMatchObject({ reply: 2, yields: 0 })
})
