// Segments are read in pieces: the borders of pieces must make no difference.
import { createMemoryDisk, type DiskFile } from '@quorate/runtime'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { BatchBuilder } from '../../src/log/batch.ts'
import { seedOf } from '../../src/log/checksum.ts'
import { READ_CHUNK_BYTES } from '../../src/log/limits.ts'
import { SegmentReader } from '../../src/log/segment-reader.ts'
import { entries } from './rig.ts'

const SEGMENT = 3
const BLOCK = 4096
const dirId = new Uint8Array(16).fill(7)
const identity = { dirId, seed: seedOf(dirId) }

interface Placed {
  readonly offset: number
  /** The length without the zeros behind the records. */
  readonly bytes: number
}

/** Writes a segment with a batch of one entry for each of `payloads`, and zeros behind them. */
function segmentOf(payloads: readonly number[]): { file: DiskFile; batches: Placed[] } {
  const { disk } = createMemoryDisk()
  disk.makeDirectory('/log')
  const file = disk.create('/log/segment')
  const builder = new BatchBuilder(identity)
  const plan = { segment: SEGMENT, opensSegment: false, syncedUpTo: 0, firstSegment: 0 }
  let offset = 0
  const batches = payloads.map((payload, at) => {
    const { pieces } = builder.build({ ...plan, offset, records: [entries(1, at + 1, at + 1, 1, payload)] })
    const bytes = Buffer.concat(pieces)
    file.write([bytes], offset)
    const placed = { offset, bytes: bytes.findLastIndex((byte) => byte !== 0) + 1 }
    offset += bytes.length
    return placed
  })
  file.write([new Uint8Array(READ_CHUNK_BYTES)], offset)
  return { file, batches }
}

/** Returns the offset of each readable batch with the length of its payloads; null for records that are not whole. */
function readAll(file: DiskFile): [offset: number, payloadBytes: number | null][] {
  const found = readWith(file)
  expect(readWith(file, Buffer.alloc(READ_CHUNK_BYTES)), 'in memory that is used again').toEqual(found)
  return found
}

function readWith(file: DiskFile, memory?: Uint8Array): ReturnType<typeof readAll> {
  const reader = new SegmentReader(file, SEGMENT, identity, memory)
  return [...reader.headers()].map((header) => {
    const [first] = reader.recordsOf(header) ?? []
    const isEntries = first?.record.kind === 'entries'
    return [header.offset, isEntries ? (first.record.entries[0]?.payload.length ?? 0) : null]
  })
}

/** Payloads from much less than a piece to more than two of them. */
const payloads = fc.array(
  fc.oneof(fc.integer({ min: 1, max: 3 * BLOCK }), fc.integer({ min: 1, max: 2.5 * READ_CHUNK_BYTES })),
  { minLength: 1, maxLength: 8 },
)

test('the reader returns every batch of a segment, including batches that span its reads', async () => {
  await fc.assert(
    fc.property(payloads, (sizes) => {
      const { file, batches } = segmentOf(sizes)
      expect(readAll(file)).toEqual(batches.map(({ offset }, at) => [offset, sizes[at]]))
      const reader = new SegmentReader(file, SEGMENT, identity)
      expect(reader.nextHeaderAt((batches.at(-1)?.offset ?? 0) + BLOCK)).toBe(reader.size)
    }),
    { numRuns: 30 },
  )
})

test('a flipped byte anywhere in a batch is detected, and only that batch is lost', async () => {
  await fc.assert(
    fc.property(payloads, fc.nat(), fc.nat(), (sizes, which, where) => {
      const { file, batches } = segmentOf(sizes)
      const corrupted = batches[which % batches.length]
      if (corrupted === undefined) return
      const position = corrupted.offset + (where % corrupted.bytes)
      file.write([Uint8Array.of((file.read(position, 1)[0] ?? 0) ^ 0x10)], position)
      const whole = readAll(file).filter(([, payload]) => payload !== null)
      const others = batches.flatMap(({ offset }, at) =>
        offset === corrupted.offset ? [] : [[offset, sizes[at]]],
      )
      expect(whole).toEqual(others)
    }),
    { numRuns: 30 },
  )
})
