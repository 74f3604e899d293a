// Loading a restored shard while it serves. All keys here share two hashes, so a mistake in the index of cold keys hits another key.
import { slotOf } from '@quorate/protocol'
import * as fc from 'fast-check'
import { assert, expect, test, vi } from 'vitest'
import { runsOf } from '../../../../scripts/property-runs.ts'
import { BadStateError } from '../../src/rows/bad-state-error.ts'
import { bytesOf, EvictionTestShard } from '../support/eviction-shard.ts'

vi.mock('../../src/entries/key-hash.ts', () => ({
  keyHash: (_seed: unknown, bytes: Uint8Array, at: number, length: number) =>
    2 + ((bytes[at + length - 1] ?? 0) % 2),
}))

/** In the order of the store. */
const names = ['a', 'b', '{c}1', '{c}2', '{c}3', '{c}4', 'e', 'f'].toSorted(
  (left, right) => slotOf(bytesOf(left)) - slotOf(bytesOf(right)) || left.localeCompare(right),
)

function restarted(hotBytesMax: number, written = names): EvictionTestShard {
  const shard = new EvictionTestShard(hotBytesMax)
  for (const name of written) shard.set(name)
  shard.restart()
  return shard
}

const needsStore = ({ replica }: EvictionTestShard, name: string): boolean =>
  replica.state.beginRead([bytesOf(name)], 1_000).type === 'fetch'

test('rule 39: writes, reads, checkpoints and a changing quota between the pages of a load lose no key and revive none', async () => {
  const step = fc.record({
    do: fc.constantFrom(
      'set',
      'incr',
      'del',
      'read',
      'page',
      'page',
      'page',
      'checkpoint',
      'quota',
      'restart',
    ),
    name: fc.constantFrom(...names),
    rows: fc.constantFrom(1, 2, 3),
    quota: fc.constantFrom(20, 150, 300, 10_000),
  })
  await fc.assert(
    fc.property(
      fc.array(step, { maxLength: 60, size: 'max' }),
      fc.constantFrom(150, 10_000),
      (steps, quota) => {
        const shard = restarted(quota)
        const { replica } = shard
        const present = new Set(names)
        let complete: (() => void) | null = null
        for (const { do: what, name, rows, quota: bytes } of steps) {
          if (what === 'set') shard.set(name)
          else if (what === 'incr')
            shard.run({
              op: 'incr',
              key: bytesOf(name),
              by: 1,
            })
          else if (what === 'del') shard.run({ op: 'del', key: bytesOf(name) })
          else if (what === 'read') assert.equal(shard.has(name), present.has(name))
          else if (what === 'quota') replica.hotBytesMax = bytes
          else if (what === 'checkpoint' && replica.checkpointOpen) replica.release()
          else if (what === 'checkpoint') replica.freeze()
          else if (what === 'restart') replica.restart()
          else if (complete !== null) complete()
          if (what === 'restart' || (what === 'page' && complete !== null)) complete = null
          else if (what === 'page' && replica.state.cache.needsLoad) {
            const page = replica.state.cache.beginLoad()
            const walked = replica.walkAtMost(page.walk, rows)
            complete = () => page.complete(walked)
          }
          if (what === 'set' || what === 'incr') present.add(name)
          if (what === 'del') present.delete(name)
          replica.state.cache.trim()
          expect(replica.state.stats.keys).toBe(present.size)
          expect(
            names.filter((key) => !needsStore(shard, key) && shard.has(key) !== present.has(key)),
          ).toEqual([])
        }
        complete?.()
        replica.hotBytesMax = 10_000
        replica.settle()
        expect(replica.state.cache.holdsAll).toBe(true)
        expect(names.filter((name) => shard.has(name))).toEqual(names.filter((name) => present.has(name)))
      },
    ),
    { numRuns: runsOf(100) },
  )
})

test('rule 39: writing a key ahead of the loader leaves the hash of a colliding cold key in the index', () => {
  const shard = restarted(60, ['{c}1', '{c}3'])
  shard.replica.loadPage(1)
  shard.set('{c}3')
  shard.replica.settle()
  expect(shard.has('{c}1')).toBe(true)
})

test('a restored shard that fits into memory needs the store only until it has loaded', () => {
  const shard = restarted(10_000)
  expect([needsStore(shard, 'a'), needsStore(shard, 'absent')]).toEqual([true, true])
  shard.replica.settle()
  expect([...names, 'absent'].filter((name) => needsStore(shard, name))).toEqual([])
  expect(shard.replica.state.cache.needsLoad).toBe(false)
})

test('a shard beyond its memory asks the store for cold keys, but not for keys that are absent or were evicted', () => {
  const shard = restarted(60, ['key1'])
  shard.replica.settle()
  expect([needsStore(shard, 'key1'), needsStore(shard, 'key2')]).toEqual([true, false])
  shard.evict({ key: bytesOf('key1'), version: shard.replica.state.lastVersion })
  shard.replica.checkpoint()
  shard.replica.settle()
  expect([needsStore(shard, 'key1'), shard.has('key1')]).toEqual([false, false])
})

test('a shard loads its cold entries once they fit, and not while they do not', () => {
  const shard = restarted(300)
  const { replica } = shard
  replica.settle()
  expect([replica.state.cache.holdsAll, replica.state.cache.needsLoad]).toEqual([false, false])
  replica.hotBytesMax = 10_000
  replica.settle()
  expect(replica.state.cache.holdsAll).toBe(true)
})

test('rule 39: a load that misses a row fails, and does not take the key for absent', () => {
  const shard = restarted(10_000)
  const { walk, complete } = shard.replica.state.cache.beginLoad()
  const { rows } = shard.replica.walkAtMost(walk, Infinity)
  expect(() => complete({ rows: rows.slice(1), isWhole: true })).toThrow(BadStateError)
  expect(shard.has(names[0] ?? '')).toBe(true)
})

test('rule 27: a page is ignored if a checkpoint finishes while it is read', () => {
  const shard = restarted(10_000)
  const { replica } = shard
  const { walk, complete } = replica.state.cache.beginLoad()
  const walked = replica.walkAtMost(walk, Infinity)
  shard.run({ op: 'del', key: bytesOf('a') })
  replica.checkpoint()
  complete(walked)
  replica.settle()
  expect(shard.has('a')).toBe(false)
})

test('rule 27: a program fetches only keys that have no record in memory, because the row of a changed key is outdated', () => {
  const shard = restarted(10_000)
  shard.run({ op: 'del', key: bytesOf('a') })
  const rows = shard.replica.state.programRows()
  expect(['a', 'b'].map((name) => rows.needsFetch(bytesOf(name)))).toEqual([false, true])
})
