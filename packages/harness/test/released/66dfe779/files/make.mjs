// Makes the backup and the exports beside it: `node make.mjs` where the packages of the release and `ioredis` are found, with the
// release's `quorate` in PATH, and an empty `quorate dev` in QUORATE_ENDPOINTS.
import path from 'node:path'
import { promisify } from 'node:util'
import { Redis } from 'ioredis'
import { Keyv } from 'keyv'
import { connect } from 'quorate'
import { QuorateSessionStore } from 'quorate/express-session'
import { QuorateKeyv } from 'quorate/keyv'
import { quorateDriver } from 'quorate/unstorage'
import { createStorage } from 'unstorage'
import { answerOf } from '../../support/quorate.mjs'
import { address } from '../../support/ports.mjs'
import { adapters, entries, expired, lock, redis } from './contents.mjs'

const cache = await connect(process.env.QUORATE_ENDPOINTS, { timeout: 60_000 })
for (const { key, value, codec, ...options } of entries) {
  const client = await connect(process.env.QUORATE_ENDPOINTS, { timeout: 60_000, codec })
  await client.set(key, value, options)
  await client.close()
}
await cache.lock(lock, { ttl: 86_400_000, holder: 'web-1' })

const client = new Redis(`redis://${address('redis')}/${redis.database}`)
await client.set(redis.key, redis.value)
client.disconnect()

const { keyv, unstorage, session } = adapters
const users = new Keyv({ store: new QuorateKeyv(cache), namespace: keyv.namespace, throwOnErrors: true })
await users.set(keyv.cleared, 1)
await users.clear()
await users.set(keyv.key, keyv.value)
await createStorage({ driver: quorateDriver(cache) }).setItem(unstorage.key, unstorage.value)
const store = new QuorateSessionStore(cache)
await promisify(store.set.bind(store))(session.id, { cookie: { originalMaxAge: null }, ...session.data })

await cache.set(expired, 1, { ttl: 60_000 })
const file = (name) => path.join(import.meta.dirname, name)
await answerOf(['backup', file('quorate.bak')])
await answerOf(['export', file('entries.jsonl')])
await answerOf(['export', file('cells.csv'), '--prefix', 'cell:'])
await cache.close()
