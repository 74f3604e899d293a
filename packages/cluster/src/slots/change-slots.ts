// Applies the commands that open and retire shards and move slots. Each is legal in only one state, and may arrive late or more than once.
import {
  type DirId,
  validateShardMap,
  type GroupId,
  limits,
  type MapGroup,
  META_GROUP,
  type ShardMap,
  type SlotMove,
} from '@quorate/protocol'
import type { Refusal } from '../refusal.ts'
import { applyReconciliationReport, refusedByReconciliation } from './change-reconciliation.ts'
import type { SlotCommand, SlotReport } from './slot-command.ts'
import type { SlotFields, SlotResult } from './slot-fields.ts'

/** The maximum number of shards, excluding retired shards. */
export const SHARDS_MAX = 1_024

/** Applies a command. `number` is the unique number of its log entry, and becomes the id of any move that it opens. */
export function changeSlots(
  fields: SlotFields,
  command: SlotCommand | SlotReport,
  number: number,
): SlotResult {
  const refusal = refusedByReconciliation(fields, command.type)
  const result = refusal === null ? executeSlotCommand(fields, command, number) : { refused: refusal }
  return 'refused' in result ? result : { ...result, slots: { ...result.slots, epoch: number } }
}

function executeSlotCommand(fields: SlotFields, command: SlotCommand | SlotReport, id: number): SlotResult {
  switch (command.type) {
    case 'openShard':
      return openShard(fields, command.nodes)
    case 'retireShard':
      return retireShard(fields, command.group)
    case 'moveSlots': {
      const { from, to, slots, maxPauseMs } = command
      const refused = validateMove(fields, command)
      if (refused !== null) return { refused }
      return withMoves(fields, [...fields.slots.moves, { id, from, to, slots, back: false, maxPauseMs }])
    }
    case 'undoMove':
      return withOpenMove(fields, command.move, (move) =>
        move.back || move.slots.length === 0
          ? { refused: 'NOTHING_TO_DO' }
          : replaceMove(fields, { ...move, back: true }),
      )
    case 'slotsMoved':
      return withOpenMove(fields, command.move, (move) => recordMovedSlots(fields, move, command))
    case 'moveEnded':
      return withOpenMove(fields, command.move, (move) =>
        // Refuse while slots are undecided, because no leader would finish moving them and they would stay frozen forever.
        move.slots.length > 0
          ? { refused: 'MOVE_OPEN' }
          : withMoves(
              fields,
              fields.slots.moves.filter((one) => one !== move),
            ),
      )
    case 'shardRecovered':
    case 'slotsFound':
    case 'shardCounted':
      return applyReconciliationReport(fields, command, id)
  }
}

/**
 * Opens a shard without slots. Shard ids are never reused, so data left over from a retired shard cannot be mistaken for the new shard's.
 */
function openShard({ map, slots }: SlotFields, nodes: readonly DirId[]): SlotResult {
  const refused = validateNodes(map, nodes)
  if (refused !== null) return { refused }
  if (map.groups.filter(({ group }) => group !== META_GROUP).length >= SHARDS_MAX)
    return { refused: 'TOO_MANY_SHARDS' }
  const lastGroup = lastGroupOf({ map, slots }) + 1
  const replicas = nodes.map((node, at) => ({ incarnation: map.nextIncarnation + at, node }))
  const founders = replicas.map(({ incarnation }) => incarnation)
  const group: MapGroup = { group: lastGroup, replicas, founders, change: null, foundedAt: 0 }
  const nextIncarnation = map.nextIncarnation + nodes.length
  const next = { ...map, nextIncarnation, groups: [...map.groups, group] }
  // Refuse the command if the new map could not be sent to other nodes.
  if (validateShardMap(next) !== null) return { refused: 'TOO_MANY_SHARDS' }
  return { map: next, slots: { ...slots, lastGroup } }
}

function validateNodes(map: ShardMap, nodes: readonly DirId[]): Refusal | null {
  if (nodes.length === 0) return 'NO_NODES'
  // Allow only half the limit, because a group has both its old and its new replicas during a membership change.
  if (nodes.length > limits.configurationReplicas / 2) return 'TOO_MANY_NODES'
  if (new Set(nodes).size < nodes.length) return 'DUPLICATE_NODE'
  if (nodes.some((dirId) => map.nodes.every((node) => node.dirId !== dirId))) return 'UNKNOWN_NODE'
  return nodes.some((dirId) => map.leaving.includes(dirId)) ? 'NODE_LEAVES' : null
}

/**
 * Removes a shard that has no slots. Its replicas are then permanently removed too, because the new map is newer than they are and does not
 * list them.
 */
function retireShard(fields: SlotFields, group: GroupId): SlotResult {
  const { map, slots } = fields
  if (!isShard(map, group)) return { refused: 'UNKNOWN_GROUP' }
  if (map.slots.includes(group)) return { refused: 'OWNS_SLOTS' }
  if (slots.moves.some(({ from, to }) => from === group || to === group)) return { refused: 'MOVE_OPEN' }
  return {
    map: { ...map, groups: map.groups.filter((one) => one.group !== group) },
    slots: { ...slots, lastGroup: lastGroupOf(fields) },
  }
}

/**
 * Returns the highest group id ever used. Also checks the map, because `slots.lastGroup` is not set until a shard has been opened or
 * retired.
 */
export const lastGroupOf = ({ map, slots }: SlotFields): GroupId =>
  Math.max(slots.lastGroup, map.groups.at(-1)?.group ?? META_GROUP)

function validateMove(
  { map, slots: { moves } }: SlotFields,
  { from, to, slots }: Extract<SlotCommand, { type: 'moveSlots' }>,
): Refusal | null {
  if (from === to || !isShard(map, from) || !isShard(map, to)) return 'UNKNOWN_GROUP'
  if (slots.length === 0) return 'NO_SLOTS'
  // A shard has at most one outgoing move, so no slot is in two moves. A shard also sends no slots during an incoming move, because that
  // move's source may still have rows to purge, which a second move would hide.
  if (moves.some((move) => move.from === from || move.to === to || move.to === from)) return 'MOVE_OPEN'
  return slots.some((slot) => map.slots[slot] !== from) ? 'NOT_OWNED' : null
}

/** Records which slots were accepted or returned. Slots that are no longer open in the move were already reported, and are ignored. */
function recordMovedSlots(
  fields: SlotFields,
  move: SlotMove,
  { accepted, returned }: Extract<SlotReport, { type: 'slotsMoved' }>,
): SlotResult {
  const open = new Set(move.slots)
  const coming = accepted.filter((slot) => open.has(slot))
  for (const slot of [...coming, ...returned]) open.delete(slot)
  if (open.size === move.slots.length) return { refused: 'NOTHING_TO_DO' }
  const next = replaceMove(fields, { ...move, slots: move.slots.filter((slot) => open.has(slot)) })
  if (coming.length === 0) return next
  const slots = new Uint32Array(fields.map.slots)
  for (const slot of coming) slots[slot] = move.to
  return { ...next, map: { ...fields.map, slots } }
}

/** Calls `then` if the move is open. Otherwise nothing happens, so that late and repeated commands are harmless. */
function withOpenMove({ slots }: SlotFields, id: number, then: (move: SlotMove) => SlotResult): SlotResult {
  const move = slots.moves.find((one) => one.id === id)
  return move === undefined ? { refused: 'UNKNOWN_MOVE' } : then(move)
}

const replaceMove = (fields: SlotFields, move: SlotMove): SlotFields =>
  withMoves(
    fields,
    fields.slots.moves.map((one) => (one.id === move.id ? move : one)),
  )

const withMoves = ({ map, slots }: SlotFields, moves: readonly SlotMove[]): SlotFields => ({
  map,
  slots: { ...slots, moves },
})

const isShard = ({ groups }: ShardMap, id: GroupId): boolean =>
  id !== META_GROUP && groups.some(({ group }) => group === id)
