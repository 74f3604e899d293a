import { expect, it } from 'vitest'
import { LuaEngine } from '../src/index.ts'
import { callOf, errorWith, finish, replyOf } from './support.ts'

it.each(['io', 'debug', 'require', 'dofile', 'loadfile', 'print', 'newproxy'])(
  'the sandbox has no global %s',
  (name) => {
    expect(replyOf(`return ${name}`)).toEqual(errorWith(`nonexistent global variable '${name}'`))
  },
)

it('`server` is the same table as `redis`, as in Valkey', () => {
  expect(replyOf('return rawequal(server, redis) and type(server.call)')).toBe('function')
})

it('a script cannot change any table that outlives the script', () => {
  const script = `
    local seen, count, changed = {[KEYS] = true, [ARGV] = true}, 0, 0
    local function visit(t)
      if type(t) == 'function' then return visit(getfenv(t)) end
      if type(t) ~= 'table' or seen[t] then return end
      seen[t], count = true, count + 1
      if pcall(function() t.x = 1 end) or pcall(rawset, t, 'x', 1) or pcall(table.insert, t, 1) or pcall(setmetatable, t, {}) then
        changed = changed + 1
      end
      visit(getmetatable(t))
      visit((select(2, pairs(t))))
      for _, value in pairs(t) do visit(value) end
    end
    visit(_G) visit(getmetatable('')) visit(getfenv(0)) visit(loadstring(''))
    return {count, changed}`
  expect(replyOf(script)).toEqual([13, 0])
})

it.each([
  ['the environment', 'type(redis)', 'setfenv(0, {}) setfenv(1, {})', 'table'],
  ['an argument', '#ARGV', 'ARGV[1] = 1', 0],
  ['a setting of cjson', 'cjson.encode(1.25)', 'cjson.encode_number_precision(1)', '1.25'],
  ['a setting of the garbage collector', 'collectgarbage("setpause", 1)', '', 200],
])('a change to %s does not carry over to the next script run', (_, observed, change, expected) => {
  const script = `local seen = ${observed} ${change} return seen`
  expect([replyOf(script), replyOf(script)]).toEqual([expected, expected])
})

it.each([
  ['has failed', 'error("no")'],
  ['was abandoned', 'for i = 1, 1e8 do end'],
  ['did not compile', 'return return'],
])('a script runs from its start after a run that %s', (_, script) => {
  const engine = new LuaEngine()
  const next = () => finish(engine.run(callOf('return 7'))).reply
  expect(next()).toBe(7)
  const run: Iterator<void> = engine.run(callOf(script))
  run.next()
  run.return?.()
  expect([next(), next()]).toEqual([7, 7])
})

it('random numbers differ between runs, unless the runs have the same seed', () => {
  const script = 'local drawn = math.random(1e9) math.randomseed(1) return drawn'
  expect(new Set([replyOf(script), replyOf(script), replyOf(script)]).size).toBe(3)
  expect(replyOf(script, { seed: 5 })).toBe(replyOf(script, { seed: 5 }))
})

it.each(['loadstring(code)', 'load(function() local piece = code code = nil return piece end)'])(
  '%s accepts source code, but not bytecode',
  (load) => {
    expect(replyOf(`local code = 'return 4' return ${load}()`)).toBe(4)
    expect(replyOf(`local code = string.dump(function() end) return select(2, ${load})`)).toContain(
      'unexpected symbol',
    )
  },
)

it('a script cannot yield or obtain the thread that the engine runs it in', () => {
  expect(replyOf('coroutine.yield()')).toEqual(errorWith('attempt to yield across'))
  expect(replyOf('return {pcall(function() return type(coroutine.running()) end)}')).toEqual([1, 'nil'])
})

it('a function with many parameters and `...` stays within its stack', () => {
  const parameters = Array.from({ length: 190 }, (_, index) => `p${index}`).join()
  const script = `
    local function f(${parameters}, ...) return select('#', ...) + 1 end
    local sum = 0
    for i = 1, 100 do sum = sum + coroutine.wrap(f)() collectgarbage() end
    return sum`
  expect(replyOf(script)).toBe(100)
})

it('unpack refuses a range whose length overflows', () => {
  expect(replyOf('unpack({}, -2^31, 2^31 - 1)')).toEqual(errorWith('too many results to unpack'))
})
