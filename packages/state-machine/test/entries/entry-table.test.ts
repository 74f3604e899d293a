// Tables of records, compared with a map of entries: keys, values and bytes are the same after any puts, freezes, releases and evictions.
import assert from 'node:assert/strict'
import { entryFlagsOf } from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { runsOf } from '../../../../scripts/property-runs.ts'
import { type ShardEntry, entryBytes, type MaybeEntry, makeEntry } from '../../src/entries/entry.ts'
import { byteSource, EntryTable } from '../../src/entries/entry-table.ts'
import { InMemoryEntries } from '../../src/entries/in-memory-entries.ts'
import { keyHash } from '../../src/entries/key-hash.ts'

const seed = { low: 0x1234_5678, high: 0x0bad_cafe }

/** Puts a key that lies in the middle of its source, as in a payload. */
function put(
  table: EntryTable,
  key: Uint8Array,
  hash: number,
  { value, version, deadline }: ShardEntry,
): number {
  const payload = new Uint8Array(7 + key.length + value.length)
  payload.set(key, 3)
  payload.set(value, 5 + key.length)
  const before = table.find(payload, 3, key.length, hash)
  const source = byteSource(payload)
  const valueAt = 5 + key.length
  const ref = table.put(
    before,
    payload,
    3,
    key.length,
    hash,
    source,
    valueAt,
    value.length,
    version,
    deadline,
  )
  // The table must have copied everything.
  payload.fill(0xee)
  return ref
}

const contents = (table: EntryTable): Map<string, MaybeEntry> => {
  const found = new Map<string, MaybeEntry>()
  for (let ref = table.next(0); ref !== 0; ref = table.next(ref)) {
    const name = Buffer.from(table.key(ref)).toString('hex')
    assert.equal(found.has(name), false)
    found.set(name, table.known(ref))
  }
  return found
}

/** As `toEqual`, but quick for values of a mebibyte. */
function expectKnown(found: MaybeEntry | undefined, expected: MaybeEntry | undefined): void {
  const { value, ...head } = found ?? { value: null }
  const { value: expectedValue, ...expectedHead } = expected ?? { value: null }
  assert.equal(found === null, expected === null)
  expect(head).toEqual(expectedHead)
  assert.equal(Buffer.compare(value ?? new Uint8Array(0), expectedValue ?? new Uint8Array(0)), 0)
}

function expectContents(table: EntryTable, expected: ReadonlyMap<string, MaybeEntry>): void {
  const found = contents(table)
  expect([...found.keys()].toSorted()).toEqual([...expected.keys()].toSorted())
  for (const [name, known] of found) expectKnown(known, expected.get(name))
}

const sizes = [1, 2, 9, 10, 64, 129, 1_000, 70_000, 131_100, 200_000, 1_048_577]
const keys = Array.from({ length: 12 }, (_, at) =>
  new TextEncoder().encode('k'.repeat(1 + ((at * 37) % 60)) + String(at)),
)
const someKey = fc.constantFrom(...keys)
const step = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      do: fc.constant('put' as const),
      key: someKey,
      size: fc.oneof({ weight: 7, arbitrary: fc.integer({ min: 1, max: 40 }) }, fc.constantFrom(...sizes)),
      deadline: fc.constantFrom(0, 5, Number.MAX_SAFE_INTEGER),
    }),
  },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('delete' as const), key: someKey }) },
  { weight: 4, arbitrary: fc.record({ do: fc.constant('read' as const), key: someKey }) },
  fc.record({ do: fc.constantFrom('freeze' as const, 'iterate' as const, 'release' as const) }),
)

/** Overlay and hot entries above a store, and the expected contents. */
class Memory {
  readonly known: InMemoryEntries
  readonly truth = new Map<string, MaybeEntry>()
  readonly store = new Map<string, MaybeEntry>()
  frozen: Map<string, MaybeEntry> | null = null
  dirty = new Map<string, MaybeEntry>()
  /** Results of reads, each with a copy that nothing else can change. */
  readonly reads: { given: Uint8Array; copy: Uint8Array }[] = []

  constructor(hotBytesMax: number, collide: boolean) {
    this.known = new InMemoryEntries(() => hotBytesMax, seed)
    if (collide) this.known.hash = () => 7
  }

  put(key: Uint8Array, known: MaybeEntry): void {
    const name = Buffer.from(key).toString('hex')
    const hash = this.known.hash(key)
    const { active } = this.known.overlay
    const before = this.truth.get(name)
    if (before) this.known.beforeReplace(key, 0, key.length, hash, entryBytes(key, before))
    if (known === null) active.putEntry(key, hash, null)
    else put(active, key, hash, known)
    this.truth.set(name, known)
    this.dirty.set(name, known)
  }

  read(key: Uint8Array): void {
    const name = Buffer.from(key).toString('hex')
    const hash = this.known.hash(key)
    const memory = this.known.find(key, hash)
    const found = memory === undefined ? (this.store.get(name) ?? null) : memory
    expectKnown(found, this.truth.get(name) ?? null)
    const dirty = this.dirty.has(name) ? this.dirty : this.frozen
    expectKnown(this.known.findDirty(key, hash), dirty?.get(name))
    if (memory === undefined) this.known.cacheRow(key, hash, found)
    if (found !== null) this.reads.push({ given: found.value, copy: new Uint8Array(found.value) })
  }

  freeze(): void {
    if (this.frozen !== null) return
    this.known.overlay.freeze()
    this.frozen = this.dirty
    this.dirty = new Map()
  }

  iterate(): void {
    const { frozen, active } = this.known.overlay
    expectContents(active, this.dirty)
    if (frozen !== null) expectContents(frozen, this.frozen ?? new Map())
  }

  release(): void {
    if (this.frozen === null) return
    for (const [name, known] of this.frozen) this.store.set(name, known)
    this.frozen = null
    this.known.hot.adopt(this.known.overlay.release())
  }
}

describe('the entry table', () => {
  test('the entry table matches a plain map through freezes, releases, evictions and overwrites, and returns copies', async () => {
    await fc.assert(
      fc.property(
        fc.array(step, { size: 'max', maxLength: 60 }),
        fc.constantFrom(0, 70, 500, 100_000, 4_000_000),
        fc.boolean(),
        (steps, limit, collide) => {
          const memory = new Memory(limit, collide)
          let version = 0
          for (const one of steps) {
            version += 1
            if (one.do === 'put')
              memory.put(
                one.key,
                makeEntry(one.key, new Uint8Array(one.size).fill(version), version, one.deadline),
              )
            else if (one.do === 'delete') memory.put(one.key, null)
            else if (one.do === 'read') memory.read(one.key)
            else memory[one.do]()
            while (memory.known.hot.needsTrim) memory.known.hot.trim()
            expect(memory.known.hot.bytes).toBeLessThanOrEqual(limit)
          }
          memory.iterate()
          for (const key of keys) memory.read(key)
          for (const { given, copy } of memory.reads) assert.equal(Buffer.compare(given, copy), 0)
        },
      ),
      { numRuns: runsOf(400) },
    )
  })

  test('readHeader returns the header of a record and the offset of its value, for any key length', () => {
    const table = new EntryTable()
    const header = { exists: false, version: 0, deadline: 0, flags: 0, valueLength: 0, low: 0, high: 0 }
    for (let length = 1; length <= 8; length++) {
      const key = new Uint8Array(length)
      const entry = makeEntry(key, Uint8Array.of(0, length, 9), length, 2 ** 40, length % 2 === 0)
      const { value, low, high, pinned, entryClass, ...fields } = entry
      const flags = entryFlagsOf(pinned, entryClass)
      const ref = table.putEntry(key, length, entry)
      const at = table.records.readHeader(ref, header)
      expect(header).toEqual({ ...fields, flags, exists: true, valueLength: 3, low: low | 0, high: high | 0 })
      expect(table.records.chunk(ref).bytes.subarray(at, at + 3)).toEqual(value)
      table.records.readHeader(table.putEntry(key, length, null), header)
      expect(header.exists).toBe(false)
    }
  })

  test('a table of 50,000 keys finds exactly those keys and iterates over them in insertion order', () => {
    const table = new EntryTable()
    const count = 50_000
    const keyOf = (at: number): Uint8Array => new TextEncoder().encode(`key:${at}`)
    for (let at = 0; at < count; at++) {
      const key = keyOf(at)
      put(
        table,
        key,
        keyHash(seed, key, 0, key.length),
        makeEntry(key, Uint8Array.of(0, at & 255), at + 1, 0),
      )
    }
    expect(table.count).toBe(count)
    for (let at = 0; at < 2 * count; at++) {
      const key = keyOf(at)
      const ref = table.find(key, 0, key.length, keyHash(seed, key, 0, key.length))
      assert.equal(ref === 0 ? 0 : table.records.version(ref), at < count ? at + 1 : 0)
    }
    let seen = 0
    for (let ref = table.next(0); ref !== 0; ref = table.next(ref))
      assert.equal(table.records.version(ref), ++seen)
    expect(seen).toBe(count)
  })

  test('the table finds each key even if all keys have the same hash', () => {
    const table = new EntryTable()
    const count = 3_500
    const keyOf = (at: number): Uint8Array => new TextEncoder().encode(`key:${at}`)
    for (let at = 0; at < count; at++)
      put(table, keyOf(at), -5, makeEntry(keyOf(at), Uint8Array.of(0), at + 1, 0))
    for (let at = 0; at < count; at += 100) {
      const ref = table.find(keyOf(at), 0, keyOf(at).length, -5)
      assert.equal(table.records.version(ref), at + 1)
    }
  })

  test('the table overwrites a value in place if it fits, and wastes little memory on a value that keeps growing', () => {
    const table = new EntryTable()
    const key = Uint8Array.of(1, 2)
    for (let version = 1; version <= 100; version++)
      put(table, key, 3, makeEntry(key, new Uint8Array(9), version, 0))
    expect(table.bytes).toBe(2 + 9 + 64)
    for (let size = 10; size < 1_000; size++)
      put(table, key, 3, makeEntry(key, new Uint8Array(size), size, 0))
    expect(table.bytes).toBeLessThan(6_000)
    expect(table.count).toBe(1)
  })

  test('the table frees the memory of a large value when a small value or a deletion replaces it', () => {
    const table = new EntryTable()
    const key = Uint8Array.of(1, 2)
    for (let round = 0; round < 100_000; round += 1_000) {
      put(table, key, 3, makeEntry(key, new Uint8Array(900_000 + round), 1 + round, 0))
      expect(table.bytes).toBeLessThan(1_300_000)
      put(table, key, 3, makeEntry(key, new Uint8Array(10), 2 + round, 0))
    }
    expect(table.bytes).toBeLessThan(10_000)
    put(table, key, 3, makeEntry(key, new Uint8Array(900_000), 1, 0))
    table.putEntry(key, 3, null)
    expect(table.bytes).toBeLessThan(10_000)
    expect(table.known(table.find(key, 0, 2, 3))).toBeNull()
  })
})

test("the HalfSipHash-1-3 of a key depends on the seed, but not on the key's offset in its buffer", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 1, maxLength: 70 }), fc.nat(9), (key, at) => {
      const bytes = new Uint8Array(key.length + 20).fill(0x55)
      bytes.set(key, at)
      const hash = keyHash(seed, bytes, at, key.length)
      expect(hash).toBe(keyHash(seed, key, 0, key.length))
      expect(hash).toBe(hash | 0)
      expect(hash).not.toBe(keyHash({ low: 1, high: 2 }, key, 0, key.length))
    }),
  )
})
