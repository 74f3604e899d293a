// The cache of clean entries: it may forget, but must never tell anything wrong.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { runsOf } from '../../../../scripts/property-runs.ts'
import { type Entry, type MaybeEntry, makeEntry } from '../../src/entries/entry.ts'
import { HotEntries, type HotTableLimits } from '../../src/entries/hot-entries.ts'
import { keyHash } from '../../src/entries/key-hash.ts'
import { InMemoryEntries } from '../../src/entries/in-memory-entries.ts'
import { Overlay } from '../../src/entries/overlay.ts'

function entry(name: string, version: number, size = 1): Entry {
  return makeEntry(Buffer.from(name), new Uint8Array(size), version, 0)
}

const bytesOf = (name: string): Uint8Array => new Uint8Array(Buffer.from(name))
const hashOf = (name: string): number => keyHash({ low: 1, high: 2 }, bytesOf(name), 0, name.length)

function put(overlay: Overlay, name: string, known: MaybeEntry): void {
  overlay.active.putEntry(bytesOf(name), hashOf(name), known)
}

function find(hot: HotEntries, name: string): MaybeEntry | undefined {
  const key = bytesOf(name)
  for (const table of hot.tables.toReversed()) {
    const ref = table.find(key, 0, key.length, hashOf(name))
    if (ref !== 0) return table.known(ref)
  }
  return undefined
}

/** Every released overlay becomes a table; few tables are kept, and they are merged record by record. */
const manyTables: HotTableLimits = { tablesMax: 2, copiedEntriesMax: 0, copiedBytesMax: 0, mergedMax: 1 }

const names = ['a', 'b', 'c', 'd', 'e', 'f']
const step = fc.oneof(
  fc.record({ do: fc.constant('write' as const), name: fc.constantFrom(...names), absent: fc.boolean() }),
  fc.record({
    do: fc.constant('read' as const),
    name: fc.constantFrom(...names),
    absent: fc.constant(false),
  }),
  fc.record({
    do: fc.constantFrom('freeze' as const, 'release' as const),
    name: fc.constant(''),
    absent: fc.constant(false),
  }),
)

test('rule 27: looking in the overlay, then the hot entries, then the store always finds the newest entry', () => {
  fc.assert(
    fc.property(
      fc.array(step, { size: 'max', maxLength: 80 }),
      fc.constantFrom(0, 70, 200, 500, 100_000, 10_000_000),
      fc.constantFrom(undefined, manyTables),
      // Values with a chunk of their own are rare, as they take long.
      fc.constantFrom(1, 1, 1, 1, 1, 1, 1, 1, 1, 140_000),
      (steps, limit, tables, size) => {
        const known = new InMemoryEntries(limit, { low: 1, high: 2 }, tables)
        const { overlay, hot } = known
        const truth = new Map<string, MaybeEntry>()
        const store = new Map<string, MaybeEntry>()
        let dirty = new Map<string, MaybeEntry>()
        let frozen: Map<string, MaybeEntry> | null = null
        let version = 0
        const wrong: string[] = []
        for (const { do: what, name, absent } of steps) {
          if (what === 'write') {
            version += 1
            const written = absent ? null : entry(name, version, version % 3 === 0 ? size : 1)
            truth.set(name, written)
            dirty.set(name, written)
            put(overlay, name, written)
          } else if (what === 'read') {
            const memory = known.find(bytesOf(name), hashOf(name))
            const found = memory === undefined ? (store.get(name) ?? null) : memory
            if (memory === undefined && hot.holdsAll && found !== null) wrong.push(`${name}: not in memory`)
            if (found?.version !== truth.get(name)?.version)
              wrong.push(`${name}: ${found?.version ?? 'absent'}`)
            if (memory === undefined) hot.insert(bytesOf(name), hashOf(name), found)
          } else if (what === 'freeze' && frozen === null) {
            overlay.freeze()
            frozen = dirty
            dirty = new Map()
          } else if (what === 'release' && frozen !== null) {
            for (const [key, written] of frozen) store.set(key, written)
            frozen = null
            hot.adopt(overlay.release())
          }
          expect(hot.bytes).toBeLessThanOrEqual(limit)
        }
        expect(wrong).toEqual([])
      },
    ),
    { numRuns: runsOf(500) },
  )
})

test('the hot entries adopt a large released overlay whole, and then shrink to their limit', () => {
  const limit = 100_000
  const hot = new HotEntries(limit)
  hot.insert(bytesOf('early'), hashOf('early'), entry('early', 1))
  const release = (from: number, version: number): void => {
    const overlay = new Overlay()
    for (let at = from; at < from + 10_000; at++) put(overlay, `key${at}`, entry(`key${at}`, version))
    overlay.freeze()
    hot.adopt(overlay.release())
  }
  release(1, 2)
  expect(find(hot, 'early')).toBeUndefined()
  release(5_001, 3)
  for (let call = 0; call < 200; call++) hot.trim()
  expect(hot.bytes).toBeLessThanOrEqual(limit)
  expect(hot.bytes).toBeGreaterThan(limit - 100)
  expect(find(hot, 'key5001')).toBeUndefined()
  expect(find(hot, 'key15000')?.version).toBe(3)
})

test('a released overlay with a few large entries is adopted without copying, which would stall the node', () => {
  const hot = new HotEntries(67_108_864)
  const known = { ...entry('large', 1), value: new Uint8Array(1_000_000) }
  const overlay = new Overlay()
  for (let at = 0; at < 10; at++) put(overlay, `key${at}`, known)
  overlay.freeze()
  const released = overlay.release()
  hot.adopt(released)
  expect(hot.tables).toHaveLength(1)
  expect(hot.tables[0]).toBe(released)
  expect(find(hot, 'key9')?.value).toHaveLength(1_000_000)
})

test('an overlay still counts the memory of a value after the value is deleted or replaced', () => {
  const overlay = new Overlay()
  put(overlay, 'ab', entry('ab', 1, 10))
  expect(overlay.bytes).toBe(76)
  put(overlay, 'ab', null)
  expect(overlay.bytes).toBe(76)
  overlay.freeze()
  put(overlay, 'ab', entry('ab', 2, 1))
  expect(overlay.bytes).toBe(143)
  expect(overlay.frozen?.count).toBe(1)
  overlay.release()
  expect(overlay.bytes).toBe(67)
})

test('rule 27: if several large released overlays hold a key, the newest overlay wins', () => {
  const hot = new HotEntries(100_000_000)
  for (const version of [1, 2, 3]) {
    const overlay = new Overlay()
    for (let at = 0; at < 5_000; at++)
      put(overlay, `key${at}`, version === 3 ? null : entry(`key${at}`, version))
    overlay.freeze()
    hot.adopt(overlay.release())
    expect(find(hot, 'key77')).toEqual(version === 3 ? null : entry('key77', version))
  }
})

test("rule 27: merging a table into an older table keeps the newer table's deletions and versions", () => {
  const hot = new HotEntries(100_000_000, manyTables)
  const releases: readonly (readonly [string, MaybeEntry])[] = [
    ['deleted', entry('deleted', 1)],
    ['deleted', null],
    ['written', entry('written', 2)],
    ['written', entry('written', 3)],
    ['other', entry('other', 4)],
  ]
  for (const [name, known] of releases) {
    const overlay = new Overlay()
    put(overlay, name, known)
    overlay.freeze()
    hot.adopt(overlay.release())
  }
  for (let call = 0; call < 20; call++) hot.trim()
  expect(hot.tables).toHaveLength(2)
  expect([find(hot, 'deleted'), find(hot, 'written')?.version, find(hot, 'other')?.version]).toEqual([
    null,
    3,
    4,
  ])
})

/** Releases an overlay with enough entries to become a table. */
function releaseLarge(hot: HotEntries, name: string, version: number): void {
  const overlay = new Overlay()
  for (let at = 0; at < 5_000; at++) put(overlay, `${name}${at}`, entry(name, version))
  overlay.freeze()
  hot.adopt(overlay.release())
}

test('repeated trim calls merge tables that hold the same keys, without losing an entry', () => {
  const hot = new HotEntries(100_000_000)
  for (let version = 1; version <= 20; version++) {
    releaseLarge(hot, 'key', version)
    releaseLarge(hot, `${version}.`, version)
    for (let call = 0; call < 400; call++) hot.trim()
    expect(find(hot, 'key4999')?.version).toBe(version)
    expect(find(hot, '1.0')?.version).toBe(1)
    expect(hot.tables.length).toBeLessThanOrEqual(8)
  }
  expect(hot.holdsAll).toBe(true)
  // There is little more than one version of each of the 105,000 keys.
  expect(hot.tables.reduce((sum, { count }) => sum + count, 0)).toBeLessThan(150_000)
})

test('the oldest table is eventually replaced, even if new keys arrive at an even rate', () => {
  const hot = new HotEntries(100_000, { tablesMax: 3, copiedEntriesMax: 0, copiedBytesMax: 0, mergedMax: 8 })
  const first = new Set<unknown>()
  for (let round = 0; round < 300; round++) {
    const overlay = new Overlay()
    for (let at = 0; at < 20; at++) put(overlay, `${round}.${at}`, entry(`${round}.${at}`, 1, 100))
    overlay.freeze()
    hot.adopt(overlay.release())
    for (let call = 0; call < 5; call++) hot.trim()
    first.add(hot.tables[0])
  }
  expect(first.size).toBeGreaterThan(5)
})

test('holdsAll is true until the first entry is dropped, even if a whole table is dropped at once', () => {
  const hot = new HotEntries(100_000_000)
  for (let table = 0; table < 17; table++) {
    expect(hot.holdsAll).toBe(true)
    releaseLarge(hot, `${table}.`, 1)
  }
  expect(find(hot, '0.0')).toBeUndefined()
  expect(hot.holdsAll).toBe(false)
})

test('an entry stays in memory while the hot entries are pinned, and can be dropped after they are unpinned', () => {
  const hot = new HotEntries(200)
  const remember = (name: string): void => hot.insert(bytesOf(name), hashOf(name), entry(name, 1))
  remember('found')
  hot.pin()
  for (let at = 0; at < 20; at++) {
    remember(`key${at}`)
    const overlay = new Overlay()
    for (let other = 0; other < 5_000; other++) put(overlay, `other${at}.${other}`, null)
    overlay.freeze()
    hot.adopt(overlay.release())
  }
  expect(find(hot, 'found')?.version).toBe(1)
  for (let call = 0; call < 200; call++) hot.unpin()
  expect(find(hot, 'found')).toBeUndefined()
  expect(hot.bytes).toBeLessThanOrEqual(200)
})

test('shrinkCache drops the oldest entries down to a lowered limit, for both large and small entries', () => {
  for (const [count, size] of [
    [400, 100_000],
    [60_000, 100],
  ] as const) {
    const limit = { bytes: 67_108_864 }
    const hot = new HotEntries(() => limit.bytes)
    for (let at = 0; at < count; at++)
      hot.insert(bytesOf(`key${at}`), hashOf(`key${at}`), entry(`key${at}`, at, size))
    const before = hot.bytes
    limit.bytes = Math.floor(before / 2)
    let calls = 0
    while (hot.shrinkCache()) calls += 1
    expect(calls).toBeLessThanOrEqual(Math.ceil(count / 2 / 4_096) + 1)
    expect(hot.bytes).toBeLessThanOrEqual(limit.bytes)
    expect(hot.bytes).toBeGreaterThan(limit.bytes - 2 * size - 1_000)
    expect(find(hot, `key${count - 1}`)?.version).toBe(count - 1)
    expect(find(hot, 'key0')).toBeUndefined()
    expect(hot.holdsAll).toBe(false)
  }
})

test('lowering the limit drops no entries while the hot entries are pinned for a log entry', () => {
  const limit = { bytes: 1_000_000 }
  const hot = new HotEntries(() => limit.bytes)
  for (let at = 0; at < 5_000; at++)
    hot.insert(bytesOf(`key${at}`), hashOf(`key${at}`), entry(`key${at}`, at))
  hot.pin()
  limit.bytes = 1_000
  expect(hot.shrinkCache()).toBe(false)
  expect(find(hot, 'key0')?.version).toBe(0)
  hot.unpin()
  while (hot.shrinkCache()) expect(hot.bytes).toBeGreaterThan(0)
  expect(hot.bytes).toBeLessThanOrEqual(1_000)
})
