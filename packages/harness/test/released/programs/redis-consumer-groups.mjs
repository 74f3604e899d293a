// Consumer groups, with the producer and the consumers at different nodes.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { address } from '../support/ports.mjs'

const [producer, ada, grace] = [0, 1, 2].map((node) => new Redis(`redis://${address('redis', node)}/9`))
const fieldsOf = (flat) =>
  Object.fromEntries(flat.flatMap((name, at) => (at % 2 === 0 ? [[name, flat[at + 1]]] : [])))
const entry = (id) => [id, ['job', id]]
const add = (id) => producer.xadd('jobs', id, 'job', id)

assert.equal(await producer.xgroup('CREATE', 'jobs', 'workers', '$', 'MKSTREAM'), 'OK')
await assert.rejects(producer.xgroup('CREATE', 'jobs', 'workers', '$'), /BUSYGROUP/)
await assert.rejects(ada.xreadgroup('GROUP', 'nobody', 'ada', 'STREAMS', 'jobs', '>'), /NOGROUP/)

const blocked = ada.xreadgroup('GROUP', 'workers', 'ada', 'BLOCK', 0, 'STREAMS', 'jobs', '>')
await add('1-0')
assert.deepEqual(await blocked, [['jobs', [entry('1-0')]]])
for (const id of ['2-0', '3-0', '4-0']) await add(id)
await ada.xreadgroup('GROUP', 'workers', 'ada', 'COUNT', 2, 'STREAMS', 'jobs', '>')
assert.equal(await ada.xack('jobs', 'workers', '1-0'), 1)
assert.deepEqual(await producer.xpending('jobs', 'workers'), [2, '2-0', '3-0', [['ada', '2']]])
assert.deepEqual(await ada.xreadgroup('GROUP', 'workers', 'ada', 'STREAMS', 'jobs', '0'), [
  ['jobs', [entry('2-0'), entry('3-0')]],
])

assert.deepEqual(await grace.xclaim('jobs', 'workers', 'grace', 3_600_000, '2-0'), [])
assert.deepEqual(await grace.xclaim('jobs', 'workers', 'grace', 0, '2-0'), [entry('2-0')])
assert.deepEqual(await grace.xautoclaim('jobs', 'workers', 'grace', 0, '3-0'), ['0-0', [entry('3-0')], []])
const [group] = (await producer.xinfo('GROUPS', 'jobs')).map(fieldsOf)
assert.deepEqual(
  [group.name, group.consumers, group.pending, group['last-delivered-id'], group.lag],
  ['workers', 2, 2, '3-0', 1],
)
const consumers = (await producer.xinfo('CONSUMERS', 'jobs', 'workers')).map(fieldsOf)
assert.deepEqual(
  consumers.map(({ name, pending }) => [name, pending]),
  [
    ['ada', 0],
    ['grace', 2],
  ],
)
assert.equal(fieldsOf(await producer.xinfo('STREAM', 'jobs', 'FULL')).groups.length, 1)

assert.equal(await producer.xgroup('DELCONSUMER', 'jobs', 'workers', 'grace'), 2)
assert.equal(await producer.xgroup('SETID', 'jobs', 'workers', '$'), 'OK')
assert.equal(await ada.xreadgroup('GROUP', 'workers', 'ada', 'STREAMS', 'jobs', '>'), null)
assert.equal(await producer.xgroup('DESTROY', 'jobs', 'workers'), 1)
for (const redis of [producer, ada, grace]) redis.disconnect()
