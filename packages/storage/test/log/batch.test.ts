// Which parts of a batch are accepted when it is read back.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { BatchBuilder, readBatch, readHeader } from '../../src/log/batch.ts'
import { BORROWED_BYTES_MIN } from '../../src/log/borrowed-payloads.ts'
import { seedOf } from '../../src/log/checksum.ts'
import { entries, hardState, key } from './rig.ts'

const BLOCK = 4096

test('G11: a batch is rejected if it contains a record that was written for another offset or segment', () => {
  const dirId = new Uint8Array(16).fill(7)
  const identity = { dirId, seed: seedOf(dirId) }
  const builder = new BatchBuilder(identity)
  const place = (segment: number, offset: number, term: number): { bytes: Uint8Array; second: number } => {
    const records = [entries(1, 1, 1, term), entries(1, 2, 2, term)]
    const plan = { segment, offset, opensSegment: false, syncedUpTo: 0, firstSegment: 0, records }
    const { pieces, offsets } = builder.build(plan)
    return { bytes: Buffer.concat(pieces), second: (offsets[1] ?? 0) - offset }
  }
  const believed = (here: { segment: number; offset: number }, intruder: Uint8Array | null): boolean => {
    const { bytes, second } = place(here.segment, here.offset, 4)
    const batch = Buffer.from(bytes)
    if (intruder !== null) batch.set(intruder.subarray(second), second)
    const header = readHeader(batch, here.segment, here.offset, identity)
    return header !== null && readBatch(batch, header, identity) !== null
  }
  const here = { segment: 2, offset: BLOCK }
  expect(believed(here, null)).toBe(true)
  expect(believed(here, place(2, BLOCK, 3).bytes)).toBe(true)
  expect(believed(here, place(2, 3 * BLOCK, 3).bytes)).toBe(false)
  expect(believed(here, place(1, BLOCK, 3).bytes)).toBe(false)
})

test('a batch refers to its large payloads instead of copying them, and reads back as it was given', async () => {
  const dirId = new Uint8Array(16).fill(7)
  const identity = { dirId, seed: seedOf(dirId) }
  const builder = new BatchBuilder(identity)
  const size = fc.constantFrom(0, 9, BORROWED_BYTES_MIN - 1, BORROWED_BYTES_MIN, 70_001)
  const sizesByGroup = fc.array(fc.array(size, { minLength: 1, maxLength: 3 }), { maxLength: 3 })
  await fc.assert(
    fc.property(sizesByGroup, fc.nat(), fc.boolean(), (groups, filling, hasVote) => {
      const payloads = groups.map((sizes) => sizes.map((bytes, at) => Buffer.alloc(bytes, `${filling + at}`)))
      const appends = payloads.map((ofGroup, group) => ({
        kind: 'entries' as const,
        ...key(group),
        entries: ofGroup.map((payload, at) => ({
          index: at + 1,
          term: 1,
          stamp: 0,
          type: 'commands' as const,
          payload,
        })),
      }))
      const records = hasVote ? [...appends, hardState(1, 1, null)] : appends
      const plan = { segment: 1, offset: 0, opensSegment: false, syncedUpTo: 0, firstSegment: 0, records }
      const { pieces, bytes } = builder.build(plan)
      for (const payload of payloads.flat())
        expect(pieces.includes(payload)).toBe(payload.length >= BORROWED_BYTES_MIN)
      const batch = Buffer.concat(pieces)
      const header = readHeader(batch, 1, 0, identity)
      expect([header?.end, batch.length]).toEqual([bytes, bytes])
      const read = header && readBatch(batch, header, identity)
      // Unlike `toEqual`, this compares buffers quickly.
      assert.deepEqual(
        read?.map(({ record }) => record),
        records,
      )
    }),
  )
})
