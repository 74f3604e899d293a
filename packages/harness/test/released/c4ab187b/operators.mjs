// What operators have gained since b404f5d9: a metric, and a line of `doctor`.
import assert from 'node:assert/strict'
import { quorate } from '../507e88b/quorate.mjs'
import { address } from '../66dfe779/ports.mjs'

const metrics = await (await fetch(`http://${address('http')}/metrics`)).text()
assert.match(metrics, /^# TYPE quorate_shard_clock_lead_seconds gauge$/m)
assert.match((await quorate(['doctor', '--timeout', '60s'])).out, /the cluster survives/)
