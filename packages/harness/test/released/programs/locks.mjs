// Locks and election, from a program and from a script.
import assert from 'node:assert/strict'
import { connect } from 'quorate'
import { quorate } from '../support/quorate.mjs'

const cache = await connect(process.env.QUORATE_ENDPOINTS, { timeout: 60_000 })
const key = (name) => `{released:locks}${name}`
// A long life lets the holder survive a busy machine.
const ttl = 600_000

// The lock is an entry, and its version is the token.
const lock = await cache.lock(key('import'), { holder: 'web-1', ttl })
const { value, version } = await cache.getEntry(key('import'))
assert.deepEqual([value.holder, value.ttl, version], ['web-1', ttl, lock.token])
await assert.rejects(cache.lock(key('import'), { timeout: 0 }), { code: 'LOCK_HELD' })
const impatient = new AbortController()
const given = cache.lock(key('import'), { signal: impatient.signal })
impatient.abort()
await assert.rejects(given, { code: 'ABORTED' })
assert.equal(
  (await quorate(['lock', key('import'), '--wait', '0', '--timeout', '60s', '--', 'true'])).code,
  75,
)
const write = (token) =>
  cache.transact([
    { op: 'check', key: key('import'), ifVersion: token },
    { op: 'set', key: key('text'), value: 'all is well' },
  ])
const next = cache.lock(key('import'), { ttl, timeout: 60_000 }, async ({ token, signal }) => {
  signal.throwIfAborted()
  return [token > lock.token, (await write(lock.token)).applied, (await write(token)).applied]
})
assert.equal(lock.signal.aborted, false)
await lock.release()
assert.equal(lock.signal.aborted, true)
assert.deepEqual(await next, [true, false, true])
assert.equal(await cache.get(key('import')), undefined)
await assert.rejects(cache.lock(key('text')), { code: 'NOT_A_LOCK' })

// Deleting the key breaks the lock.
const broken = cache.lock(key('broken'), { ttl: 6_000 }, async ({ signal }) => {
  await cache.del(key('broken'))
  if (!signal.aborted) await new Promise((resolve) => signal.addEventListener('abort', resolve))
})
await assert.rejects(broken, { code: 'LOCK_LOST' })

// A leader whose work returns is elected again.
const shutdown = new AbortController()
const tokens = []
const work = ({ token }) => tokens.push(token) === 2 && shutdown.abort()
await cache.lead(key('cron'), work, { ttl, holder: 'web-1', signal: shutdown.signal })
assert.ok(tokens.length === 2 && tokens[1] > tokens[0])

// The command.
const locked = (name, flags, ...command) =>
  quorate(['lock', key(name), '--ttl', '10m', '--timeout', '60s', ...flags, '--', ...command])
const [job, missing, first] = await Promise.all([
  locked('import', ['--wait', '1m'], 'sh', '-c', 'echo $QUORATE_LOCK_TOKEN; exit 9'),
  locked('missing', [], 'no-such-command-anywhere'),
  locked('report', ['--once', '1h'], 'echo', 'ran'),
])
assert.deepEqual([job.code, Number(job.out) > lock.token, missing.code], [9, true, 127])
const second = await locked('report', ['--once', '1h'], 'echo', 'ran')
assert.deepEqual([first.code, first.out, second.code, second.out], [0, 'ran\n', 0, ''])
assert.equal(await cache.del(key('report:once')), true)
await cache.close()
