// Random frames of watches.
import * as fc from 'fast-check'
import { errorCodes, limits, type WatchNotice, type WatchRecord, type WatchRequest } from '../../src/index.ts'
import { group, key, name, natural, positive, value } from './arbitraries.ts'

const position = { version: natural, index: natural }
const progress = { ...position, move: natural }

export const watchRequest: fc.Arbitrary<WatchRequest> = fc.oneof(
  fc.record({ type: fc.constant('unwatch' as const), stream: natural }),
  fc.record({
    type: fc.constant('watch' as const),
    stream: natural,
    group,
    credit: positive,
    filter: fc.record(
      { key, isPrefix: fc.boolean(), renewals: fc.boolean(), keysOnly: fc.constant(true) },
      { requiredKeys: ['key', 'isPrefix', 'renewals'] },
    ),
    origin: fc.oneof(
      fc.record({ type: fc.constantFrom('now' as const, 'birth' as const) }),
      fc.record({ type: fc.constant('after' as const), ...position }),
      fc.record({ type: fc.constant('arrival' as const), move: positive }),
    ),
  }),
)

const record: fc.Arbitrary<WatchRecord> = fc.oneof(
  fc.record({ type: fc.constant('set' as const), ...position, key, value, expiresAt: natural }),
  fc.record({
    type: fc.constant('gone' as const),
    ...position,
    key,
    why: fc.constantFrom('deleted', 'expired', 'evicted'),
  }),
  fc.record({
    type: fc.constantFrom('arrived' as const, 'left' as const),
    ...position,
    move: positive,
    other: group,
    sourceVersion: natural,
    slots: fc.array(fc.nat(limits.slots - 1), { maxLength: 5 }),
  }),
)

export const watchNotice: fc.Arbitrary<WatchNotice> = fc.oneof(
  fc.record({
    type: fc.constant('begun' as const),
    stream: natural,
    head: fc.record(progress),
    served: fc.option(fc.nat(255).map((byte) => new Uint8Array(limits.slots / 8).fill(byte))),
  }),
  fc.record({
    type: fc.constant('changes' as const),
    stream: natural,
    upTo: fc.record(progress),
    t: natural,
    records: fc.array(record, { maxLength: 4 }),
  }),
  fc.record({
    type: fc.constant('ended' as const),
    stream: natural,
    why: fc.constantFrom('more', 'gap', 'full', ...errorCodes),
    leader: fc.option(name),
  }),
  fc.record({
    type: fc.constant('progress' as const),
    shards: fc.array(fc.record({ group, ...progress }), { maxLength: 4 }),
  }),
)
