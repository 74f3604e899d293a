// What operators have gained since 81f21308: the log's lifetime and the largest slot in a node's status, and the warnings of a preview.
import assert from 'node:assert/strict'
import { connect } from 'quorate'
import { answerOf } from '../507e88b/quorate.mjs'
import { expectShape } from '../507e88b/shape.mjs'

const cache = await connect({ timeout: '1m' })
await cache.set('{large}:1', 'x'.repeat(100_000))
const statuses = (await cache.status()).flatMap((report) => report.status ?? [])
expectShape(statuses, [{ log: { lifetimeUsed: 'number' } }])
const slots = statuses.flatMap(({ shards }) => shards.flatMap((shard) => shard.largestSlot ?? []))
expectShape(slots, [{ slot: 'number', bytes: 'number' }])
assert.ok(slots.some(({ bytes }) => bytes > 100_000))

assert.deepEqual(
  (await answerOf(['rebalance', 'set', '--max-bytes', '300MiB', '--dry-run'], 10)).warnings,
  [],
)

await cache.close()
