// An entry's hash is part of the state that replicas of different releases compare, so every fast path must equal this plain MurmurHash3.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { makeEntry } from '../../src/entries/entry.ts'
import { byteSource, EntryTable } from '../../src/entries/entry-table.ts'
import { InMemoryEntries } from '../../src/entries/in-memory-entries.ts'
import { keySeedOf } from '../../src/entries/key-hash.ts'

const rotate = (word: number, bits: number): number => (word << bits) | (word >>> (32 - bits))

function murmur(seed: number, words: readonly number[]): number {
  let hash = seed
  for (const word of words) {
    hash ^= Math.imul(rotate(Math.imul(word, 0xcc9e2d51), 15), 0x1b873593)
    hash = Math.imul(rotate(hash, 13), 5) + 0xe6546b64
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return (hash ^ (hash >>> 16)) >>> 0
}

/** The whole words, the rest even if it is empty, and the length. */
function wordsOfBytes(bytes: Uint8Array): number[] {
  const padded = Buffer.concat([bytes, Buffer.alloc(4)])
  return [...Array.from({ length: padded.length >> 2 }, (_, at) => padded.readUInt32LE(4 * at)), bytes.length]
}

const wordsOfNumber = (number: number): number[] => [number % 2 ** 32, Math.floor(number / 2 ** 32)]

const entries = fc.record({
  key: fc.uint8Array({ minLength: 1, maxLength: 300, size: 'max' }),
  value: fc.oneof(...[40, 1_200].map((maxLength) => fc.uint8Array({ minLength: 1, maxLength, size: 'max' }))),
  version: fc.maxSafeNat(),
  deadline: fc.maxSafeNat(),
  pinned: fc.boolean(),
  entryClass: fc.constantFrom(undefined, 'loaded' as const, 'kept' as const),
})

test('every path gives an entry the same bytes and the plain hash, at any length and alignment', async () => {
  await fc.assert(
    fc.property(entries, fc.nat(7), ({ key, ...fields }, offset) => {
      const { value, version, deadline, pinned, entryClass } = fields
      const flags = Number(pinned) + 2 * [undefined, 'loaded', 'kept'].indexOf(entryClass)
      const words = [
        ...[key, value].flatMap(wordsOfBytes),
        ...[version, deadline, ...(flags > 0 ? [flags] : [])].flatMap(wordsOfNumber),
      ]
      const expected = { ...fields, low: murmur(0x9747b28c, words), high: murmur(0x3c6ef372, words) }
      const payload = new Uint8Array(offset + value.length + 16).fill(0xff)
      payload.set(value, offset)

      const entry = makeEntry(
        key,
        payload.subarray(offset, offset + value.length),
        version,
        deadline,
        pinned,
        entryClass,
      )
      expect(entry).toEqual(expected)

      const table = new EntryTable()
      const ref = table.put(
        0,
        key,
        0,
        key.length,
        1,
        byteSource(payload),
        offset,
        value.length,
        version,
        deadline,
        flags,
      )
      expect(table.known(ref)).toEqual(expected)

      const memory = new InMemoryEntries(() => 2 ** 20, keySeedOf(1))
      memory.hot.cold.reset()
      memory.cacheRow(key, 1, entry)
      expect(memory.find(key, 1)).toEqual(expected)
    }),
  )
})
