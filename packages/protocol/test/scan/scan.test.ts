import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  BadFrameError,
  decodeClientFrame,
  encodeClientFrame,
  limits,
  RequestsWriter,
  type ScanSection,
  scanRequestBytes,
} from '../../src/index.ts'
import { natural } from '../support/arbitraries.ts'
import { scanSection } from '../support/client-arbitraries.ts'

const prefix = new TextEncoder().encode('user:')
const good: ScanSection = {
  group: 1,
  slots: new Uint8Array(2048).fill(1),
  after: new TextEncoder().encode('user:7'),
  prefix,
  limit: limits.scanEntries,
}

const encode = (section: ScanSection, remainingMs?: number): Uint8Array =>
  encodeClientFrame({
    type: 'requests',
    mapEpoch: 1,
    requests: [{ type: 'scan', requestId: 1, remainingMs, section }],
  })

/** The offset of the only section's fields in the frame. */
const SLOTS_AT = 13 + 9 + 4

test('RequestsWriter encodes a scan as the codec does, within scanRequestBytes', async () => {
  await fc.assert(
    fc.property(natural, natural, scanSection, (mapEpoch, requestId, section) => {
      const writer = new RequestsWriter(mapEpoch, 1, 0)
      writer.scan(requestId, section)
      const frame = writer.finish()
      const requests = [{ type: 'scan', requestId, section }] as const
      expect(frame).toEqual(encodeClientFrame({ type: 'requests', mapEpoch, requests }))
    }),
  )
  const long = new Uint8Array(limits.storedKeyBytes)
  const longest = { ...good, prefix: long, after: long }
  expect(encode(longest, 5)).toHaveLength(13 + scanRequestBytes(longest))
})

test('a scan is a bad frame if it has no slots, an invalid limit or a cursor outside its prefix', () => {
  const frame = encode(good)
  const bad = (change: (bytes: Uint8Array) => void): (() => unknown) => {
    const copy = new Uint8Array(frame)
    change(copy)
    return () => decodeClientFrame(copy)
  }
  expect(decodeClientFrame(frame).type).toBe('requests')
  expect(bad((bytes) => bytes.fill(0, SLOTS_AT, SLOTS_AT + 2048))).toThrow(BadFrameError)
  // The limit is the last field; the prefix stands before it, and before that the last key seen.
  expect(bad((bytes) => bytes.fill(0, -2))).toThrow(BadFrameError)
  expect(bad((bytes) => bytes.fill(0xff, -2))).toThrow(BadFrameError)
  expect(bad((bytes) => bytes.fill(0x78, -3, -2))).toThrow('scan cursor does not start with the prefix')
})

test('encoding a scan that the decoder would refuse throws', () => {
  const wrong: readonly Partial<ScanSection>[] = [
    { slots: new Uint8Array(2048) },
    { slots: new Uint8Array(2047).fill(1) },
    { prefix: new Uint8Array(limits.storedKeyBytes + 1), after: new Uint8Array(0) },
    { after: new TextEncoder().encode('use') },
    { limit: 0 },
    { limit: limits.scanEntries + 1 },
  ]
  for (const fields of wrong) expect(() => encode({ ...good, ...fields })).toThrow(/scan|prefix|entries/)
})

test.each([0, 1, limits.scanPatternBytes])('a key scan carries a pattern of %i bytes', (length) => {
  const section = { ...good, returns: 'keys', pattern: new Uint8Array(length).fill(0x2a) } as const
  const frame = encode(section)
  expect(decodeClientFrame(frame)).toMatchObject({ requests: [{ section }] })
  expect(frame.length - encode(good).length).toBe(scanRequestBytes(section) - scanRequestBytes(good))
  expect(() => decodeClientFrame(frame.subarray(0, -1))).toThrow(BadFrameError)
})
