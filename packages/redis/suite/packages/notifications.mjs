// ioredis hears of each expired key once, whichever node leads its shard: at one node, and at all nodes in cluster mode.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { clusterNodes, nodes, passed, until } from './sides.mjs'

async function listen(places) {
  const heard = []
  for (const place of places)
    await new Redis(place).on('message', (_, key) => heard.push(key)).subscribe('__keyevent@0__:expired')
  return heard
}

// The two ports have different keys.
const writers = [new Redis(nodes[0]), new Redis(clusterNodes[0])]
await writers[0].config('SET', 'notify-keyspace-events', 'Ex')
const listeners = { 'one node': await listen([nodes[1]]), 'cluster mode': await listen(clusterNodes) }
const keys = Array.from({ length: 100 }, (_, at) => `session:${at}`)
for (const writer of writers) await Promise.all(keys.map((key) => writer.set(key, 1, 'PX', 50)))
for (const [name, heard] of Object.entries(listeners)) {
  await until(() => heard.length >= keys.length)
  assert.deepEqual(new Set(heard), new Set(keys))
  assert.equal(heard.length, keys.length)
  console.log(name)
}
passed()
