// `quorate/express-session`, behind the middleware and as a store.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { promisify } from 'node:util'
import session from 'express-session'
import { connect } from 'quorate'
import { QuorateSessionStore } from 'quorate/express-session'

const cache = await connect({ timeout: '1m' })

const store = new QuorateSessionStore(cache, { prefix: 'released-session:', ttl: 3_600_000 })
const call = (method, ...args) => promisify(store[method].bind(store))(...args)
await call('clear')
const middleware = session({
  secret: 'of your own',
  resave: false,
  saveUninitialized: false,
  store,
  cookie: { maxAge: 600_000 },
})
const server = createServer((request, response) =>
  middleware(request, response, () => {
    request.session.visits = (request.session.visits ?? 0) + 1
    response.end(`visit ${request.session.visits}`)
  }),
).listen(0, '127.0.0.1')
await once(server, 'listening')
let cookie = ''
for (const visit of [1, 2, 3]) {
  const response = await fetch(`http://127.0.0.1:${server.address().port}/`, { headers: { cookie } })
  cookie = response.headers.get('set-cookie')?.split(';')[0] ?? cookie
  assert.equal(await response.text(), `visit ${visit}`)
}
server.closeAllConnections()
server.close()
assert.equal(await call('length'), 1)
const sessions = await call('all')
const [[id, data]] = Object.entries(sessions)
assert.equal(data.visits, 3)
assert.equal((await cache.keyspace('released-session:', { codec: 'json' }).get(id)).visits, 3)
await call('touch', id, data)
assert.equal((await call('get', id)).visits, 3)
await call('destroy', id)
assert.ok(!(await call('get', id)))
// A session whose cookie has no age lives for the store's ttl.
await call('set', 'ageless', { cookie: {} })
const { expiresAt } = await cache.keyspace('released-session:', { codec: 'json' }).getEntry('ageless')
assert.ok(Math.abs(expiresAt - Date.now() - 3_600_000) < 600_000)

// A session that has ended does not come back with what a slow request saves.
await call('set', '1', { cookie: { originalMaxAge: null }, user: 'ada' })
const late = await call('get', '1')
await call('destroy', '1')
await call('set', '1', late)
assert.ok(!(await call('get', '1')))

// `@fastify/session` replaces a session of the expected generation only.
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
