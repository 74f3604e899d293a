// The condition under which a client repeats a failed `del` (docs/internals/eviction.md, "Classes").
import { type Command, PLACEHOLDER_BYTES, PLACEHOLDER_MARK, type Value } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { bytesOf, EvictionTestShard } from '../support/eviction-shard.ts'

function placeholder(leaseUntil: number): Value {
  const bytes = new Uint8Array(PLACEHOLDER_BYTES)
  bytes.set(PLACEHOLDER_MARK)
  new DataView(bytes.buffer).setFloat64(PLACEHOLDER_MARK.length, leaseUntil)
  return { type: 'bytes', bytes }
}

const cases: [string, Partial<Extract<Command, { op: 'set' }>>, boolean][] = [
  ['removes a loaded entry', { entryClass: 'loaded' }, false],
  ['removes a loaded entry that is pinned', { entryClass: 'loaded', evict: false }, false],
  ['removes the fill lease of a client that knows no classes', { value: placeholder(2_000) }, false],
  ['spares a plain entry', {}, true],
  ['spares a kept entry', { entryClass: 'kept' }, true],
  ["spares the placeholder of Redis's WATCH", { value: placeholder(0) }, true],
]

test.each(cases)('a del with ifLoaded %s', (_, options, isSpared) => {
  const shard = new EvictionTestShard()
  const written = shard.set('k', options)
  const del = { op: 'del', key: bytesOf('k'), ifLoaded: true } as const
  expect([shard.run(del) === written, shard.has('k')]).toEqual([isSpared, isSpared])
})
