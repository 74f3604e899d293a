// Two socket.io servers share their rooms through each adapter of the README, and an emitter reaches their clients from the third node.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createAdapter, createShardedAdapter } from '@socket.io/redis-adapter'
import { Emitter } from '@socket.io/redis-emitter'
import { Cluster, Redis } from 'ioredis'
import { createClient, createCluster } from 'redis'
import { Server } from 'socket.io'
import { io as connect } from 'socket.io-client'
import { clusterNodes, nodes, passed, until, urlOf } from './sides.mjs'

const both = (client) => Promise.all([client.connect(), client.duplicate().connect()])
const pair = (client) => [client, client.duplicate()]
const single = (side) => both(createClient({ url: urlOf(nodes[side]) }))
const cluster = () => both(createCluster({ rootNodes: clusterNodes.map((node) => ({ url: urlOf(node) })) }))

const adapters = {
  redis: async (side, key) => createAdapter(...(await single(side)), { key }),
  'redis in cluster mode': async (_, key) => createAdapter(...(await cluster()), { key }),
  ioredis: (side, key) => createAdapter(...pair(new Redis(nodes[side])), { key }),
  'ioredis in cluster mode': async (_, key) => {
    const clients = pair(new Cluster(clusterNodes))
    await Promise.all(clients.map((client) => once(client, 'ready')))
    return createAdapter(...clients, { key })
  },
  sharded: async (side, key) => createShardedAdapter(...(await single(side)), { channelPrefix: key }),
  'sharded in cluster mode': async (_, key) =>
    createShardedAdapter(...(await cluster()), { channelPrefix: key }),
}

async function serve(adapter) {
  const http = createServer().listen(0, '127.0.0.1')
  await once(http, 'listening')
  const io = new Server(http, { adapter })
  const client = connect(`http://127.0.0.1:${http.address().port}`)
  await once(client, 'connect')
  return { io, client }
}

const emitting = await createClient({ url: urlOf(nodes[2]) }).connect()
for (const [key, adapterOf] of Object.entries(adapters)) {
  const [one, other] = [await serve(await adapterOf(0, key)), await serve(await adapterOf(1, key))]
  for (const { io } of [one, other]) await until(async () => (await io.of('/').adapter.serverCount()) === 2)

  const greeted = once(other.client, 'hello')
  one.io.emit('hello', 'world')
  assert.deepEqual(await greeted, ['world'])
  assert.equal((await one.io.fetchSockets()).length, 2)
  other.io.on('ping', (answer) => answer('pong'))
  assert.deepEqual(await one.io.serverSideEmitWithAck('ping'), ['pong'])

  // The emitter speaks the format of the classic adapter only.
  if (!key.startsWith('sharded')) {
    const told = Promise.all([one, other].map(({ client }) => once(client, 'time')))
    new Emitter(emitting, { key }).emit('time', 12)
    assert.deepEqual(await told, [[12], [12]])
  }
  console.log(key)
}
passed()
