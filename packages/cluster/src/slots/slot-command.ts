// The meta group's commands for shards and slot moves, and their encoding.
import { BadFrameError, decodeSlots, type DirId, encodeSlots, type GroupId, limits } from '@quorate/protocol'

import type { ReconciliationReport } from './reconciliation.ts'

/** Commands that the meta group's leader plans. */
export type SlotCommand =
  /** Opens a shard without slots on these nodes, under an id that was never used. */
  | { readonly type: 'openShard'; readonly nodes: readonly DirId[] }
  /** Starts moving these slots, which are listed in ascending order. The command's log index becomes the id of the move. */
  | {
      readonly type: 'moveSlots'
      readonly from: GroupId
      readonly to: GroupId
      readonly slots: readonly number[]
      readonly maxPauseMs: number
    }
  /** Requests that the move's undecided slots be returned to the source. The target's log decides whether that is still possible. */
  | { readonly type: 'undoMove'; readonly move: number }
  /** Removes a shard that has neither slots nor an open move. */
  | { readonly type: 'retireShard'; readonly group: GroupId }

/** Reports from the leader of a move's target shard. */
export type SlotReport =
  /** The target has committed the `accepted` slots, and the source serves the `returned` slots again. Both lists are in ascending order. */
  | {
      readonly type: 'slotsMoved'
      readonly move: number
      readonly accepted: readonly number[]
      readonly returned: readonly number[]
    }
  /** The move is complete: neither shard has rows left to purge. */
  | { readonly type: 'moveEnded'; readonly move: number }
  | ReconciliationReport

/** The type tags, which are the first field of each encoded command. */
const kinds = {
  openShard: 10,
  moveSlots: 11,
  undoMove: 12,
  retireShard: 13,
  slotsMoved: 14,
  moveEnded: 15,
  shardRecovered: 17,
  slotsFound: 18,
  shardCounted: 19,
}

export function encodeSlotCommandFields(command: SlotCommand | SlotReport): unknown[] {
  const kind = kinds[command.type]
  switch (command.type) {
    case 'openShard':
      return [kind, command.nodes]
    case 'moveSlots':
      return [kind, command.from, command.to, encodeSlots(command.slots), command.maxPauseMs]
    case 'retireShard':
      return [kind, command.group]
    case 'slotsMoved':
      return [kind, command.move, encodeSlots(command.accepted), encodeSlots(command.returned)]
    case 'undoMove':
    case 'moveEnded':
      return [kind, command.move]
    case 'shardRecovered':
      return [kind, command.group, command.recoveryId]
    case 'slotsFound':
      return [kind, command.move, command.group, encodeSlots(command.slots)]
    case 'shardCounted':
      return [kind, command.move, command.group, command.recoveryId]
  }
}

/** Returns null for other kinds of commands. Throws a `BadFrameError` for a malformed slot command. */
export function parseSlotCommand([kind, first, second, third, fourth]: readonly unknown[]):
  | SlotCommand
  | SlotReport
  | null {
  switch (kind) {
    case kinds.openShard:
      return { type: 'openShard', nodes: parseNodes(first) }
    case kinds.moveSlots: {
      const slots = parseSlots(third)
      return { type: 'moveSlots', from: u32(first), to: u32(second), slots, maxPauseMs: u32(fourth) }
    }
    case kinds.undoMove:
      return { type: 'undoMove', move: natural(first) }
    case kinds.retireShard:
      return { type: 'retireShard', group: u32(first) }
    case kinds.slotsMoved: {
      const accepted = parseSlots(second)
      const returned = parseSlots(third)
      const both = new Set(accepted)
      if (returned.some((slot) => both.has(slot))) fail('a slot is both accepted and returned')
      return { type: 'slotsMoved', move: natural(first), accepted, returned }
    }
    case kinds.moveEnded:
      return { type: 'moveEnded', move: natural(first) }
    case kinds.shardRecovered:
      return { type: 'shardRecovered', group: u32(first), recoveryId: natural(second) }
    case kinds.slotsFound:
      return { type: 'slotsFound', move: natural(first), group: u32(second), slots: parseSlots(third) }
    case kinds.shardCounted:
      return { type: 'shardCounted', move: natural(first), group: u32(second), recoveryId: natural(third) }
    default:
      return null
  }
}

const parseSlots = (value: unknown): number[] =>
  value instanceof Uint8Array ? decodeSlots(value) : fail('slots must be binary')

function parseNodes(value: unknown): string[] {
  const isList = Array.isArray(value) && value.length <= limits.configurationReplicas
  return isList && value.every((one) => typeof one === 'string') ? value : fail('invalid node list')
}

const natural = (value: unknown): number =>
  typeof value === 'number' && Number.isSafeInteger(value) && value >= 0 ? value : fail('number out of range')

const u32 = (value: unknown): number =>
  natural(value) <= 0xffff_ffff ? (value as number) : fail('number out of range')

function fail(what: string): never {
  throw new BadFrameError(`malformed slot command: ${what}`)
}
