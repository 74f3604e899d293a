import { expect, test } from 'vitest'
import {
  decodeServerFrame,
  encodeServerFrame,
  type OverloadReason,
  overloadReasons,
  type ServerFrame,
} from '../../src/index.ts'

function framesWith(why: { reason?: OverloadReason }): ServerFrame[] {
  const refused = { type: 'refused', code: 'OVERLOADED', ...why, leader: null } as const
  const failed = { type: 'failed', code: 'OVERLOADED', ...why, message: 'full' } as const
  return [
    { type: 'replies', mapEpoch: 1, replies: [{ ...refused, requestId: 1 }] },
    {
      type: 'locks',
      answers: [
        { ...refused, number: 1 },
        { ...failed, number: 2 },
      ],
    },
  ]
}

const decoded = (frames: ServerFrame[]) => frames.map((frame) => decodeServerFrame(encodeServerFrame(frame)))

test('every overload reason survives encoding and decoding', () => {
  for (const reason of Object.keys(overloadReasons) as OverloadReason[])
    expect(decoded(framesWith({ reason }))).toStrictEqual(framesWith({ reason }))
})

test.each(['from_a_later_version', 'constructor'])(
  'the unknown overload reason %s is decoded as no reason',
  (reason) => {
    expect(decoded(framesWith({ reason: reason as OverloadReason }))).toStrictEqual(framesWith({}))
  },
)
