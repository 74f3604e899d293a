// The file of a backup: what was written comes back, and anything else is refused as a whole.
import { type CopiedEntry, encodeValue, limits, slotOf } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { BackupReader } from '../../src/backup/backup-reader.ts'
import { BackupWriter } from '../../src/backup/backup-writer.ts'
import { type BackupItem, BackupFileError } from '../../src/backup/format.ts'
import { fromIntervals, toIntervals, difference } from '../../src/backup/slot-bitmap.ts'

const all = new Uint8Array(limits.slots / 8).fill(0xff)
const header = { format: 1, cluster: 'c', createdAt: '2026-01-02T03:04:05.000Z', quorate: '1.2.3' }

const entry: fc.Arbitrary<CopiedEntry> = fc.record({
  key: fc.uint8Array({ minLength: 1, maxLength: 6 }),
  value: fc.oneof(
    fc.uint8Array({ maxLength: 9 }).map((bytes) => encodeValue({ type: 'bytes', bytes })),
    fc.maxSafeInteger().map((integer) => encodeValue({ type: 'integer', integer })),
  ),
  version: fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }),
  expiresAt: fc.maxSafeNat(),
  pinned: fc.boolean(),
})

interface Backup {
  /** One buffer for each record. */
  readonly records: readonly Buffer[]
  readonly kept: readonly CopiedEntry[]
}

/** Two shards, each with some of the slots, and maybe an attempt at the second that was given up. */
const backup: fc.Arbitrary<Backup> = fc
  .record({
    entries: fc.uniqueArray(entry, {
      maxLength: 12,
      selector: ({ key }) => Buffer.from(key).toString('hex'),
    }),
    border: fc.integer({ min: 1, max: limits.slots - 1 }),
    page: fc.integer({ min: 1, max: 5 }),
    isGivenUp: fc.boolean(),
  })
  .map(({ entries, border, page, isGivenUp }) => {
    const writer = new BackupWriter()
    const records = [writer.begin(header)]
    const first = fromIntervals([[0, border - 1]]) ?? all
    const ordered = entries.toSorted(
      (left, right) => slotOf(left.key) - slotOf(right.key) || Buffer.compare(left.key, right.key),
    )
    for (const [at, slots] of [first, difference(all, first)].entries()) {
      const mine = ordered.filter(({ key }) => slotOf(key) < border === (at === 0))
      const part = { shard: at + 1, index: 5, clock: 6, lastVersion: 7, slots }
      if (at === 1 && isGivenUp)
        records.push(writer.part(part), writer.entries(mine), writer.abandonPart('its leader was lost'))
      records.push(writer.part(part))
      for (let from = 0; from < mine.length; from += page)
        records.push(writer.entries(mine.slice(from, from + page)))
      records.push(writer.endPart())
    }
    return { records: [...records, writer.end()], kept: ordered }
  })

function read(bytes: Buffer, chunk = bytes.length): BackupItem[] {
  const reader = new BackupReader()
  const items: BackupItem[] = []
  for (let at = 0; at < bytes.length; at += chunk) items.push(...reader.push(bytes.subarray(at, at + chunk)))
  reader.end()
  return items
}

const plain = (entries: readonly CopiedEntry[]) =>
  entries.map(({ key, value, ...rest }) => [
    Buffer.from(key).toString('hex'),
    Buffer.from(value).toString('hex'),
    rest,
  ])

test('the backup reader returns the written entries for any chunk size', async () => {
  await fc.assert(
    fc.property(backup, fc.integer({ min: 1, max: 300 }), ({ records, kept }, chunk) => {
      const items = read(Buffer.concat(records), chunk)
      expect(items[0]).toEqual({ type: 'header', header })
      let entries: CopiedEntry[] = []
      let whole: CopiedEntry[] = []
      for (const item of items) {
        if (item.type === 'part') entries = []
        if (item.type === 'entries') entries.push(...item.entries)
        if (item.type === 'partEnd') whole = [...whole, ...entries]
      }
      expect(plain(whole)).toEqual(plain(kept))
      expect(items.at(-1)).toMatchObject({ type: 'end', totals: { entries: kept.length } })
    }),
    { numRuns: 100 },
  )
})

test('a backup is refused if it is truncated at any byte or has a trailing byte', async () => {
  await fc.assert(
    fc.property(backup, ({ records }) => {
      const bytes = Buffer.concat(records)
      for (let length = 0; length < bytes.length; length += 1)
        expect(() => read(bytes.subarray(0, length))).toThrow(BackupFileError)
      expect(() => read(Buffer.concat([bytes, Buffer.alloc(1)]))).toThrow(BackupFileError)
    }),
    { numRuns: 2 },
  )
})

test('a backup with a flipped bit at any position is refused', async () => {
  await fc.assert(
    fc.property(backup, fc.integer({ min: 0, max: 7 }), ({ records }, bit) => {
      const bytes = Buffer.concat(records)
      for (let at = 0; at < bytes.length; at += 1) {
        const flipped = Buffer.from(bytes)
        flipped[at] = (flipped[at] ?? 0) ^ (1 << bit)
        expect(() => read(flipped), `byte ${at}`).toThrow(BackupFileError)
      }
    }),
    { numRuns: 2 },
  )
})

test('a backup with a missing, repeated or reordered record is refused', async () => {
  await fc.assert(
    fc.property(backup, ({ records }) => {
      for (const [at, record] of records.entries()) {
        const others = records.toSpliced(at, 1)
        expect(() => read(Buffer.concat(others))).toThrow(BackupFileError)
        expect(() => read(Buffer.concat(records.toSpliced(at, 0, record)))).toThrow(BackupFileError)
        const elsewhere = others.toSpliced(at === 0 ? 1 : at - 1, 0, record)
        expect(() => read(Buffer.concat(elsewhere))).toThrow(BackupFileError)
      }
    }),
    { numRuns: 30 },
  )
})

test('the backup reader skips unknown optional records, and refuses unknown required records and newer formats', () => {
  const made = (type: number): Buffer[] => {
    const writer = new BackupWriter()
    const part = { shard: 1, index: 1, clock: 1, lastVersion: 1, slots: all }
    return [
      writer.begin(header),
      writer.record(type, Buffer.from('{"format":6}')),
      writer.part(part),
      writer.endPart(),
      writer.end(),
    ]
  }
  expect(read(Buffer.concat(made(128)))).toHaveLength(4)
  for (const type of [7, 8]) expect(() => read(Buffer.concat(made(type)))).toThrow(/newer version/)
  expect(() => read(new BackupWriter().begin({ ...header, format: 2 }))).toThrow(/newer version/)
})

test('a backup is refused if it lacks slots, repeats a slot, or has an entry in the wrong shard', () => {
  const half = fromIntervals([[0, 99]]) ?? all
  const part = { shard: 1, index: 1, clock: 1, lastVersion: 1 }
  const made = (make: (writer: BackupWriter) => Buffer[]): Buffer => {
    const writer = new BackupWriter()
    return Buffer.concat([writer.begin(header), ...make(writer), writer.end()])
  }
  const whole = (writer: BackupWriter, slots: Uint8Array): Buffer[] => [
    writer.part({ ...part, slots }),
    writer.endPart(),
  ]
  expect(() => read(made((writer) => whole(writer, half)))).toThrow(/slots are missing/)
  expect(() => read(made((writer) => [...whole(writer, all), ...whole(writer, half)]))).toThrow(/twice/)
  const foreign = {
    key: Buffer.from('foo'),
    value: Buffer.from([0]),
    version: 1,
    expiresAt: 0,
    pinned: false,
  }
  const strange = made((writer) => [
    writer.part({ ...part, slots: half }),
    writer.entries([foreign]),
    writer.endPart(),
    ...whole(writer, difference(all, half)),
  ])
  expect(() => read(strange)).toThrow(/out of order/)
})

test('a set of slots survives encoding as intervals, and non-canonical intervals are refused', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 2048, maxLength: 2048 }), (bits) => {
      expect(fromIntervals(toIntervals(bits))).toEqual(bits)
    }),
    { numRuns: 5 },
  )
  for (const runs of [
    null,
    [[1]],
    [[2, 1]],
    [
      [0, 1],
      [2, 3],
    ],
    [[0, 16_384]],
    [[0, 1, 2]],
    [
      [3, 4],
      [0, 1],
    ],
  ])
    expect(fromIntervals(runs)).toBeNull()
})

test('the backup reader accepts many prefixes and scattered slots, but refuses JSON with a million elements', () => {
  const writer = new BackupWriter()
  const records = [
    writer.begin({ ...header, prefixes: Array.from({ length: 2_000 }, () => 'p'.repeat(1_000)) }),
  ]
  for (const bits of [0x55, 0xaa]) {
    const slots = all.map(() => bits)
    records.push(writer.part({ shard: bits, index: 5, clock: 6, lastVersion: 7, slots }), writer.endPart())
  }
  expect(read(Buffer.concat([...records, writer.end()])).at(-1)?.type).toBe('end')
  const long = new BackupWriter().begin({ ...header, prefixes: Array.from({ length: 1_000_000 }, () => '') })
  expect(() => read(long)).toThrow('more than a million elements')
})
