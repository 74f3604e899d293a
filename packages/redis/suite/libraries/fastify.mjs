// @fastify/rate-limit with its Redis store.
import rateLimit from '@fastify/rate-limit'
import Fastify from 'fastify'
import { checkLimiter, MAX, redis, requestsTo, visitorOf, WINDOW_MS } from './limiters.mjs'

const app = Fastify()
await app.register(rateLimit, { max: MAX, timeWindow: WINDOW_MS, redis, keyGenerator: visitorOf })
app.get('/', () => 'hello')
await app.listen({ host: '127.0.0.1', port: 0 })
await checkLimiter(requestsTo(app.server))
