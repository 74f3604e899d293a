// The layouts of the requests that the target shard of a slot move sends to the source, and of their answers.
import {
  binary,
  checked,
  converted,
  flag,
  flatList,
  identity,
  integer,
  type Layout,
  list,
  natural,
  nullable,
  oneOf,
  positive,
  record,
  rest,
  u32,
  variants,
  view,
} from '../bytes/msgpack-layout.ts'
import { logTime, slot } from '../frame/fields.ts'
import { limits } from '../limits.ts'
import { decodeSlots, encodeSlots } from '../operator/slot-move.ts'
import type { SlotAnswer, SlotRequest } from './slot-request.ts'
import { decodeValue, encodeValue } from '../values/value.ts'
import { classIn, ENTRY_FLAGS_MAX, entryFlagsOf, isPinnedIn, PLAIN_FLAGS_MAX } from '../values/entry-class.ts'
import type { StagedEntry } from '../command/slot-move.ts'

const move = positive
const slotsOrNone = converted<readonly number[], Uint8Array>(view, encodeSlots, decodeSlots)
const slots = checked(slotsOrNone, 'empty slot list', ({ length }) => length > 0)
const key = binary(1, limits.storedKeyBytes)
const after = binary(0, limits.storedKeyBytes)
const cursor = record({ slot, after })
const flagsWithClass = integer(PLAIN_FLAGS_MAX + 1, ENTRY_FLAGS_MAX)
/** The flags of a plain entry travel as a boolean. Only a cluster whose nodes all read classes has other entries. */
const entryFlags: Layout<number> = {
  pack: (flags) => (flags > PLAIN_FLAGS_MAX ? flags : isPinnedIn(flags)),
  unpack: (packed, field) =>
    typeof packed === 'boolean' ? Number(packed) : flagsWithClass.unpack(packed, field),
}
const entry: Layout<StagedEntry> = converted(
  record({
    key,
    version: positive,
    value: converted(binary(), encodeValue, decodeValue),
    expiresAt: natural,
    flags: entryFlags,
  }),
  (one) => ({
    key: one.key,
    version: one.version,
    value: one.value,
    expiresAt: one.expiresAt,
    flags: entryFlagsOf(one.pinned, one.entryClass),
  }),
  (sent) => ({
    key: sent.key,
    version: sent.version,
    value: sent.value,
    expiresAt: sent.expiresAt,
    pinned: isPinnedIn(sent.flags),
    entryClass: classIn(sent.flags),
  }),
)
const entries = list(entry, 0, limits.movedRows)

/** Null travels as `true, 0`, and a version as `false, version`. */
const since: Layout<number | null> = converted(
  checked(
    record({ begins: flag, version: natural }),
    'integer out of range',
    (sent) => !sent.begins || sent.version === 0,
  ),
  (version) => ({ begins: version === null, version: version ?? 0 }),
  ({ begins, version }) => (begins ? null : version),
)

const step = record({ move, slots })
const page = record({ move, isFrozen: flag, slots, after, limit: integer(1, limits.movedRows) })

export const slotRequest: Layout<SlotRequest> = variants<SlotRequest>({
  sizes: step,
  freeze: step,
  thaw: step,
  purge: step,
  versions: page,
  entries: page,
  pick: record({ move, isFrozen: flag, cursors: list(cursor, 1, limits.movedRows) }),
  fence: record({ move, recoveryId: natural }),
  own: record({ move, slots: slotsOrNone, isAll: flag }),
  changes: record({ move, isFrozen: flag, slot, since: rest(since) }),
})

export const slotAnswer: Layout<SlotAnswer> = variants<SlotAnswer>({
  refused: record({ code: oneOf(['NOT_LEADER', 'NOT_HERE', 'OVERLOADED']), leader: nullable(identity) }),
  sizes: record({ clock: converted(logTime, Math.floor, (clock) => clock), bytes: list(natural) }),
  holds: checked(
    record({
      slots: slotsOrNone,
      digests: flatList(3, record({ count: natural, low: u32, high: u32 })),
      lastVersion: natural,
      clock: logTime,
    }),
    'seal count does not match slot count',
    (holds) => holds.digests.length === 0 || holds.digests.length === holds.slots.length,
  ),
  versions: record({
    entries: list(record({ key, version: positive }), 0, limits.movedRows),
    next: nullable(cursor),
  }),
  entries: record({ entries, next: nullable(cursor) }),
  picked: record({ entries, cursors: integer(0, limits.movedRows) }),
  told: record({ reported: rest(list(record({ isServed: flag, epoch: natural, slots }))) }),
  changes: checked(
    record({
      entries,
      absent: list(key, 0, limits.movedRows),
      version: natural,
      lastVersion: natural,
      bytesLeft: natural,
    }),
    'too many rows',
    (changes) => changes.entries.length + changes.absent.length <= limits.movedRows,
  ),
})
