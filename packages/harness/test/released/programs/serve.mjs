// One node from its start to its stop: its ports, its reports, its log, its signals and its files.
import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { address } from '../support/ports.mjs'
import { answerOf, freePorts, quorate, start } from '../support/quorate.mjs'
import { expectShape } from '../support/shape.mjs'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
const data = path.join(directory, 'n1')
const ports = await freePorts(0, 1, 2, 3, 4, 5, 6)
const [listen, peer, http, redis, redisCluster, ...others] = ports.map((free) => `127.0.0.1:${free}`)
const place = ['--data', data, '--listen', listen, '--peer-listen', peer, '--http', http]
const forRedis = ['--redis', redis, '--redis-cluster', redisCluster, '--redis-sentinel', 'cache']
const first = [
  '--bootstrap',
  `n1=${peer}`,
  '--shards',
  '2',
  '--max-bytes',
  '64MiB',
  '--labels',
  'zone=a,host=h7',
]
const node = start(['serve', '--id', 'n1', ...place, ...forRedis, ...first, '--log-format', 'json'])

const ask = (pathname, headers) => fetch(`http://${http}${pathname}`, { headers })
while ((await ask('/readyz').catch(() => null))?.status !== 200) assert.equal(node.ended, null, node.err)
assert.equal((await ask('/healthz')).status, 200)
const verbose = await (await ask('/readyz?verbose')).text()
for (const check of [
  'running',
  'storage',
  'cluster',
  'map',
  'meta group',
  'shard 1',
  'shard 2',
  'redis port',
])
  assert.match(verbose, new RegExp(`^\\[\\+\\] ${check}: `, 'm'))

const cache = await connect(listen, { timeout: 60_000 })
const sentinel = new Redis({ sentinels: [{ host: '127.0.0.1', port: ports[3] }], name: 'cache' })
await cache.set('user:1', 'Ada')
assert.equal(await sentinel.exists('user:2'), 0)
assert.deepEqual((await cache.admin.view()).nodes[0].labels, { zone: 'a', host: 'h7' })

// Reports, by HTTP and by command. Busy keys are counted only meanwhile.
const report = async (pathname) => (await ask(pathname)).json()
const reading = setInterval(() => void cache.get('user:1'), 20)
const [hot, [hotOfCommand], eventsOfCommand, clientsOfCommand] = await Promise.all([
  report('/hot?seconds=1'),
  answerOf(['hot', '--seconds', '1', '--node', http]),
  answerOf(['events', '--since', '15m', '--level', 'info', '--node', http]),
  answerOf(['clients', '--node', http]),
])
const [below] = await answerOf(['hot', '--seconds', '1', '--prefix', 'user:', '--node', http])
clearInterval(reading)
expectShape(below, { prefix: 'user:', accesses: [{ reads: 'number', misses: 0, writes: 0 }] })
for (const one of [hot, hotOfCommand]) {
  expectShape(one, { node: 'n1', seconds: 'number', shards: ['number'], operations: 'number' })
  expectShape(one, { entries: 1, entriesSeen: 'number', busiestKeys: 'object', busiestPrefixes: 'object' })
  expectShape(one.largestKeys, [{ key: 'user:1', bytes: 'number' }])
  expectShape(one.largestPrefixes, [{ prefix: 'user:', bytes: 'number' }])
}
const events = await report('/events?level=info')
const event = { level: 'string', time: 'string', node: 'n1', code: 'string' }
expectShape(events, { node: 'n1', since: 'string', next: 'string', events: [event] })
expectShape(eventsOfCommand, [event])
const hasFormed = (some) => some.events.some(({ code }) => code === 'cluster_formed')
assert.deepEqual([hasFormed(events), hasFormed(await report(`/events?since=${events.next}`))], [true, false])
assert.equal((await ask('/events?level=loud')).status, 400)
const client = { protocol: 'string', address: 'string', token: null, connectedMsAgo: 'number' }
const counts = { underWay: 'number', done: 'number', heldMs: 'number?' }
expectShape(await report('/clients'), {
  node: 'n1',
  connections: 'number',
  clients: [{ ...client, ...counts }],
})
expectShape(clientsOfCommand, [{ node: 'n1', ...client, ...counts }])
assert.deepEqual(new Set(clientsOfCommand.map(({ protocol }) => protocol)), new Set(['quorate', 'redis']))

// A node has a dashboard, and so has `quorate dev`.
for (const where of [http, address('page')]) {
  const page = await fetch(`http://${where}/`, { headers: { accept: 'text/html' } })
  assert.deepEqual([page.status, page.headers.get('content-type').split(';')[0]], [200, 'text/html'])
}

// Another node cannot have its directory.
const elsewhere = ['--listen', others[0], '--peer-listen', others[1]]
const taken = await quorate(['serve', '--id', 'n1', '--data', data, ...elsewhere])
assert.deepEqual([taken.code, taken.err.includes('IN_USE')], [1, true], taken.err)

// The flight recorder, and its replay.
node.child.kill('SIGUSR2')
const flights = path.join(data, 'flight')
while (!(existsSync(flights) && readdirSync(flights).filter((name) => name.endsWith('.flight')).length === 3))
  await ask('/healthz')
const recording = readdirSync(flights).find((name) => /^\d{6}-\d{6}-group-1\.flight$/.test(name))
const replay = await quorate(['replay', path.join(flights, recording), '-o', 'json'])
assert.equal(replay.code, 0, replay.err)
expectShape(replay.json, {
  same: true,
  group: 1,
  node: 'n1',
  at: 'string',
  core: 'object',
  machine: 'object',
})

sentinel.disconnect()
await cache.close()
node.child.kill('SIGTERM')
assert.equal(await node.exit, 0)
const log = node.err
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line))
expectShape(log, [{ level: 'string', time: 'string|number', node: 'n1', code: 'string' }])
const codes = log.map(({ code }) => code)
for (const code of [
  'http_listening',
  'listening',
  'cluster_formed',
  'flight_recorded',
  'stopping',
  'stopped',
])
  assert.ok(codes.includes(code), code)
const listening = log.find(({ code }) => code === 'listening')
assert.ok(Object.values(listening).includes(listen) && Object.values(listening).includes(peer))
for (const name of ['node.json', 'log', 'state', 'ballast'])
  assert.ok(existsSync(path.join(data, name)), name)
rmSync(directory, { recursive: true })
