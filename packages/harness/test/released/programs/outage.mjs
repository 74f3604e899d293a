// The client while its cluster is down: `whenAway`, `retryInvalidations` and `lazy`. The program has a node of its own, which it stops.
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { connect } from 'quorate'
import { createNode } from 'quorate/node'
import { freePorts } from '../support/quorate.mjs'

const dataDirectory = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
const [listen, peerListen] = (await freePorts(0, 1)).map((port) => `127.0.0.1:${port}`)
async function startNode() {
  const bootstrap = [{ name: 'n1', address: peerListen }]
  const started = createNode({
    name: 'n1',
    dataDirectory,
    listen,
    peerListen,
    bootstrap,
    shards: 1,
    memory: 'auto',
  })
  await started.start()
  return started
}

let node = await startNode()
const cache = await connect(listen, { timeout: '1m', retryInvalidations: true })
await cache.set('user:1', 'old', { tags: ['user:1'] })
const rule = { max: 5, window: '1h' }
const counted = await cache.limit('logins', { ...rule, whenAway: 'refuse' })
assert.deepEqual([counted.allowed, counted.remaining, counted.away], [true, 4, undefined])

await node.stop()
for (const [whenAway, expected] of [
  ['allow', true],
  ['refuse', false],
]) {
  const { allowed, away, remaining } = await cache.limit('logins', { ...rule, whenAway, timeout: 200 })
  assert.deepEqual([allowed, away, remaining], [expected, true, 0])
}
await assert.rejects(cache.invalidate('user:1', { timeout: 200 }), { outcome: 'unknown' })

node = await startNode()
// `close` waits for the kept invalidation, so another client must then miss the entry.
await cache.close({ timeout: '1m' })
const other = await connect(listen, { timeout: '1m' })
assert.equal(await other.get('user:1'), undefined)
assert.equal((await other.limit('logins', rule)).remaining, 3)

await other.close()
await node.stop()
rmSync(dataDirectory, { recursive: true })

// A program starts and loads while its cluster is down.
const [unused] = await freePorts(0)
const alone = await connect(`127.0.0.1:${unused}`, { lazy: true, timeout: 300 })
assert.equal(await alone.getOrSet('report', () => 'loaded', { timeout: 1_500 }), 'loaded')
await assert.rejects(alone.getOrSet('report', assert.fail, { whenAway: 'fail' }), { outcome: 'not-done' })
await alone.close()
