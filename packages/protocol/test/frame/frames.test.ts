import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import {
  BadFrameError,
  clientReplyBytesMax,
  clientRequestBytes,
  decodeClientFrame,
  decodePeerFrame,
  decodeServerFrame,
  encodeClientFrame,
  encodePeerFrame,
  encodeSection,
  encodeServerFrame,
  groupMessageBytesMax,
  limits,
  MESSAGES_HEADER_BYTES,
  type RelaxedRead,
  REPLIES_HEADER_BYTES,
  REQUESTS_HEADER_BYTES,
  rowChecksum,
} from '../../src/index.ts'
import { clientSection, key } from '../support/arbitraries.ts'
import { clientFrame, relaxedRead, reply, scanSection, serverFrame } from '../support/client-arbitraries.ts'
import { comparable } from '../support/comparable.ts'
import { groupMessage, peerFrame } from '../support/peer-arbitraries.ts'

/** Returns the same bytes inside of a larger buffer, as a network delivers them. */
function asView(bytes: Uint8Array): Uint8Array {
  return Buffer.concat([Buffer.from('before'), bytes, Buffer.from('after')]).subarray(6, 6 + bytes.length)
}

test('every client frame survives encoding and decoding', async () => {
  await fc.assert(
    fc.property(clientFrame, (frame) => {
      expect(comparable(decodeClientFrame(asView(encodeClientFrame(frame))))).toEqual(comparable(frame))
    }),
    { numRuns: 500 },
  )
})

test('every server frame survives encoding and decoding, and the result shares no memory with the frame', async () => {
  await fc.assert(
    fc.property(serverFrame, (frame) => {
      const bytes = asView(encodeServerFrame(frame))
      const decoded = decodeServerFrame(bytes)
      bytes.fill(0xee)
      expect(comparable(decoded)).toEqual(comparable(frame))
    }),
    { numRuns: 500 },
  )
})

test('every peer frame survives encoding and decoding, and the result shares no memory with the frame', async () => {
  await fc.assert(
    fc.property(peerFrame, (frame) => {
      const bytes = asView(encodePeerFrame(frame))
      const decoded = decodePeerFrame(bytes)
      bytes.fill(0xee)
      expect(comparable(decoded)).toEqual(comparable(frame))
    }),
    { numRuns: 800 },
  )
})

test('E5 every reply keeps its requestId and its answers, however replies are ordered and batched into frames', async () => {
  const replies = fc.uniqueArray(reply, { maxLength: 12, selector: ({ requestId }) => requestId })
  await fc.assert(
    fc.property(replies, fc.iterator(fc.nat(2), { minLength: Infinity }), (list, cuts) => {
      const received = new Map<number, unknown>()
      let batch: typeof list = []
      const flush = () => {
        const frame = decodeServerFrame(encodeServerFrame({ type: 'replies', mapEpoch: 1, replies: batch }))
        for (const each of frame.type === 'replies' ? frame.replies : []) {
          if (!('requestId' in each)) throw new Error('no notice was sent')
          expect(received.has(each.requestId)).toBe(false)
          received.set(each.requestId, each)
        }
        batch = []
      }
      for (const each of list) {
        batch.push(each)
        if (cuts.next().value === 0) flush()
      }
      flush()
      expect(comparable([...received])).toEqual(comparable(list.map((each) => [each.requestId, each])))
    }),
  )
})

test('a frame is never longer than the sum of the size estimates of its parts', async () => {
  const write = clientSection.map((section) => ({
    type: 'write' as const,
    requestId: 1,
    group: 1,
    section: encodeSection(section),
  }))
  const read = fc
    .tuple(fc.array(key, { minLength: 1 }), fc.option(relaxedRead, { nil: undefined }))
    .map(([keys, how]) => ({
      type: 'read' as const,
      requestId: 1,
      section: { group: 1, keys },
      ...(how === undefined ? {} : { how }),
    }))
  const scan = scanSection.map((section) => ({ type: 'scan' as const, requestId: 1, section }))
  const lists = fc.tuple(
    fc.array(fc.oneof(write, read, scan), { maxLength: 4 }),
    fc.array(reply, { maxLength: 4 }),
    fc.array(groupMessage, { maxLength: 4 }),
  )
  const sum = (lengths: readonly number[]) => lengths.reduce((total, length) => total + length, 0)
  await fc.assert(
    fc.property(lists, ([requests, replies, messages]) => {
      const requestsLength = REQUESTS_HEADER_BYTES + sum(requests.map(clientRequestBytes))
      expect(encodeClientFrame({ type: 'requests', mapEpoch: 3, requests })).toHaveLength(requestsLength)
      const repliesMax = REPLIES_HEADER_BYTES + sum(replies.map(clientReplyBytesMax))
      expect(encodeServerFrame({ type: 'replies', mapEpoch: 3, replies }).length).toBeLessThanOrEqual(
        repliesMax,
      )
      const messagesMax = MESSAGES_HEADER_BYTES + sum(messages.map(groupMessageBytesMax))
      expect(encodePeerFrame({ type: 'messages', messages }).length).toBeLessThanOrEqual(messagesMax)
    }),
  )
})

describe('lease reads and stale reads', () => {
  const section = { group: 7, keys: [new Uint8Array([9])] }
  const plain = { type: 'read' as const, requestId: 1, section }
  const relaxed = (how: RelaxedRead): Uint8Array =>
    encodeClientFrame({ type: 'requests', mapEpoch: 3, requests: [{ ...plain, how }] })

  test('lease and stale reads have their own request type, so an older node refuses them instead of misreading them', () => {
    const frame = encodeClientFrame({ type: 'requests', mapEpoch: 3, requests: [plain] })
    expect(frame[REQUESTS_HEADER_BYTES]).toBe(2)
    expect(relaxed({ consistency: 'lease' })[REQUESTS_HEADER_BYTES]).toBe(3)
    expect(relaxed({ consistency: 'stale', maxAge: null })[REQUESTS_HEADER_BYTES]).toBe(3)
  })

  test('answers without an age keep the reply type that older clients know', () => {
    const first = (age?: number | null): number | undefined =>
      encodeServerFrame({
        type: 'replies',
        mapEpoch: 3,
        replies: [
          {
            type: 'answers',
            requestId: 1,
            leaderTime: 2,
            answers: [],
            ...(age === undefined ? {} : { age }),
          },
        ],
      })[REPLIES_HEADER_BYTES]
    expect(first()).toBe(1)
    expect(first(null)).toBe(4)
    expect(first(17.5)).toBe(4)
  })

  test.each([
    ['an unknown consistency', 9, 3],
    ['no consistency', 9, 0],
    ['an invalid flag', 10, 2],
    ['a negative age', 18, 0xc0],
  ])('a read request with %s is a bad frame', (_, at, byte) => {
    const frame = relaxed({ consistency: 'stale', maxAge: 250.5 })
    frame[REQUESTS_HEADER_BYTES + at] = byte
    expect(() => decodeClientFrame(frame)).toThrow(BadFrameError)
  })

  test.each([-1, Number.NaN, Number.POSITIVE_INFINITY, 2 ** 53])(
    'encoding a stale read with a maxAge of %d throws',
    (maxAge) => {
      expect(() => relaxed({ consistency: 'stale', maxAge })).toThrow(/maxAge/)
    },
  )
})

test('answers that share an epoch and a time encode those fields only once', () => {
  const done = {
    type: 'applied',
    position: { epoch: 9, version: 1, t: 5 },
    result: { type: 'done' },
  } as const
  const length = (count: number) =>
    encodeServerFrame({
      type: 'replies',
      mapEpoch: 1,
      replies: [
        { type: 'answers', requestId: 1, leaderTime: 5, answers: Array.from({ length: count }, () => done) },
      ],
    }).length
  expect(length(11) - length(1)).toBe(10 * 9)
})

test('the payloads of a decoded append share no memory with the frame', () => {
  const payload = new Uint8Array(10).fill(1)
  const bytes = encodePeerFrame({
    type: 'messages',
    messages: [
      {
        group: 1,
        from: 1,
        to: 2,
        message: {
          type: 'appendRequest',
          term: 1,
          previousIndex: 0,
          previousTerm: 0,
          commitIndex: 0,
          entries: [{ index: 1, term: 1, bytes: 10 }],
        },
        payloads: [{ type: 'commands', stamp: 1, payload }],
      },
    ],
  })
  const frame = decodePeerFrame(bytes)
  expect(frame.type === 'messages' && frame.messages[0]?.payloads[0]?.payload.buffer).not.toBe(bytes.buffer)
})

test('encoding a frame above 4 MiB throws', () => {
  const section = new Uint8Array(limits.sectionBytes)
  const request = { type: 'write', requestId: 1, group: 1, section } as const
  expect(encodeClientFrame({ type: 'requests', mapEpoch: 1, requests: [request] }).length).toBeLessThan(
    limits.frameBytes,
  )
  expect(() => encodeClientFrame({ type: 'requests', mapEpoch: 1, requests: [request, request] })).toThrow(
    /frame too large/,
  )
})

test('encoding an unwelcome or status frame with an out-of-range field throws', () => {
  expect(() => encodeServerFrame({ type: 'unwelcome', code: 'CLOSED', message: 'x'.repeat(5000) })).toThrow(
    /cannot be decoded/,
  )
  expect(() => encodeClientFrame({ type: 'status', requestId: 0.5 })).toThrow(
    /expected a non-negative safe integer/,
  )
})

test('the checksum of a row depends on kind, slot, key, value and where the key ends', () => {
  const text = (value: string) => new TextEncoder().encode(value)
  const row = { kind: 1, slot: 2, key: text('ab'), value: text('cd') }
  const sums = [
    row,
    { ...row, kind: 2 },
    { ...row, slot: 3 },
    { ...row, key: text('abc'), value: text('d') },
    { ...row, key: text('xb') },
    { ...row, value: text('ce') },
  ].map(rowChecksum)
  expect(new Set(sums).size).toBe(sums.length)
  expect(rowChecksum({ ...row })).toBe(sums[0])
  expect(sums[0]).toBe(538_946_401)
})

test('the count of near reads is appended to a requests frame without changing the earlier bytes', () => {
  const frame = { type: 'requests', mapEpoch: 3, requests: [] } as const
  const counted = encodeClientFrame({ ...frame, nearReads: 7 })
  expect(decodeClientFrame(counted)).toEqual({ ...frame, nearReads: 7 })
  expect([...counted.subarray(0, -8)]).toEqual([...encodeClientFrame(frame)])
  expect(() => decodeClientFrame(counted.subarray(0, -1))).toThrow(BadFrameError)
})

test('reads of every kind carry their remaining time, and writes cannot', async () => {
  const expectFrame = (bytes: Uint8Array, frame: object) => expect(decodeClientFrame(bytes)).toEqual(frame)
  const expectRefusal = (bytes: Uint8Array) =>
    expect(() => decodeClientFrame(bytes)).toThrow('a write has a remaining time')
  const property = fc.property(clientFrame, fc.nat(), (frame, remainingMs) => {
    for (const request of frame.type === 'requests' ? frame.requests : []) {
      if (request.type === 'write') continue
      const timed = { type: 'requests', mapEpoch: 1, requests: [{ ...request, remainingMs }] } as const
      const bytes = encodeClientFrame(timed)
      expect(bytes).toHaveLength(13 + clientRequestBytes(timed.requests[0]))
      if (request.type === 'program' && request.section.attempt !== null) expectRefusal(bytes)
      else expectFrame(bytes, timed)
    }
  })
  await fc.assert(property)
})
