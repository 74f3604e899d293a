// What operators have gained since 66dfe779: the dashboard's routes, metrics, fields of JSON, flags of `import`, and backups of collections.
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { answerOf } from '../507e88b/quorate.mjs'
import { expectShape } from '../507e88b/shape.mjs'
import { address } from '../66dfe779/ports.mjs'

const cache = await connect({ timeout: '1m' })
const redis = new Redis(`redis://${address('redis')}/19`)
const members = Array.from({ length: 300 }, (_, index) => `${index}`.padStart(30, '.'))
await redis.rpush('ops:list', members)
await cache.set('ops:user', { name: 'Ada' }, { ttl: '1h', tags: ['ops'] })

// The commands find the operator ports through QUORATE_ENDPOINTS.
const [statuses, clients, finalized] = await Promise.all([
  answerOf(['status']),
  answerOf(['clients']),
  answerOf(['finalize-upgrade', '--yes']),
])
expectShape(statuses, [{ features: 'number', httpAddress: 'string', maxBytes: 2 ** 28 }])
expectShape(statuses, [{ level: { cluster: 'number', supported: 'number' } }])
const used = statuses.flatMap(({ shards }) => shards.flatMap(({ databases = [] }) => databases))
const database = { database: 19, bytes: 'number', bytesMax: 2 ** 27 }
expectShape(
  used.filter((one) => one.database === 19),
  [database],
)
expectShape(clients, [{ node: 'string', protocol: 'string' }])
expectShape(finalized, { from: 'number', to: statuses[0].level.supported })

const metrics = await (await fetch(`http://${address('http')}/metrics`)).text()
for (const line of [
  'max_bytes gauge',
  'overloaded_total counter',
  'database_bytes gauge',
  'database_limit_bytes gauge',
])
  assert.ok(metrics.includes(`# TYPE quorate_${line}\n`), line)
assert.match(metrics, /^quorate_max_bytes(?:\{.*\})? 268435456$/m)
assert.match(metrics, /^quorate_database_limit_bytes\{.*\bdatabase="19".*\} 134217728$/m)
for (const bound of [5, 60])
  assert.match(metrics, new RegExp(`^quorate_client_request_seconds_bucket\\{.*le="${bound}"`, 'm'))

// A node and `quorate dev` serve the same dashboard.
for (const server of [address('http'), address('page')]) {
  const get = async (route) => {
    const response = await fetch(`http://${server}/page/${route}`)
    assert.equal(response.status, 200, route)
    return response.json()
  }
  let picture = await get('picture')
  while (!picture.totals?.databases.some((one) => one.database === 19)) {
    await new Promise((resolve) => setTimeout(resolve, picture.askAgainMs))
    picture = await get('picture')
  }
  expectShape(picture, {
    shards: 4,
    nodes: [{ name: 'string', state: 'string', leads: 'number' }],
    placement: [{ shard: 'number', slots: 'number', copies: [{ node: 'string', role: 'string' }] }],
    totals: { keys: 'number', bytes: 'number', maxBytes: 2 ** 28, hits: 'number', evictions: 'number' },
  })
  const open = async (query) => {
    let page = await get(`entries?${query}`)
    while (page.rows.length === 0)
      page = await get(`entries?${query}&cursor=${encodeURIComponent(page.next)}`)
    expectShape(page.rows, [{ id: 'string', name: 'string', database: 'number', type: 'string' }])
    return get(`entry?id=${page.rows[0].id}`)
  }
  const user = await open('match=ops:user')
  expectShape(user, { name: 'ops:user', tags: ['ops'], leftMs: 'number' })
  assert.deepEqual([user.type, JSON.parse(user.value.text)], ['object', { name: 'Ada' }])
  const list = await open('db=19&match=ops:*')
  expectShape(list, { name: 'ops:list', type: 'list', isPinned: true, members: { length: 300 } })
  assert.ok(list.members.rows[0].includes(members[0]))
  expectShape(await get('clients'), [{ node: 'string', connections: 'number' }])
  expectShape(await get('events?level=info'), [{ node: 'string', events: 'object' }])
}

// A backup holds a collection, and an export counts it.
const directory = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
const file = (name) => path.join(directory, name)
writeFileSync(file('copy.csv'), 'key\tvalue\texpiresAt\nimported:copy\tone\\ttwo\t2099-01-31 12:00:00\n')
writeFileSync(file('plain.csv'), 'key\tvalue\nimported:plain\t"5" disk\n')
writeFileSync(file('quoted.csv'), 'key\tvalue\nimported:quoted\t"one\ttwo"\n')
const [exported] = await Promise.all([
  answerOf(['export', file('entries.jsonl'), '--prefix', 'ops:']),
  answerOf(['backup', file('quorate.bak'), '--prefix', 'ops:list']),
  answerOf(['import', file('copy.csv'), '--backslash-escapes', '--time-zone', 'UTC']),
  answerOf(['import', file('plain.csv'), '--no-quotes']),
  answerOf(['import', file('quoted.csv'), '--quotes']),
])
expectShape(exported, { entries: 1, collections: 1 })
assert.deepEqual(await Promise.all(['copy', 'plain', 'quoted'].map((key) => cache.get(`imported:${key}`))), [
  'one\ttwo',
  '"5" disk',
  'one\ttwo',
])
await redis.flushdb()
await answerOf(['restore', file('quorate.bak')])
assert.deepEqual(await redis.lrange('ops:list', 0, -1), members)

rmSync(directory, { recursive: true })
redis.disconnect()
await cache.close()
