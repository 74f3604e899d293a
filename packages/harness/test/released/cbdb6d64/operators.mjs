// What operators have gained since 0030a26e: the connections of each port, and the work of each client.
import assert from 'node:assert/strict'
import { connect } from 'quorate'
import { answerOf } from '../507e88b/quorate.mjs'
import { expectShape } from '../507e88b/shape.mjs'
import { address } from '../66dfe779/ports.mjs'

const cache = await connect({ timeout: '1m' })
await cache.set('name', 'Ada')
const statuses = (await cache.status()).flatMap((report) => report.status ?? [])
const port = { port: 'string', connections: 'number', connectionsMax: 'number', dropped: 'number' }
expectShape(statuses, [{ ports: [port] }])

expectShape(await answerOf(['clients']), [
  { operations: 'number', workMsPerSecond: 'number', unreadBytes: 'number' },
])

const metrics = await (await fetch(`http://${address('http')}/metrics`)).text()
for (const name of ['connections', 'connections_max', 'dropped_connections_total'])
  assert.match(metrics, new RegExp(`^quorate_port_${name}\\{.*port="client"`, 'm'))

await cache.close()
