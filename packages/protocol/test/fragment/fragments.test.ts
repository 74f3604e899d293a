// Payloads that travel in fragments arrive whole, and no sequence of frames makes a receiver deliver other bytes.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { encodeFragment, type Fragment } from '../../src/fragment/fragment-codec.ts'
import type { FragmentedBody } from '../../src/fragment/fragment-sender.ts'
import { BadFrameError, FRAGMENT_BYTES, FragmentReceiver, FragmentSender } from '../../src/index.ts'

/** A sender whose connection buffers every frame until the test drains it. */
function senderOf(fragmentBytes: number) {
  const frames: Uint8Array[] = []
  const due: (() => void)[] = []
  const connection = {
    bufferedBytes: 0,
    send: (frame: Uint8Array) => {
      frames.push(frame)
      connection.bufferedBytes += frame.length
    },
  }
  const timers = {
    endOfTurn: (callback: () => void) => void due.push(callback),
    after: (_ms: number, callback: () => void) => {
      due.push(callback)
      return { cancel: () => void due.splice(0) }
    },
  }
  const sender = new FragmentSender({ frameType: 1, fragmentBytes, connection, timers })
  const turn = (): void => {
    for (const callback of due.splice(0)) callback()
  }
  const finish = (): Uint8Array[] => {
    while (due.length > 0) {
      connection.bufferedBytes = 0
      turn()
    }
    return frames
  }
  return { sender, connection, frames, due, turn, finish }
}

const receiverOf = () => new FragmentReceiver(1_000, (head) => head[0] ?? null)
const payloads = fc.array(fc.uint8Array({ minLength: 1, maxLength: 40 }), { minLength: 1, maxLength: 5 })
const transferOf = (payload: Uint8Array, at: number): FragmentedBody => ({ head: Uint8Array.of(at), payload })

it('every payload that is not abandoned arrives whole and in order, and every transfer ends once', async () => {
  const patience = fc.array(fc.nat(8), { maxLength: 5 })
  await fc.assert(
    fc.property(payloads, fc.integer({ min: 1, max: 16 }), patience, (all, fragmentBytes, allowed) => {
      const { sender, finish } = senderOf(fragmentBytes)
      const ended: number[] = []
      for (const [at, payload] of all.entries()) {
        let left = allowed[at] ?? Infinity
        sender.add({
          ...transferOf(payload, at),
          isAbandoned: () => (left -= 1) < 0,
          ended: () => ended.push(at),
        })
      }
      const receiver = receiverOf()
      const outcomes = finish().map((frame) => receiver.receive(frame))
      expect(outcomes).not.toContain('outOfSequence')
      expect(outcomes.filter((outcome) => typeof outcome !== 'string')).toEqual(
        all
          .map((payload, head) => ({ head, payload }))
          .filter(({ head, payload }) => payload.length <= fragmentBytes * (allowed[head] ?? Infinity)),
      )
      expect(ended).toEqual([...all.keys()])
    }),
  )
})

it('lost, repeated and reordered fragments never make up a payload that was not sent', async () => {
  const equallyLong = fc.array(fc.uint8Array({ minLength: 6, maxLength: 6 }), { minLength: 2, maxLength: 3 })
  await fc.assert(
    fc.property(equallyLong, fc.array(fc.nat(5), { maxLength: 8 }), (all, order) => {
      const { sender, finish } = senderOf(3)
      for (const [at, payload] of all.entries()) sender.add(transferOf(payload, at))
      const frames = finish()
      const receiver = receiverOf()
      const outcomes = order.flatMap((at) => frames.slice(at, at + 1)).map((frame) => receiver.receive(frame))
      const delivered = outcomes.filter((outcome) => typeof outcome !== 'string')
      expect(delivered.map(({ payload }) => payload)).toEqual(delivered.map(({ head }) => all[head]))
    }),
    {
      numRuns: 500,
      examples: [
        [
          [new Uint8Array(6), new Uint8Array(6).fill(1)],
          [0, 3],
        ],
      ],
    },
  )
})

it('a sender buffers one fragment on a stalled connection, and leaves no timer when it is closed', () => {
  const { sender, frames, due, turn } = senderOf(FRAGMENT_BYTES)
  let ends = 0
  sender.add({ ...transferOf(new Uint8Array(4 * FRAGMENT_BYTES), 0), ended: () => (ends += 1) })
  for (let turns = 0; turns < 10; turns += 1) turn()
  sender.close()
  expect([frames.length, ends, due.length]).toEqual([1, 1, 0])
})

it('a sender goes on while other frames keep the buffer of its connection full', () => {
  const { sender, connection, frames, turn } = senderOf(FRAGMENT_BYTES)
  sender.add(transferOf(new Uint8Array(2 * FRAGMENT_BYTES), 0))
  for (let turns = 0; turns < 20; turns += 1) {
    connection.bufferedBytes = (turns % 2 === 0 ? 4 : 3) * FRAGMENT_BYTES
    turn()
  }
  expect(frames).toHaveLength(2)
})

const none = new Uint8Array(0)
const first: Fragment = {
  transfer: 1,
  totalBytes: 4,
  offset: 0,
  head: Uint8Array.of(7),
  bytes: Uint8Array.of(1, 2),
}
const second: Fragment = { ...first, offset: 2, head: none }

it.each<[string, Fragment[]]>([
  ['a payload above the limit', [{ ...first, totalBytes: 1_001 }]],
  ['a first fragment without a head', [{ ...first, head: none }]],
  ['a first fragment without bytes', [{ ...first, bytes: none }]],
  ['a second head', [first, { ...second, head: first.head }]],
  ['bytes beyond the total', [first, { ...second, bytes: new Uint8Array(3) }]],
  ['a total that changes', [first, { ...second, totalBytes: 5 }]],
])('a receiver refuses %s', (_, fragments) => {
  const receiver = receiverOf()
  expect(() => fragments.map((fragment) => receiver.receive(encodeFragment(1, fragment)))).toThrow(
    BadFrameError,
  )
})

it('a receiver skips the rest of a discarded payload, and accepts the next payload', () => {
  const receiver = receiverOf()
  receiver.receive(encodeFragment(1, first))
  receiver.discard()
  const rest = [second, { ...first, transfer: 2 }, { ...second, transfer: 2 }]
  expect(rest.map((fragment) => receiver.receive(encodeFragment(1, fragment)))).toEqual([
    'pending',
    'pending',
    { head: 7, payload: Uint8Array.of(1, 2, 1, 2) },
  ])
})
