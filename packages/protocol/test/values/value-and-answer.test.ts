import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  type Answer,
  BadFrameError,
  decodeAnswer,
  decodeServerFrame,
  decodeValue,
  encodeAnswer,
  encodeServerFrame,
  encodeValue,
} from '../../src/index.ts'
import { answer, value } from '../support/arbitraries.ts'
import { comparable } from '../support/comparable.ts'

test('a value survives encoding and decoding', async () => {
  await fc.assert(
    fc.property(value, (original) => {
      expect(comparable(decodeValue(encodeValue(original)))).toEqual(comparable(original))
    }),
  )
})

test('an answer survives encoding and decoding, and the result shares no memory with the encoded bytes', async () => {
  await fc.assert(
    fc.property(answer, (original) => {
      const bytes = encodeAnswer(original)
      const decoded = decodeAnswer(bytes)
      bytes.fill(0xee)
      expect(comparable(decoded)).toEqual(comparable(original))
    }),
    { numRuns: 500 },
  )
})

test('a small value decoded from a large reply keeps at most 8 KiB of memory alive', () => {
  const entry = (length: number, fill: number): Answer => ({
    type: 'applied',
    position: { epoch: 1, version: fill, t: 1 },
    result: {
      type: 'entry',
      version: fill,
      value: { type: 'bytes', bytes: new Uint8Array(length).fill(fill) },
      expiresAt: 0,
    },
  })
  const answers = Array.from({ length: 200 }, (_, index) => entry((index * 37) % 1_300, index + 1))
  const reply = { type: 'answers', requestId: 1, leaderTime: 1, answers } as const
  const frame = encodeServerFrame({ type: 'replies', mapEpoch: 1, replies: [reply] })
  const decoded = decodeServerFrame(frame)
  frame.fill(0xee)
  expect(decoded).toEqual({ type: 'replies', mapEpoch: 1, replies: [reply] })
  if (decoded.type !== 'replies' || decoded.replies[0]?.type !== 'answers') throw new Error('not the same')
  for (const one of decoded.replies[0].answers) {
    if (one.type !== 'applied' || one.result.type !== 'entry' || one.result.value.type !== 'bytes') continue
    expect(one.result.value.bytes.buffer.byteLength).toBeLessThanOrEqual(8_192)
  }
})

test('an encoded value has the expected layout, byte for byte', () => {
  expect([...encodeValue({ type: 'bytes', bytes: Uint8Array.of(7, 8) })]).toEqual([0, 7, 8])
  expect([...encodeValue({ type: 'integer', integer: -2 })]).toEqual([1, 0, 0, 0, 0, 0, 0, 0, 0xc0])
  expect([...encodeValue({ type: 'bytes', bytes: new Uint8Array(0) })]).toEqual([0])
})

test.each([Number.NaN, -0, 0.5, 2 ** 53, -(2 ** 53), Number.POSITIVE_INFINITY])(
  '%d is refused as an integer value by both the encoder and the decoder',
  (number) => {
    const bytes = Uint8Array.of(1, ...new Uint8Array(new Float64Array([number]).buffer))
    expect(() => decodeValue(bytes)).toThrow(BadFrameError)
    expect(() => encodeValue({ type: 'integer', integer: number })).toThrow(
      /out of range for its wire encoding/,
    )
  },
)
