// The other commands that describe a cluster: the fields of their JSON.
import assert from 'node:assert/strict'
import { address } from '../support/ports.mjs'
import { answerOf, quorate } from '../support/quorate.mjs'
import { expectShape } from '../support/shape.mjs'

const node = { id: 'string', state: 'string', clientAddress: 'string', pid: 'number' }
const shard = { group: 'number', leader: 'string|null', keys: 'number' }

await Promise.all([
  nodes(),
  shards(),
  ring(),
  locate(),
  health(),
  probe(),
  diagnosis(),
  clients(),
  top(),
  bench(),
  completion(),
  version(),
])

async function nodes() {
  const more = {
    leads: 'number',
    replicas: 'number',
    peerAddress: 'string',
    boot: 'number',
    lowOnSpace: 'boolean',
  }
  expectShape(await whole('nodes'), [{ ...node, ...more }])
  assert.deepEqual((await quorate(['nodes', '-o', 'name'])).out, 'n1\nn2\nn3\n')
}

/** A busy node may miss the moment at which it is asked. */
async function whole(command) {
  for (;;) {
    const { code, json, err } = await quorate([command, '-o', 'json', '--timeout', '60s'])
    assert.ok(code === 0 || code === 5, err)
    if (json.every(({ state }) => state === 'serving')) return json
  }
}

async function shards() {
  const more = {
    term: 'number',
    commitIndex: 'number',
    lagMax: 'number',
    replicas: 'number',
    nodes: ['string'],
  }
  const all = await answerOf(['shards'])
  expectShape(all, [{ ...shard, ...more, failing: 'object|number' }])
  assert.equal(all[0].group, 0)
}

async function ring() {
  const all = await answerOf(['ring'])
  expectShape(all, [{ shard: 'number', slots: 'number', nodes: ['string'] }])
  assert.equal(
    all.reduce((sum, { slots }) => sum + slots, 0),
    16_384,
  )
  expectShape(await answerOf(['ring', '--slots']), [
    { first: 'number', last: 'number', shard: 'number', nodes: ['string'] },
  ])
}

async function locate() {
  const [first, second, known] = await answerOf(['locate', '{cart}:1', '{cart}:2', 'foo'])
  expectShape(first, {
    key: '{cart}:1',
    slot: 'number',
    shard: 'number',
    leader: 'string|null',
    nodes: ['string'],
  })
  assert.equal(first.slot, second.slot)
  // The slots are those of Redis Cluster, for ever: data lies where they say.
  assert.equal(known.slot, 12_182)
}

async function health() {
  const { code, json } = await quorate(['health', '-o', 'json', '--timeout', '60s'])
  assert.equal(code, json.verdict === 'healthy' ? 0 : 5)
  expectShape(json, { verdict: 'string', checks: [{ name: 'string', ok: 'boolean', detail: 'string' }] })
}

/** Probes one node, as a container does. */
async function probe() {
  assert.equal((await answerOf(['health', '--node', address('http'), '--alive'])).verdict, 'healthy')
}

async function diagnosis() {
  const { code, json } = await quorate(['doctor', '-o', 'json', '--timeout', '60s'])
  assert.equal(code, json.ok ? 0 : 5)
  for (const finding of json.findings)
    expectShape(finding, { check: 'string', level: 'string', what: 'string', means: 'string', do: 'string' })
  assert.match((await quorate(['doctor', '--timeout', '60s'])).out, /the cluster survives/)
}

/** The command finds the operator ports through QUORATE_ENDPOINTS. */
async function clients() {
  const work = { operations: 'number', workMsPerSecond: 'number', unreadBytes: 'number' }
  expectShape(await answerOf(['clients']), [{ node: 'string', protocol: 'string', ...work }])
}

async function top() {
  const rates = {
    readsPerSecond: 'number|null',
    writesPerSecond: 'number|null',
    syncsPerSecond: 'number|null',
  }
  expectShape(await answerOf(['top', '--once', '--interval', '100ms']), {
    nodes: [{ id: 'string', state: 'string', leads: 'number', connections: 'number', ...rates }],
    shards: [{ ...shard, lagMax: 'number', commitsPerSecond: 'number|null' }],
  })
}

async function bench() {
  const latencies = {
    count: 'number',
    mean: 'number',
    p50: 'number',
    p90: 'number',
    p99: 'number',
    max: 'number',
  }
  const load = [
    '--seconds',
    '1',
    '--operations',
    '100',
    '--connections',
    '1',
    '--concurrency',
    '4',
    '--rate',
    '1000',
    '--mix',
    '50:50',
  ]
  const keys = ['--value-bytes', '16', '--keys', '10', '--prefix', 'released:bench:']
  expectShape(await answerOf(['bench', ...load, ...keys]), {
    seconds: 'number',
    operations: 'number',
    operationsPerSecond: 'number',
    reads: { ...latencies, p999: 'number' },
    writes: { ...latencies, p999: 'number' },
    failures: 'object',
  })
}

async function completion() {
  const { code, out } = await quorate(['completion', 'bash'])
  assert.ok(code === 0 && out.includes('quorate'))
}

async function version() {
  const [command, flag] = await Promise.all([quorate(['version']), quorate(['--version'])])
  assert.match(flag.out, /^\d+\.\d+\.\d+/)
  assert.equal(command.out, flag.out)
}
