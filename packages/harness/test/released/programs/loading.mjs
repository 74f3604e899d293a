// `getOrSet`: one loader for each miss, the options of a loader, and reloads in the background.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'quorate'

const cache = await connect({ timeout: '1m' })
const key = (name) => `released:loading:${name}`

await cache.del(key('report'))
let loads = 0
const load = async ({ signal }) => {
  signal.throwIfAborted()
  loads += 1
  return { rows: 3 }
}
const options = { ttl: 60_000, staleWhileRevalidate: 600_000, lease: 5_000 }
const loaded = await Promise.all([1, 2, 3].map(() => cache.getOrSet(key('report'), load, options)))
assert.deepEqual([loads, ...loaded], [1, { rows: 3 }, { rows: 3 }, { rows: 3 }])
const { expiresAt: reportEnds } = await cache.getEntry(key('report'))
assert.ok(reportEnds < Date.now() + 400_000, 'the stale part is no part of its time to live')
assert.equal(await cache.getOrSet(key('none'), () => undefined), undefined)
await assert.rejects(
  cache.getOrSet(key('none'), () => Promise.reject(new Error('no database'))),
  /no database/,
)

// A loader sets the time to live, and outlives its caller.
const loadFor = (name, ttl) =>
  cache.getOrSet(name, ({ setTtl }) => {
    setTtl(ttl)
    return 'token'
  })
assert.deepEqual([await loadFor('client:token', '2h'), await loadFor('client:spent', 0)], ['token', 'token'])
const { ttl: leftMs } = await cache.getEntry('client:token')
assert.ok(leftMs <= 7_200_000 && leftMs > 6_600_000)
assert.equal(await cache.get('client:spent'), undefined)
const caller = new AbortController()
let finish
const slow = () => {
  caller.abort()
  return new Promise((resolve) => (finish = resolve))
}
await assert.rejects(cache.getOrSet('client:slow', slow, { keepLoading: '1m', signal: caller.signal }))
finish('late')
assert.equal(await cache.getOrSet('client:slow', () => 'loaded again'), 'late')

// `settled` and `close` wait for a reload.
const expiring = { ttl: 1, staleWhileRevalidate: '1h' }

/** Stores an old value, and reads it until a read has started a slow reload. */
async function startReload(client, name) {
  let hasStarted = false
  const reload = () => {
    hasStarted = true
    return sleep(100, 'new')
  }
  await client.getOrSet(name, () => 'old', expiring)
  const isReloading = () => hasStarted
  while (!isReloading()) await client.getOrSet(name, reload, { ...expiring, ttl: '1h' })
}

await startReload(cache, 'settled')
await cache.settled()
assert.equal(await cache.get('settled'), 'new')

const job = await connect({ timeout: '1m' })
await startReload(job, 'closed')
await job.close({ timeout: '1m' })
assert.equal(await cache.get('closed'), 'new')

await cache.close()
