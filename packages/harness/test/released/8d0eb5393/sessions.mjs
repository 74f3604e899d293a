// The session store as `@fastify/session` calls it: `compareAndSet` replaces a session of the expected generation only.
import assert from 'node:assert/strict'
import { promisify } from 'node:util'
import { connect } from 'quorate'
import { QuorateSessionStore } from 'quorate/express-session'

const cache = await connect({ timeout: '1m' })
const store = new QuorateSessionStore(cache)
const call = (method, ...args) => promisify(store[method].bind(store))(...args)
const sessionOf = (user, generation) => ({
  cookie: { originalMaxAge: null },
  user,
  __fastifySessionMetadata: { generation },
})

await call('set', 'id', sessionOf('Ada', 'first'))
await call('compareAndSet', 'id', 'first', sessionOf('Grace', 'second'))
await assert.rejects(call('compareAndSet', 'id', 'first', sessionOf('Edsger', 'third')), { code: 'ENOENT' })
assert.equal((await call('get', 'id')).user, 'Grace')

await cache.close()
