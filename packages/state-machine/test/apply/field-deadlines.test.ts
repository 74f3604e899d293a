// Native commands on a hash whose fields expire (docs/internals/collections.md, "Expiry of fields").
import { deadlineSummaryAt, mayEvictBy } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { MemoryHost } from '../../../redis-commands/test/memory-host.ts'
import { bytesOf, EvictionTestShard } from '../support/eviction-shard.ts'

const KEY = bytesOf('{a}')
const NOW = 1_000
const LAST = NOW + 500

function shardWithHash(last = LAST) {
  const host = Object.assign(new MemoryHost(), { now: 1 })
  host.send('HSETEX', '{a}', 'PXAT', String(last), 'FIELDS', '1', 'field', 'value')
  const shard = new EvictionTestShard()
  shard.set('{a}', { value: host.read(KEY).value, ttl: LAST - NOW })
  const entry = () => ({ key: KEY, ...shard.replica.read([KEY], NOW)[0].result })
  return { shard, entry }
}

test.each([
  [100, NOW + 100],
  [900, LAST],
])(
  'after a touch of %i ms and after a persist, the hash still expires with its last field',
  (ttl, expiresAt) => {
    const { shard, entry } = shardWithHash()
    const deadlines = () => [entry().expiresAt, deadlineSummaryAt(entry().value.bytes).own]
    shard.run({ op: 'touch', key: KEY, ttl })
    expect(deadlines()).toEqual([expiresAt, NOW + ttl])
    const version = shard.run({ op: 'persist', key: KEY })
    expect(deadlines()).toEqual([LAST, Infinity])
    expect(shard.run({ op: 'persist', key: KEY })).toBe(version)
  },
)

test('eviction looks only at the deadline of the key', () => {
  const { shard, entry } = shardWithHash()
  const isExposed = () => [mayEvictBy('volatile-lru', entry()), shard.replica.state.eviction.keptBytes === 0]
  expect(isExposed()).toEqual([false, false])
  shard.run({ op: 'touch', key: KEY, ttl: 900 })
  expect(isExposed()).toEqual([true, true])
})

test('a touch does not revive a restored entry that has outlasted its last field', () => {
  const { shard } = shardWithHash(NOW)
  const { lastVersion } = shard.replica.state
  expect(shard.run({ op: 'touch', key: KEY, ttl: 100 })).toBe(lastVersion)
})
