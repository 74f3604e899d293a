// A GraphQL subscription gets what another server publishes, by topic and by pattern.
import assert from 'node:assert/strict'
import { buildSchema, parse, subscribe } from 'graphql'
import { RedisPubSub } from 'graphql-redis-subscriptions'
import { Redis } from 'ioredis'
import { nodes, passed, until } from './sides.mjs'

const [listening, publishing] = nodes.slice(0, 2).map((connection) => new RedisPubSub({ connection }))
// Asks the publisher's node: another node may count a subscription of which the publisher's node has not heard yet.
const observer = new Redis(nodes[1])
const schema = buildSchema(
  'type Query { id: ID } type Result { id: ID } type Subscription { somethingChanged: Result }',
)
const document = parse('subscription { somethingChanged { id } }')

for (const [name, topic, options, isSubscribed] of [
  ['topic', 'changed.1', undefined, async () => (await observer.pubsub('NUMSUB', 'changed.1'))[1] === 1],
  ['pattern', 'changed.*', { pattern: true }, async () => (await observer.pubsub('NUMPAT')) === 1],
]) {
  const rootValue = { somethingChanged: () => listening.asyncIterator(topic, options) }
  const results = await subscribe({ schema, document, rootValue })
  const next = results.next()
  await until(isSubscribed)
  await publishing.publish('changed.1', { somethingChanged: { id: '123' } })
  assert.equal((await next).value.data.somethingChanged.id, '123')
  await results.return()
  console.log(name)
}
passed()
