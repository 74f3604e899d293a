import { expect, it } from 'vitest'
import { LuaEngine, type LuaReply, scriptFlags, verifyLuaModule } from '../src/index.ts'
import { readModuleFile } from '../src/wasm/module-file.ts'
import { callOf, errorWith, replyOf, resultOf } from './support.ts'

it.each<[string, unknown]>([
  ['', null],
  ['1, 2', 1],
  ['{3.9, -0.5, true, false, "a", nil, 1}', [3, 0, 1, null, 'a']],
  ['{2^60, 1e300}', [2n ** 60n, -(2n ** 63n)]],
  ['{1, ok = "a\\r\\nb"}', { status: 'a  b' }],
  ['{1, ok = 2}', [1]],
  ['{double = 0.1}', { double: '0.1' }],
  ['{{map = {5}}, {set = {5}}}', [{ map: [1, 5] }, { set: [1] }]],
  ['redis.call("x", 2^53, 1.5, 1e21)', ['x', '9007199254740992', '1.5', '1e+21']],
  ['redis.pcall("x", {})', errorWith('must be strings or integers')],
])('`return %s` gives the same reply as in Redis', (expression, expected) => {
  expect(replyOf(`return ${expression}`)).toEqual(expected)
})

it.each([0, 32, 33, 256, 70_000])(
  'a binary string of %i bytes passes unchanged through a script and a command',
  (length) => {
    const bytes = Buffer.from(Array.from({ length }, (_, index) => 255 - index))
    const text = bytes.toString('latin1')
    expect(replyOf('return redis.call(KEYS[1], ARGV[1])', { keys: [bytes], args: [bytes] })).toEqual([
      text,
      text,
    ])
  },
)

it.each<[LuaReply, string, string]>([
  [null, 'false', 'null'],
  [true, '1', 'true'],
  [{ double: '1.5' }, '"1.5"', '{"double":1.5}'],
  [{ map: [Buffer.from('a'), 1] }, '["a",1]', '{"map":{"a":1}}'],
  [{ set: [Buffer.from('a')] }, '["a"]', '{"set":{"a":true}}'],
])('a script sees the reply %j in the RESP version that it has chosen', (reply, resp2, resp3) => {
  const script =
    'local a = redis.call("x") redis.setresp(3) return {cjson.encode(a), cjson.encode(redis.call("x"))}'
  expect(replyOf(script, { call: () => reply })).toEqual([resp2, resp3])
})

it('only an uncaught error fails a script, and the error names the line', () => {
  const call = (): LuaReply => ({ error: 'OOM full' })
  const script = '\nredis.call("x")'
  const error = `OOM full script: ${callOf(script).sha}, on @user_script:2.`
  expect(resultOf(script, { call })).toMatchObject({ failed: true, reply: { error } })
  expect(resultOf('return redis.pcall("x")', { call })).toMatchObject({ failed: false, reply: call() })
  expect(replyOf('return {pcall(redis.call, "x")}', { call })).toEqual([null, 'OOM full'])
})

it('pcall cannot catch a JavaScript exception from a command, and the engine keeps working afterwards', () => {
  const call = (): never => {
    throw new RangeError('another slot')
  }
  expect(() => resultOf('pcall(function() ("x"):gsub(".", redis.pcall) end)', { call })).toThrow(
    'another slot',
  )
  expect(replyOf('return {pcall(function() return 7 end)}')).toEqual([1, 7])
})

it.each([
  ['error("not run")', null],
  [
    '#!lua\nreturn (',
    "ERR Error compiling script (new function): user_script:2: unexpected symbol near '<eof>'",
  ],
  ['#!lua flags=fast\n', 'ERR Unexpected flag in script shebang: fast'],
  ['#!js\n', 'ERR Unexpected engine in script shebang: #!js'],
])('checking the script %j without running it gives %s', (script, error) => {
  const { sha, source } = callOf(script)
  expect(new LuaEngine().check(sha, source)).toBe(error)
})

it('the flags of a script are read from its shebang line', () => {
  expect(scriptFlags(Buffer.from('#!lua flags=no-writes,allow-oom\n'))).toEqual(
    new Set(['no-writes', 'allow-oom']),
  )
  expect(scriptFlags(Buffer.from('return 1'))).toBe(null)
})

it('a WebAssembly file with one changed byte is refused', () => {
  const file = readModuleFile()
  verifyLuaModule(file)
  file.writeUInt8(file.readUInt8(100_000) ^ 1, 100_000)
  expect(() => verifyLuaModule(file)).toThrow('SHA-256')
})

it('each run sees the version of Redis that its caller names', () => {
  const script = 'return {redis.REDIS_VERSION, server.REDIS_VERSION_NUM}'
  expect(replyOf(script, { redisVersion: '7.0.15' })).toEqual(['7.0.15', 0x07_00_0f])
  expect(replyOf(script, { redisVersion: '7.4.12' })).toEqual(['7.4.12', 0x07_04_0c])
})
