// The checks that every rate limiter must pass.
import assert from 'node:assert/strict'
import { get } from 'node:http'
import process from 'node:process'
import { Redis } from 'ioredis'

export const MAX = 3
export const WINDOW_MS = 3_600_000
export const redis = new Redis(Number(process.argv[2]), '127.0.0.1')

/** `request` resolves with the HTTP status that a visitor gets. */
export async function checkLimiter(request) {
  const statuses = []
  for (let at = 0; at < MAX + 2; at += 1) statuses.push(await request('first'))
  assert.deepEqual(statuses, [200, 200, 200, 429, 429])
  const visitors = Number(process.argv[3])
  let next = 0
  const visit = async () => {
    while (next < visitors) assert.equal(await request(`visitor-${(next += 1)}`), 200)
  }
  await Promise.all(Array.from({ length: 100 }, visit))
  // This fails with OOM if the counters were pinned like locks.
  assert.equal(await redis.set(`lock:${process.pid}`, 'owner', 'PX', 1_000, 'NX'), 'OK')
  console.log(`limits, ${visitors} visitors, and space for a lock`)
  process.exit(0)
}

export const visitorOf = (request) => request.headers['x-visitor']

export const requestsTo = (server) => (visitor) =>
  new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port: server.address().port, headers: { 'x-visitor': visitor } }
    get(options, (response) => response.resume().on('end', () => resolve(response.statusCode))).on(
      'error',
      reject,
    )
  })
