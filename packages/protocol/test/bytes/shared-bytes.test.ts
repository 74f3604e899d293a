// Large values cross the codecs without a copy, but only where their owner allows it (rule 55).
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ByteWriter } from '../../src/bytes/byte-writer.ts'
import {
  decodeWatchNotice,
  encodeWatchBatch,
  encodeWatchRecord,
  watchBatchFrame,
} from '../../src/client/watch-codec.ts'
import {
  type ClientReply,
  decodePeerFrame,
  decodeServerFrame,
  encodeMessagesInParts,
  encodePeerFrame,
  encodeRepliesInParts,
  encodeServerFrame,
  type GroupMessage,
  SHARED_BYTES_MIN,
} from '../../src/index.ts'

const LARGE = new Uint8Array(20_000).fill(7)

function appendOf(...payloads: Uint8Array[]): GroupMessage {
  const entries = payloads.map(({ length }, at) => ({ index: at + 1, term: 1, bytes: length }))
  return {
    group: 1,
    from: 1,
    to: 2,
    message: { type: 'appendRequest', term: 1, previousIndex: 0, previousTerm: 0, commitIndex: 0, entries },
    payloads: payloads.map((payload) => ({ type: 'commands', stamp: 1, payload })),
  }
}

const replies: ClientReply[] = [
  {
    type: 'answers',
    requestId: 1,
    leaderTime: 1,
    answers: [
      {
        type: 'applied',
        position: { epoch: 1, version: 1, t: 1 },
        result: { type: 'entry', version: 1, expiresAt: 0, value: { type: 'bytes', bytes: LARGE } },
      },
    ],
  },
]

test('a writer returns the same bytes whether it copies or shares them, and no later writer changes them', async () => {
  const length = fc.constantFrom(0, 1, SHARED_BYTES_MIN - 1, SHARED_BYTES_MIN, 70_000)
  const fields = fc.array(fc.tuple(length, fc.constantFrom('raw', 'share')), { maxLength: 5 })
  const [memories, ends] = [fc.constantFrom('scratch', 'sized'), fc.constantFrom('finish', 'finishInParts')]
  await fc.assert(
    fc.property(fields, length, memories, ends, (given, capacity, memory, end) => {
      const writer = new ByteWriter(capacity, memory)
      const expected = given.map(([size, how], at) => {
        writer[how](new Uint8Array(size).fill(at + 1))
        return Buffer.alloc(size, at + 1)
      })
      const parts = [writer[end]()].flat()
      new ByteWriter(0).raw(new Uint8Array(SHARED_BYTES_MIN))
      return Buffer.concat(parts).equals(Buffer.concat(expected))
    }),
  )
})

test('an append and a reply refer to their large bytes', () => {
  for (const parts of [encodeMessagesInParts([appendOf(LARGE)]), encodeRepliesInParts(1, replies)])
    expect([parts].flat().includes(LARGE)).toBe(true)
})

test('a payload keeps its frame alive only if it is nearly all of that frame', () => {
  const areViews = (...payloads: Uint8Array[]): boolean[] | undefined => {
    const bytes = encodePeerFrame({ type: 'messages', messages: [appendOf(...payloads)] })
    const frame = decodePeerFrame(bytes)
    assert.ok(frame.type === 'messages')
    return frame.messages[0]?.payloads.map(({ payload }) => payload.buffer === bytes.buffer)
  }
  expect(areViews(LARGE, new Uint8Array(100))).toEqual([true, false])
  expect(areViews(LARGE, new Uint8Array(SHARED_BYTES_MIN))).toEqual([false, false])
})

test('a large value that a client reads shares no memory with its frame', () => {
  const bytes = encodeServerFrame({ type: 'replies', mapEpoch: 1, replies })
  const frame = decodeServerFrame(bytes)
  bytes.fill(0)
  expect(Buffer.from(encodeServerFrame(frame)).includes(LARGE)).toBe(true)
})

test('the key of a watched change keeps only its own bytes alive', () => {
  const key = new Uint8Array(100).fill(7)
  const record = encodeWatchRecord({ type: 'gone', version: 1, index: 1, key, why: 'deleted' })
  const notice = decodeWatchNotice(
    watchBatchFrame(1, encodeWatchBatch({ version: 1, index: 1, move: 0 }, 1, [record])),
  )
  const [change] = notice.type === 'changes' ? notice.records : []
  assert.ok(change?.type === 'gone')
  expect(new Uint8Array(change.key.buffer)).toEqual(key)
})
