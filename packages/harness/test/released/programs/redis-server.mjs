// The nodes look like one Redis server: scripts, scans and clients across nodes, HyperLogLog, large calls, and commands for dashboards.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { largeText } from '../b404f5d9/data/features.mjs'
import { address } from '../support/ports.mjs'

const nodes = [0, 1, 2].map((node) => new Redis(`redis://${address('redis', node)}/12`))
const [first, second, third] = nodes

const sha = await first.script('LOAD', "return #redis.call('KEYS', ARGV[1])")
const keys = Array.from({ length: 2_500 }, (_, index) => `job:${index}`)
await first.mset(keys.flatMap((key) => [key, 1]))
assert.deepEqual([await second.evalsha(sha, 0, 'job:24??'), await third.evalsha(sha, 0, 'job:1')], [100, 1])

const scanned = new Set()
for (let cursor = '0', call = 0; cursor !== '0' || call === 0; call += 1) {
  const [next, page] = await nodes[call % nodes.length].scan(cursor, 'COUNT', 500)
  for (const key of page) scanned.add(key)
  cursor = next
}
assert.deepEqual(scanned, new Set(keys))
assert.equal(await second.dbsize(), keys.length)
assert.match(await second.info('keyspace'), /^db12:keys=2500,expires=0\b/m)

await third.client('SETNAME', 'released-worker')
const id = await third.client('ID')
const blocked = third.blpop('nothing', 0)
assert.match(await first.client('LIST'), /\bname=released-worker\b/)
for (let tries = 0; (await first.client('UNBLOCK', id)) === 0; tries += 1)
  assert.ok(tries < 10_000, 'the client blocks')
assert.equal(await blocked, null)

assert.equal(await first.pfadd('monday', 'ada', 'grace'), 1)
await first.pfadd('tuesday', 'grace', 'alan')
await second.pfmerge('week', 'monday', 'tuesday')
await second.set('moved', await second.getBuffer('week'))
assert.deepEqual([await third.pfcount('monday', 'tuesday'), await third.pfcount('moved')], [3, 3])

const large = largeText('redis')
await first.set('large', large)
assert.equal(
  await second.eval("return redis.call('RPUSH', KEYS[2], redis.call('GET', KEYS[1]))", 2, 'large', 'results'),
  1,
)
assert.ok((await third.brpop('results', 0))[1] === large, 'the large element is whole')
assert.equal(
  await first.sadd(
    'members',
    Array.from({ length: 30_000 }, (_, index) => `member:${index}`),
  ),
  30_000,
)
assert.equal((await second.smembers('members')).length, 30_000)

assert.equal(await first.config('RESETSTAT'), 'OK')
await assert.rejects(first.incr('members'), /WRONGTYPE/)
assert.match(await first.info('commandstats'), /^cmdstat_incr:calls=1,/m)
assert.match(await first.info('errorstats'), /^errorstat_WRONGTYPE:count=1\b/m)
const info = await first.info()
for (const field of [
  'used_memory',
  'used_memory_rss',
  'used_memory_peak',
  'maxmemory',
  'connected_clients',
  'blocked_clients',
  'total_commands_processed',
  'keyspace_hits',
  'evicted_keys',
])
  assert.match(info, new RegExp(`^${field}:\\d+`, 'm'))
assert.deepEqual(await first.config('GET', 'databases'), ['databases', '16'])
assert.deepEqual(await first.latency('LATEST'), [])
assert.equal(await first.slowlog('RESET'), 'OK')
// On a busy machine, these commands can be slow themselves.
assert.ok((await first.slowlog('LEN')) <= 1)
assert.ok((await first.slowlog('GET')).length <= 2)
const [[name, arity, flags]] = await first.command('INFO', 'get')
assert.deepEqual([name, arity, flags.includes('readonly')], ['get', 2, true])

assert.match(await first.info('cluster'), /^cluster_enabled:0\r$/m)
for (const command of ['CLIENT', 'CONFIG', 'OBJECT', 'SCRIPT', 'XGROUP'])
  assert.match((await first.call(command, 'HELP'))[0], new RegExp(`^${command} <subcommand>`))
await assert.rejects(first.call('JSON.GET', 'user:1'), /^ReplyError: ERR .*json/i)

await first.flushdb()
for (const redis of nodes) redis.disconnect()
