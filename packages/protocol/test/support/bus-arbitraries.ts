// Random frames of pub/sub.
import * as fc from 'fast-check'
import { type BusMessage, type BusFrame, topicKinds } from '../../src/index.ts'
import { natural, positive } from './arbitraries.ts'

const bytes = fc.uint8Array({ maxLength: 20 })
const channel = { kind: fc.constantFrom('channel' as const, 'sharded' as const), channel: bytes }
const message = fc.record({
  ...channel,
  payload: bytes,
  key: fc.option(fc.uint8Array({ minLength: 1, maxLength: 20 })),
})
const busMessage: fc.Arbitrary<BusMessage> = fc.oneof(
  fc.record({ type: fc.constantFrom('message' as const, 'late' as const), message }),
  fc.record({ type: fc.constant('lost' as const) }),
  fc.record({ type: fc.constant('inquiry' as const), subscriptions: natural, heartbeat: natural }),
  fc.record({
    type: fc.constant('skipped' as const),
    subscriptions: natural,
    channels: fc.option(fc.array(fc.record(channel), { maxLength: 3 })),
  }),
  fc.record({
    type: fc.constant('topic' as const),
    kind: fc.constantFrom(...topicKinds),
    name: bytes,
    count: fc.nat(),
  }),
  fc.record({ type: fc.constant('events' as const), stamp: fc.nat(), events: fc.nat(16_383) }),
  fc.record({ type: fc.constant('current' as const), stream: positive }),
)

export const busFrame: fc.Arbitrary<BusFrame> = fc.oneof(
  fc.record({
    type: fc.constant('bus' as const),
    stream: positive,
    sequence: positive,
    busMessages: fc.array(busMessage, { maxLength: 4 }),
  }),
  fc.record({ type: fc.constant('busAck' as const), stream: positive, sequence: natural }),
)
