// Random requests about slots between nodes, and their answers.
import * as fc from 'fast-check'
import { limits, type PeerFrame, type SlotAnswer, type SlotRequest } from '../../src/index.ts'
import {
  ascendingSlots,
  bytes,
  group,
  identity,
  key,
  natural,
  positive,
  sealsOf,
  stagedEntry,
} from './arbitraries.ts'

const clock = natural.map((time) => Math.min(time, limits.logTimeMsMax))
const place = fc.record({ slot: fc.nat(limits.slots - 1), after: bytes(9) })
const some = fc.integer({ min: 1, max: limits.movedRows })

const request: fc.Arbitrary<SlotRequest> = fc.oneof(
  fc.record({
    type: fc.constantFrom('sizes' as const, 'freeze' as const, 'thaw' as const, 'purge' as const),
    move: positive,
    slots: ascendingSlots(1),
  }),
  fc.record({
    type: fc.constantFrom('versions' as const, 'entries' as const),
    move: positive,
    isFrozen: fc.boolean(),
    slots: ascendingSlots(1),
    after: bytes(9),
    limit: some,
  }),
  fc.record({
    type: fc.constant('changes' as const),
    move: positive,
    isFrozen: fc.boolean(),
    slot: fc.nat(limits.slots - 1),
    since: fc.option(natural),
  }),
  fc.record({ type: fc.constant('fence' as const), move: positive, recoveryId: natural }),
  fc.record({
    type: fc.constant('own' as const),
    move: positive,
    slots: ascendingSlots(0),
    isAll: fc.boolean(),
  }),
  fc.record({
    type: fc.constant('pick' as const),
    move: positive,
    isFrozen: fc.boolean(),
    cursors: fc.array(place, { minLength: 1, maxLength: 4 }),
  }),
)

const answer: fc.Arbitrary<SlotAnswer> = fc.oneof(
  fc.record({
    type: fc.constant('refused' as const),
    code: fc.constantFrom('NOT_LEADER' as const, 'NOT_HERE' as const, 'OVERLOADED' as const),
    leader: fc.option(identity),
  }),
  fc.record({
    type: fc.constant('changes' as const),
    entries: fc.array(stagedEntry, { maxLength: 4 }),
    absent: fc.array(key, { maxLength: 4 }),
    version: natural,
    lastVersion: natural,
    bytesLeft: natural,
  }),
  fc.record({ type: fc.constant('sizes' as const), clock, bytes: fc.array(natural, { maxLength: 6 }) }),
  ascendingSlots(0).chain((slots) =>
    fc.record({
      type: fc.constant('holds' as const),
      slots: fc.constant(slots),
      digests: fc.oneof(fc.constant([]), sealsOf(slots)),
      lastVersion: natural,
      clock,
    }),
  ),
  fc.record({
    type: fc.constant('versions' as const),
    entries: fc.array(fc.record({ key, version: positive }), { maxLength: 4 }),
    next: fc.option(place),
  }),
  fc.record({
    type: fc.constant('entries' as const),
    entries: fc.array(stagedEntry, { maxLength: 4 }),
    next: fc.option(place),
  }),
  fc.record({
    type: fc.constant('told' as const),
    reported: fc.array(fc.record({ isServed: fc.boolean(), epoch: natural, slots: ascendingSlots(1) }), {
      maxLength: 4,
    }),
  }),
  fc.record({
    type: fc.constant('picked' as const),
    entries: fc.array(stagedEntry, { maxLength: 4 }),
    cursors: some,
  }),
)

export const slotFrame: fc.Arbitrary<PeerFrame> = fc.oneof(
  fc.record({ type: fc.constant('slotRequest' as const), requestId: natural, group, request }),
  fc.record({ type: fc.constant('slotAnswer' as const), requestId: natural, answer }),
)
