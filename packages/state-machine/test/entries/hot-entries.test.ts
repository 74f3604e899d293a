// The cache of clean entries: it may forget, but must never tell anything wrong.
import * as fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { runsOf } from '../../../../scripts/property-runs.ts'
import { ChunkPool } from '../../src/entries/chunk-pool.ts'
import { type ShardEntry, entryBytes, type MaybeEntry, makeEntry } from '../../src/entries/entry.ts'
import { EntryTable } from '../../src/entries/entry-table.ts'
import { InMemoryEntries } from '../../src/entries/in-memory-entries.ts'
import { Overlay } from '../../src/entries/overlay.ts'

const MIB = 1_048_576
const bytesOf = (name: string): Uint8Array => new Uint8Array(Buffer.from(name))

function entry(name: string, version: number, size = 1): ShardEntry {
  return makeEntry(bytesOf(name), new Uint8Array(size).fill(version), version, 0)
}

/** A shard's memory, and what its keys hold. */
class Memory {
  readonly known: InMemoryEntries
  readonly truth = new Map<string, MaybeEntry>()
  limit: number

  constructor(limit: number, pool?: ChunkPool) {
    this.limit = limit
    this.known = new InMemoryEntries(() => this.limit, { low: 1, high: 2 }, pool)
  }

  get hot() {
    return this.known.hot
  }

  write(name: string, written: MaybeEntry): void {
    const key = bytesOf(name)
    const hash = this.known.hash(key)
    const before = this.truth.get(name)
    if (before) this.known.beforeReplace(key, 0, key.length, hash, entryBytes(key, before))
    this.known.overlay.active.putEntry(key, hash, written)
    this.truth.set(name, written)
  }

  /** Returns undefined if the store would be asked. */
  find(name: string): MaybeEntry | undefined {
    const hash = this.known.hash(bytesOf(name))
    const found = this.known.find(bytesOf(name), hash)
    return found === undefined && !this.known.mayBeCold(hash) ? null : found
  }

  read(name: string): void {
    const key = bytesOf(name)
    const hash = this.known.hash(key)
    const { table, ref } = this.known.locate(key, 0, key.length, hash)
    if (ref !== 0) table.records.setVisited(ref, true)
    else if (this.known.mayBeCold(hash)) this.known.cacheRow(key, hash, this.truth.get(name) ?? null)
  }

  /** Writes `count` keys, or deletes them if `size` is null, and makes a checkpoint. */
  fill(prefix: string, count: number, size: number | null, version = 1): void {
    const value = size === null ? null : entry(prefix, version, size)
    for (let at = 0; at < count; at++) this.write(`${prefix}${at}`, value)
    this.known.overlay.freeze()
    this.hot.adopt(this.known.overlay.release())
  }

  settle(): number {
    let calls = 0
    for (; this.hot.needsTrim; calls++) this.hot.trim()
    return calls
  }
}

const names = ['a', 'b', 'c', 'd', 'e', 'f']
const name = fc.constantFrom(...names)
const step = fc.oneof(
  { weight: 2, arbitrary: fc.record({ do: fc.constant('write' as const), name, isAbsent: fc.boolean() }) },
  fc.record({ do: fc.constant('read' as const), name }),
  fc.record({ do: fc.constant('limit' as const), bytes: fc.constantFrom(100, 200, 500, 1e7) }),
  {
    weight: 3,
    arbitrary: fc.record({ do: fc.constantFrom('checkpoint', 'checkpoint', 'trim', 'trim', 'pin') }),
  },
)

test('rule 39: memory has the newest entry of a key or none, and the index has exactly the cold keys', async () => {
  await fc.assert(
    fc.property(
      fc.array(step, { size: 'max', maxLength: 80 }),
      fc.boolean(),
      // Values with a chunk of their own are rare, as they take long.
      fc.constantFrom(9, 9, 9, 9, 9, 9, 9, 9, 9, 140_000),
      (steps, collides, size) => {
        const memory = new Memory(200)
        const { known, hot } = memory
        if (collides) known.hash = (key) => (key[0] ?? 0) % 2
        // Each call then handles one record, so that the steps fall between those of a merge or compaction.
        const trim = hot.trim.bind(hot)
        hot.trim = () => trim(1)
        for (const [version, one] of steps.entries()) {
          if ('isAbsent' in one)
            memory.write(
              one.name,
              one.isAbsent ? null : entry(one.name, version + 1, version % 3 === 0 ? size : 1),
            )
          else if ('name' in one) memory.read(one.name)
          else if ('bytes' in one) memory.limit = one.bytes
          else if (one.do === 'pin') hot.pin()
          else if (one.do === 'trim') hot.unpin()
          else if (known.overlay.frozen === null) known.overlay.freeze()
          else hot.adopt(known.overlay.release())
          const found = names.map((key) => [memory.find(key), memory.truth.get(key)] as const)
          expect(
            found.filter(([got, wanted]) => got !== undefined && got?.version !== wanted?.version),
          ).toEqual([])
          expect(hot.cold.count).toBe(found.filter(([got, wanted]) => got === undefined && wanted).length)
        }
        hot.unpin()
        memory.settle()
        expect(hot.bytes).toBeLessThanOrEqual(memory.limit)
      },
    ),
    { numRuns: runsOf(500) },
  )
})

test('rule 39: a record that is dropped while its overlay is still being merged makes its key cold', () => {
  const memory = new Memory(100_000)
  memory.fill('key', 5_000, 1)
  memory.settle()
  const found = [...memory.truth.keys()].map((key) => memory.find(key))
  expect(found).not.toContain(null)
  expect(found.filter((one) => one === undefined)).toHaveLength(memory.hot.cold.count)
  expect(memory.hot.cold.count).toBeGreaterThan(3_000)
})

test('a released overlay is merged in small steps, and its entries are found meanwhile', () => {
  const memory = new Memory(64 * MIB)
  memory.fill('large', 10, 1_000_000)
  expect(memory.hot.bytes).toBeLessThan(1_100_000)
  expect(memory.find('large9')?.value).toHaveLength(1_000_000)
  expect(memory.settle()).toBeGreaterThanOrEqual(9)
  expect(memory.hot.tables).toHaveLength(1)
})

test('rule 27: if several released overlays hold a key, the newest wins, before and after the merge', () => {
  const memory = new Memory(64 * MIB)
  for (const version of [1, 2]) memory.fill('key', 2_000, 1, version)
  memory.fill('key', 1_000, null)
  const versions = () => [memory.find('key999'), memory.find('key1999')?.version]
  expect(memory.hot.tables.length).toBeGreaterThan(2)
  expect(versions()).toEqual([null, 2])
  memory.settle()
  expect(versions()).toEqual([null, 2])
})

test('entries that fit stay in memory however many others come and go, and dead records are freed', () => {
  const memory = new Memory(MIB)
  memory.fill('kept', 1_000, 200)
  for (let round = 0; round < 30; round++) {
    memory.fill(`${round}.`, 1_000, 200)
    memory.fill(`${round - 1}.`, 1_000, null)
    memory.settle()
    expect(memory.hot.bytes).toBeLessThan(1.15 * 2_000 * 272)
  }
  expect(memory.hot.cold.isEmpty).toBe(true)
  expect(memory.find('kept999')?.value).toEqual(new Uint8Array(200).fill(1))
})

test('a full cache keeps the entries that are being read, and drops the others', () => {
  const memory = new Memory(200_000)
  memory.fill('read', 100, 100)
  for (let round = 0; round < 30; round++) {
    memory.settle()
    for (let at = 0; at < 100; at++) expect(memory.find(`read${at}`)).toBeDefined()
    for (let at = 0; at < 100; at++) memory.read(`read${at}`)
    memory.fill(`${round}.`, 100, 100)
  }
  expect(memory.hot.cold.count).toBeGreaterThan(1_000)
})

test('an overlay still counts the memory of a value after the value is deleted or replaced', () => {
  const overlay = new Overlay()
  const put = (known: MaybeEntry) => overlay.active.putEntry(bytesOf('ab'), 7, known)
  put(entry('ab', 1, 10))
  expect(overlay.bytes).toBe(76)
  put(null)
  expect(overlay.bytes).toBe(76)
  overlay.freeze()
  put(entry('ab', 2, 1))
  expect(overlay.bytes).toBe(143)
  expect(overlay.frozen?.count).toBe(1)
  overlay.release()
  expect(overlay.bytes).toBe(67)
})

test('nothing is dropped while the hot entries are pinned for a log entry, even if the limit falls', () => {
  const memory = new Memory(MIB)
  memory.fill('key', 1_000, 1)
  memory.settle()
  memory.hot.pin()
  memory.limit = 1_000
  memory.hot.trim()
  expect(memory.hot.cold.isEmpty).toBe(true)
  memory.hot.unpin()
  memory.settle()
  expect(memory.hot.bytes).toBeLessThanOrEqual(1_000)
})

test('a turn of small log entries merges only a part of a checkpoint, but more records than they write', () => {
  const memory = new Memory(64 * MIB)
  memory.fill('key', 5_000, 100)
  const before = memory.hot.tables[0]?.count ?? 0
  for (let entries = 0; entries < 64; entries++) memory.hot.unpin(150)
  expect((memory.hot.tables[0]?.count ?? 0) - before).toSatisfy(
    (merged: number) => merged > 128 && merged < 1_500,
  )
})

test('a merge that removes entries in their order moves none of them first', () => {
  const memory = new Memory(64 * MIB)
  memory.fill('key', 6_000, 100)
  memory.settle()
  const move = vi.spyOn(EntryTable.prototype, 'move')
  memory.fill('key', 6_000, null)
  memory.settle()
  const moves = move.mock.calls.length
  move.mockRestore()
  expect([moves, memory.hot.bytes <= 65_536]).toEqual([0, true])
})

test('rows that are cached while the hot entries are pinned are paid for when they are unpinned', () => {
  const memory = new Memory(200_000)
  memory.fill('key', 6_000, 200)
  memory.settle()
  memory.hot.pin()
  for (let at = 0; at < 5_000; at++) memory.read(`key${at}`)
  memory.hot.unpin()
  expect(memory.hot.bytes).toBeLessThanOrEqual(200_000)
})

test.each([
  [200, 100_000],
  [30, 1_000_000],
  [20_000, 100],
])('%i entries of %i bytes shrink to a halved limit, and most of that limit stays in use', (count, size) => {
  const memory = new Memory(64 * MIB)
  memory.fill('key', count, size)
  memory.settle()
  memory.limit = Math.floor(memory.hot.bytes / 2)
  memory.settle()
  expect(memory.hot.bytes).toBeLessThanOrEqual(memory.limit)
  expect(memory.hot.bytes).toBeGreaterThan(0.85 * memory.limit - size)
})

test('the index of cold keys is given up if it would take half of the limit, and the store is asked again', () => {
  const memory = new Memory(100_000)
  memory.fill('key', 6_000, 1)
  memory.settle()
  expect(memory.find('never written')).toBeNull()
  memory.fill('more', 2_000, 1)
  memory.settle()
  expect(memory.find('never written')).toBeUndefined()
  expect(memory.hot.cold.bytes).toBe(0)
})

test('the pool gives up its slabs when the shards shrink, are emptied or are discarded', () => {
  const pool = new ChunkPool()
  const [one, other] = [new Memory(1_000 * MIB, pool), new Memory(1_000 * MIB, pool)]
  // The chunks of the two shards alternate in each slab.
  for (let round = 0; round < 8; round++)
    for (const memory of [one, other]) {
      memory.fill(`${round}.`, 80, 100_000, round + 1)
      memory.settle()
    }
  expect(pool.bytes).toBe(128 * MIB)
  one.hot.clear()
  other.settle()
  expect(pool.bytes).toBeLessThanOrEqual(96 * MIB)
  const isIntact = (key: string) =>
    Buffer.compare(other.find(key)?.value ?? bytesOf(''), other.truth.get(key)?.value ?? bytesOf('?')) === 0
  expect([...other.truth.keys()].filter((key) => !isIntact(key))).toEqual([])
  for (let round = 0; round < 8; round++) other.fill(`${round}.`, 80, null)
  other.settle()
  expect([pool.bytes, other.hot.bytes]).toEqual([0, 0])
})

test('the chunks of an overlay are reused once it is merged, and given up if no overlay needs them', () => {
  const pool = new ChunkPool()
  const [one, other] = [new Memory(1_000 * MIB, pool), new Memory(1_000 * MIB, pool)]
  /** Returns the memory of the overlay's only full chunk. */
  const fill = (memory: Memory, version: number): ArrayBufferLike => {
    memory.fill('k', 12, 100_000, version)
    const key = bytesOf('k11')
    const { table, ref } = memory.known.locate(key, 0, key.length, memory.known.hash(key))
    return table.records.chunk(ref).bytes.buffer
  }
  const first = fill(one, 1)
  expect(fill(other, 2) === first).toBe(false)
  one.settle()
  pool.forOverlays.trim()
  expect(fill(other, 3) === first).toBe(true)
  expect([one, other].map((memory) => memory.find('k11')?.value.at(-1))).toEqual([1, 3])
  expect(fill(one, 1) === first).toBe(false)
  other.settle()
  pool.forOverlays.trim()
  pool.forOverlays.trim()
  expect(fill(one, 4) === first).toBe(false)
})
