// Scripts in Lua 5.1, with the libraries of Redis.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { address } from '../support/ports.mjs'

const clients = [0, 1, 2].map((node) => new Redis(`redis://${address('redis', node)}`))
const [redis] = clients
const run = (script, ...args) => redis.eval(script, 2, '{script}a', '{script}b', ...args)

for (const [script, reply] of [
  ['return { 1, 2.9, "three", true, false, { ARGV[1] } }', [1, 2, 'three', 1, null, ['x']]],
  ['local function f(n) return n < 2 and n or f(n - 1) + f(n - 2) end return f(15)', 610],
  ['return (string.format("%05.1f", math.pi):gsub("%.", ","))', '003,1'],
  ['local t = { 3, 1, 2 } table.sort(t, function(a, b) return a > b end) return table.concat(t)', '321'],
  ['return coroutine.wrap(function() coroutine.yield(7) end)()', 7],
  ['return setmetatable({}, { __index = function(_, key) return key end }).name', 'name'],
  ['return loadstring("return 1 + 1")()', 2],
  ['return cjson.encode(cjson.decode(\'{"a":[1,null,"b"]}\'))', '{"a":[1,null,"b"]}'],
  ['return cmsgpack.unpack(cmsgpack.pack({ 1, "two" }))', [1, 'two']],
  ['return (struct.unpack(">I2", struct.pack("<I2", 1)))', 256],
  ['return bit.tohex(bit.bxor(0xff, bit.lshift(1, 8)))', '000001ff'],
  ['return redis.sha1hex("")', 'da39a3ee5e6b4b0d3255bfef95601890afd80709'],
  ['redis.log(redis.LOG_NOTICE, "x") redis.replicate_commands() return redis.status_reply("FINE")', 'FINE'],
  ['redis.set_repl(redis.REPL_ALL) return redis.acl_check_cmd("GET", KEYS[1])', 1],
  ['redis.call("HSET", KEYS[1], "f", "v") redis.setresp(3) return redis.call("HGETALL", KEYS[1]).map.f', 'v'],
  ['return redis.pcall("INCR", KEYS[1]).err:sub(1, 9)', 'WRONGTYPE'],
  ['#!lua flags=no-writes\nreturn redis.call("HLEN", KEYS[1])', 1],
])
  assert.deepEqual(await run(script, 'x'), reply, script)

const read = 'return redis.call("HGET", KEYS[1], "f")'
assert.equal(await redis.eval_ro(read, 1, '{script}a'), 'v')
assert.equal(await redis.evalsha_ro(await redis.script('LOAD', read), 1, '{script}a'), 'v')

// An error that the script raises undoes its writes, and an error that it returns keeps them.
await assert.rejects(run('redis.call("SET", KEYS[2], 1) error("no stock")'), /no stock/)
assert.equal(await redis.get('{script}b'), null)
await assert.rejects(
  run('redis.call("SET", KEYS[2], 0) return redis.error_reply("LATE sorry")'),
  /LATE sorry/,
)
assert.equal(await redis.get('{script}b'), '0')

const limit = `local count = redis.call('INCR', KEYS[1])
  if count == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
  return { count, redis.call('PTTL', KEYS[1]) > 0 }`
assert.deepEqual(await redis.eval(limit, 1, '{script}rate', 600_000), [1, 1])
assert.deepEqual(await redis.evalsha(await redis.script('LOAD', limit), 1, '{script}rate', 600_000), [2, 1])

// A script never waits.
const neverWaits = "redis.call('WAIT', 0, 0) return redis.call('XREAD', 'BLOCK', 0, 'STREAMS', KEYS[1], '$')"
assert.equal(await redis.eval(neverWaits, 1, '{script}events'), null)

// Scripts of several nodes on one key cause no conflicts.
const count = 'return redis.call("SET", KEYS[1], redis.call("GET", KEYS[1]) + 1)'
await Promise.all(Array.from({ length: 60 }, (_, index) => clients[index % 3].eval(count, 1, '{script}b')))
assert.equal(await redis.get('{script}b'), '60')
for (const client of clients) client.disconnect()
