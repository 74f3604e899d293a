// What operators have gained since 02fa112: settings, reports, metrics and the page of one node, and a size limit that can change.
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { answerOf, freePorts, quorate, start } from '../507e88b/quorate.mjs'
import { expectShape } from '../507e88b/shape.mjs'
import { address } from './ports.mjs'

/** By type, without `quorate_`. */
const metrics = {
  gauge: `clock_ahead_seconds moves_paused memory_used_bytes entry_memory_bytes entry_memory_max_bytes share_waiting_requests
    near_holders locks_held lock_waiters pubsub_subscriptions pubsub_waiting_bytes watch_streams watch_window_bytes shard_copies_missing`,
  counter: `share_waits_total share_held_seconds_total share_refusals_total near_reads_total near_grants_total near_recalls_total
    near_awaited_seconds_total near_delays_total lock_grants_total lock_renewals_total lock_expiries_total lock_missed_turns_total
    pubsub_published_total pubsub_notifications_total pubsub_delivered_total pubsub_dropped_total pubsub_slow_subscribers_total
    watch_changes_total watch_gaps_total`,
  histogram: 'client_request_seconds near_wait_seconds',
}

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
const ports = await freePorts(0, 1, 2, 3, 4)
const [listen, peer, http, redis, redisCluster] = ports.map((port) => `127.0.0.1:${port}`)
const place = { id: 'n1', data: path.join(directory, 'n1'), listen, 'peer-listen': peer, http, redis }
const settings = {
  'redis-cluster': redisCluster,
  'redis-advertise': `n1=${redisCluster}`,
  'redis-sentinel': 'cache',
  'redis-notify': 'Ex',
  labels: 'zone=a,host=h7',
  memory: '128MiB',
  'stop-timeout': '30s',
}
const flagsOf = (values) => Object.entries(values).flatMap(([name, value]) => [`--${name}`, value])
const first = ['--bootstrap', `n1=${peer}`, '--shards', '2', '--max-bytes', '64MiB']
const node = start(['serve', ...flagsOf(place), ...flagsOf(settings), ...first])

// A flag, a variable and the file mean the same.
const file = path.join(directory, 'quorate.yaml')
writeFileSync(
  file,
  `redisCluster: ${redisCluster}
redisAdvertise: { n1: "${redisCluster}" }
redisSentinel: [cache]
redisNotify: Ex
labels: { zone: a, host: h7 }
memory: 128MiB
stopTimeout: 30s
`,
)
const names = new Set(Object.keys(settings).map((flag) => flag.replace(/-./, (two) => two[1].toUpperCase())))
const printed = async (args, env) => {
  const { code, err, json } = await quorate(
    ['config', 'print', 'serve', ...flagsOf(place), ...args, '-o', 'json'],
    env,
  )
  assert.equal(code, 0, err)
  return json.filter(({ setting }) => names.has(setting)).map(({ setting, value }) => [setting, value])
}
const variables = Object.entries(settings).map(([name, value]) => [
  `QUORATE_${name.replaceAll('-', '_').toUpperCase()}`,
  value,
])
const [byFlags, byVariables, byFile] = await Promise.all([
  printed(flagsOf(settings), {}),
  printed([], Object.fromEntries(variables)),
  printed(['--config', file], {}),
])
assert.equal(byFlags.length, variables.length)
assert.deepEqual([byVariables, byFile], [byFlags, byFlags])

const ask = (pathname, headers) => fetch(`http://${http}${pathname}`, { headers })
while ((await ask('/readyz').catch(() => null))?.status !== 200) assert.equal(node.ended, null, node.err)
const cache = await connect(listen, { timeout: 60_000 })
const sentinel = new Redis({ sentinels: [{ host: '127.0.0.1', port: ports[3] }], name: 'cache' })
assert.equal(await sentinel.set('user:1', 'Ada'), 'OK')
assert.deepEqual((await cache.admin.view()).nodes[0].labels, { zone: 'a', host: 'h7' })

// Reports, by HTTP and by command. Busy keys are counted only meanwhile.
const report = async (pathname) => (await ask(pathname)).json()
const reading = setInterval(() => void cache.get('user:1'), 20)
const [hot, [hotOfCommand], eventsOfCommand, clientsOfCommand, [status]] = await Promise.all([
  report('/hot?seconds=1'),
  answerOf(['hot', '--seconds', '1', '--node', http]),
  answerOf(['events', '--since', '15m', '--level', 'info', '--node', http]),
  answerOf(['clients', '--node', http]),
  answerOf(['status', '--endpoints', listen]),
])
clearInterval(reading)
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
const durations = { sumMs: 'number', counts: ['number'] }
expectShape(status, {
  version: 'string',
  busyMs: 'number',
  clockAheadMs: 'number|null',
  heldClients: 'object',
  log: { meanWriteMs: 'number|null' },
  memory: {
    entryBytesMax: 'number',
    limitBytes: 'number|null',
    usedBytes: 'number|null',
    entryBytes: 'number',
  },
  near: { reads: 'number', grants: 'number', recalls: 'number', holders: 'number', waits: durations },
  clients: { durations: { boundsMs: ['number'], read: durations, scan: durations, write: durations } },
})

const shown = await (await ask('/metrics')).text()
for (const [type, list] of Object.entries(metrics))
  for (const name of list.split(/\s+/))
    assert.ok(shown.includes(`# TYPE quorate_${name} ${type}\n`), `quorate_${name} is a ${type}`)
assert.match(shown, /^quorate_build_info\{.*\bversion=".+".*\} 1$/m)

// A node has a page, and so has `quorate dev`.
for (const where of [http, address('page')]) {
  const page = await fetch(`http://${where}/`, { headers: { accept: 'text/html' } })
  assert.deepEqual([page.status, page.headers.get('content-type').split(';')[0]], [200, 'text/html'])
}

// The size limit of a running cluster.
const raise = ['rebalance', 'set', '--max-bytes', '96MiB', '--endpoints', listen]
expectShape((await answerOf([...raise, '--dry-run'], 10)).forecast, {
  bytes: 'number',
  maxBytesLeast: 'number',
})
assert.equal((await answerOf([...raise, '--yes'])).maxBytes, 96 * 2 ** 20)
assert.equal((await cache.admin.apply({ maxBytes: 0 })).maxBytes, 0)

sentinel.disconnect()
await cache.close()
node.child.kill('SIGTERM')
assert.equal(await node.exit, 0, node.err)
rmSync(directory, { recursive: true })
