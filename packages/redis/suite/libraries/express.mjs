// express-rate-limit with rate-limit-redis 4.
import { once } from 'node:events'
import express from 'express'
import { rateLimit } from 'express-rate-limit'
import { RedisStore } from 'rate-limit-redis'
import { checkLimiter, MAX, redis, requestsTo, visitorOf, WINDOW_MS } from './limiters.mjs'

const store = new RedisStore({ sendCommand: (...command) => redis.call(...command) })
const server = express()
  .use(rateLimit({ limit: MAX, windowMs: WINDOW_MS, store, keyGenerator: visitorOf }))
  .get('/', (_, response) => response.end('hello'))
  .listen(0, '127.0.0.1')
await once(server, 'listening')
await checkLimiter(requestsTo(server))
