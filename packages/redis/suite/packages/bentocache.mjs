// Bentocache's bus takes a changed key out of the memory of another instance.
import assert from 'node:assert/strict'
import { BentoCache, bentostore } from 'bentocache'
import { memoryDriver } from 'bentocache/drivers/memory'
import { redisBusDriver, redisDriver } from 'bentocache/drivers/redis'
import { Redis } from 'ioredis'
import { nodes, passed, until } from './sides.mjs'

const [one, other] = nodes.slice(0, 2).map((connection) => {
  const multitier = bentostore()
    .useL1Layer(memoryDriver({ maxSize: '10mb' }))
    .useL2Layer(redisDriver({ connection }))
    .useBus(redisBusDriver({ connection }))
  return new BentoCache({ default: 'multitier', stores: { multitier } })
})
// Asks the publisher's node: another node may count a subscription of which the publisher's node has not heard yet.
const observer = new Redis(nodes[0])
const key = 'user:1'
await Promise.all([one.get({ key }), other.get({ key })])
await until(async () => {
  const [channel] = await observer.pubsub('CHANNELS', 'bentocache*')
  return channel !== undefined && (await observer.pubsub('NUMSUB', channel))[1] === 2
})

// With this time to live, only the bus can take the value out of the other instance's memory.
await one.set({ key, value: 'old', ttl: '1h' })
assert.equal(await other.get({ key }), 'old')
await one.set({ key, value: 'new', ttl: '1h' })
await until(async () => (await other.get({ key })) === 'new')
console.log('set')
await one.delete({ key })
await until(async () => (await other.get({ key })) === undefined)
console.log('delete')
passed()
