// The frames about locks, and the value of a lock's entry.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  BadFrameError,
  decodeClientFrame,
  decodeServerFrame,
  encodeClientFrame,
  encodeLockValue,
  encodeServerFrame,
  type LockAnswer,
  decodeLockValue,
  type LockRequest,
  lockValueBytes,
} from '../../src/index.ts'
import { lockClaim } from '../support/arbitraries.ts'

const claim = { id: 'ab'.repeat(16), ttl: 15_000, holder: 'web-1:4711' }
const about = { group: 3, key: Uint8Array.of(1, 2) }
const requests: LockRequest[] = [
  { ...about, number: 1, type: 'acquire', ...claim, place: 2 ** 52, waits: true },
  { ...about, number: 2, type: 'renew', token: 9 },
  { ...about, number: 3, type: 'release', id: claim.id },
]
const answers: LockAnswer[] = [
  { number: 1, type: 'held', token: 9 },
  { number: 2, type: 'queued', place: 7 },
  { number: 3, type: 'turn' },
  { number: 4, type: 'ended' },
  { number: 5, type: 'refused', code: 'NOT_LEADER', leader: 'n2:7400' },
  { number: 6, type: 'refused', code: 'MOVED', leader: null },
  { number: 7, type: 'failed', code: 'NOT_A_LOCK', message: 'why' },
]

test('lock requests and answers survive encoding and decoding, and truncated frames are refused', () => {
  const requested = encodeClientFrame({ type: 'locks', requests })
  const answered = encodeServerFrame({ type: 'locks', answers })
  expect(decodeClientFrame(requested)).toEqual({ type: 'locks', requests })
  expect(decodeServerFrame(answered)).toEqual({ type: 'locks', answers })
  for (const length of requested.keys())
    expect(() => decodeClientFrame(requested.slice(0, length))).toThrow(BadFrameError)
  for (const length of answered.keys())
    expect(() => decodeServerFrame(answered.slice(0, length))).toThrow(BadFrameError)
})

test('a lock value decodes to its claim, and a longer or shorter value decodes to null', async () => {
  await fc.assert(
    fc.property(lockClaim, (given) => {
      const value = encodeLockValue(given)
      expect(decodeLockValue(value)).toEqual(given)
      expect(decodeLockValue(value.subarray(0, -1))).toBeNull()
      expect(decodeLockValue(Uint8Array.of(...value, 0))).toBeNull()
    }),
  )
})

test('a lock value has the bytes that earlier releases stored', () => {
  const given = { id: claim.id, ttl: 0x01_02_03_04, holder: 'é:1' }
  const stored = `\x83\xABquorateLock\xD9\x20${claim.id}\xA3ttl\xCE\x01\x02\x03\x04\xA6holder\xD9\x04\xC3\xA9:1`
  expect(Buffer.from(encodeLockValue(given)).toString('latin1')).toBe(stored)
  expect(lockValueBytes(given)).toBe(stored.length)
})
