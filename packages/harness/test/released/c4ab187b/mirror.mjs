// `quorate copy --mirror` and its JSON. Both ends are databases of the cluster, so that the program needs no Redis server.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { answerOf } from '../507e88b/quorate.mjs'
import { expectShape } from '../507e88b/shape.mjs'
import { address } from '../66dfe779/ports.mjs'

const [from, to] = [`${address('redis', 0)}/22`, `${address('redis', 1)}/23`]
const [source, target] = [new Redis(`redis://${from}`), new Redis(`redis://${to}`)]
await source.mset('app:same', 'same', 'app:changed', 'new', 'app:added', 'new')
await target.mset('app:same', 'same', 'app:changed', 'old', 'app:ended', 'old', 'other', 'stays')
const mirror = (flags, code) =>
  answerOf(['copy', `valkey://${from}`, `redis://${to}`, '--mirror', ...flags], code)

expectShape(await mirror(['--prefix', 'app:', '--check']), { deleted: 1, onlyInTargetKeys: 'object' })
assert.deepEqual(await target.mget('app:changed', 'app:ended'), ['old', 'old'])

// The source has no selected key, as after a wrong URL.
await mirror(['--prefix', 'other'], 1)
assert.equal(await target.get('other'), 'stays')

expectShape(await mirror(['--prefix', 'app:']), { copied: 2, deleted: 1, different: 0, skipped: 0 })
assert.deepEqual((await target.keys('*')).toSorted(), ['app:added', 'app:changed', 'app:same', 'other'])
assert.equal(await target.get('app:changed'), 'new')

for (const redis of [source, target]) redis.disconnect()
