// Watches, from a program and from a script.
import assert from 'node:assert/strict'
import { connect } from 'quorate'
import { quorate } from '../support/quorate.mjs'
import { expectShape } from '../support/shape.mjs'

const cache = await connect(process.env.QUORATE_ENDPOINTS, { timeout: 60_000 })
const prefix = '{released:watch}'
const next = async (watch) => (await watch.next()).value

const watch = cache.watch({ prefix })
await watch.ready
const { version } = await cache.set(`${prefix}door`, 'open', { ttl: 600_000 })
const set = await next(watch)
expectShape(set, {
  type: 'set',
  key: `${prefix}door`,
  value: 'open',
  version,
  ttl: 'number',
  cursor: 'string',
})
await cache.del(`${prefix}door`)
expectShape(await next(watch), { type: 'gone', key: `${prefix}door`, why: 'deleted', version: 'number' })
await cache.set(`${prefix}brief`, 1, { ttl: 1 })
assert.deepEqual([(await next(watch)).type, (await next(watch)).why], ['set', 'expired'])
assert.equal(typeof watch.cursor, 'string')

// A cursor goes on after its change, and only for its own prefix.
const resumed = cache.watch({ prefix }, { cursor: set.cursor })
expectShape(await next(resumed), { type: 'gone', key: `${prefix}door` })
await resumed.return()
assert.throws(() => cache.watch({ prefix: 'another' }, { cursor: set.cursor }), { code: 'ARGUMENT_INVALID' })

// One key of a keyspace: its entry first, then renewals, until the signal.
const rooms = cache.keyspace(`${prefix}room:`)
await rooms.set('7', { guests: 2 }, { ttl: 60_000 })
const ended = new AbortController()
const seen = []
for await (const change of rooms.watch(
  { key: '7' },
  { current: true, renewals: true, signal: ended.signal },
)) {
  seen.push([change.type, change.key, change.value])
  if (change.type === 'current') await rooms.touch('7', 600_000)
  if (seen.length === 3) ended.abort()
}
const room = ['set', '7', { guests: 2 }]
assert.deepEqual(seen, [room, ['current', undefined, undefined], room])

// The command.
const command = (...flags) => quorate(['watch', ...flags, '--limit', '1', '--timeout', '60s'])
const [table, lines] = await Promise.all([
  command(`${prefix}room:7`, '--key', '--current', '--renewals'),
  command(prefix, '--cursor', set.cursor, '-o', 'jsonl'),
])
assert.match(table.out, /^set \{released:watch\}room:7 \d+ \{"guests":2\}\n/)
expectShape(lines.json, {
  type: 'gone',
  key: `${prefix}door`,
  why: 'deleted',
  version: 'number',
  cursor: 'string',
})
assert.deepEqual([table.code, lines.code], [0, 0])

// Closing the client ends the loop.
const rest = (async () => {
  for await (const _ of watch);
})()
await cache.close()
await rest
