// What operators have gained since c4ab187b: preferred leaders, the disk and the round trips in a node's status, and a check of `/readyz`.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'quorate'
import { answerOf } from '../507e88b/quorate.mjs'
import { expectShape } from '../507e88b/shape.mjs'
import { address } from '../66dfe779/ports.mjs'

const cache = await connect({ timeout: '1m' })
const { admin } = cache
const preferred = async () => (await admin.view()).preferLeaders

await assert.rejects(admin.apply({ preferLeaders: { region: 'eu' } }), { outcome: 'not-done' })
await admin.label('n1', { region: 'eu' })
await answerOf(['rebalance', 'set', '--prefer-leaders', 'region=eu', '--yes'])
assert.deepEqual(await preferred(), { region: 'eu' })
await admin.apply({ preferLeaders: null })
assert.equal(await preferred(), undefined)
await admin.apply({ preferLeaders: { region: 'eu' } })
assert.deepEqual(await preferred(), { region: 'eu' })
await answerOf(['rebalance', 'set', '--prefer-leaders', 'none', '--yes'])
assert.equal(await preferred(), undefined)
await admin.label('n1', { region: null })

const statuses = async () => (await cache.status()).flatMap((report) => report.status ?? [])
const hasRoundTrip = ({ nodes }) => nodes.some(({ roundTripMs }) => typeof roundTripMs === 'number')
for (const deadline = Date.now() + 60_000; !(await statuses()).some(hasRoundTrip); await sleep(100))
  assert.ok(Date.now() < deadline, 'a node has measured a round trip')
expectShape(await statuses(), [{ disk: { freeBytes: 'number', reserveBytes: 'number' } }])
assert.match(await (await fetch(`http://${address('http')}/readyz?verbose`)).text(), /redis port/)

await cache.close()
