// Derives the current step of each open slot move from the state of both shards. The steps serve as crash points for their leaders.
import { META_GROUP, type SlotMove } from '@quorate/protocol'
import type { SlotOwner } from '@quorate/node'
import { slotsOf } from '../../shared/history/key-slots.ts'
import { keysOf, registerShape } from '../../shared/history/plan.ts'
import type { SimulatedCluster } from './simulated-cluster.ts'

/** The steps of a slot move, in order. The last two only occur when the move is aborted. */
export const moveSteps = [
  'recorded',
  'expected',
  'frozen',
  'accepted',
  'purged',
  'dropped',
  'thawed',
] as const
export type MoveStep = (typeof moveSteps)[number]

/** The roles in a slot move: the leaders of the source shard, the target shard and the meta group. */
export const moveRoles = ['source', 'target', 'meta'] as const
export type MoveRole = (typeof moveRoles)[number]

export interface MoveInFlight {
  /** The machine that currently has each role, or undefined if that group has no leader. */
  readonly leaders: Readonly<Record<MoveRole, string | undefined>>
  /** The current steps of the move's slots. Different slots can be at different steps. */
  readonly steps: ReadonlySet<MoveStep>
}

/** The workload's slots are always inspected too, because a move's record stops listing a slot once it has arrived. */
const workloadSlots = slotsOf(keysOf(registerShape))

export function movesInFlight(cluster: SimulatedCluster): MoveInFlight[] {
  if (cluster.slotMoves().length === 0) return []
  const leaders = new Map(cluster.leaders().map(({ group, leader }) => [group, leader]))
  return cluster.slotMoves().map((move) => {
    const [source, target] = [leaders.get(move.from), leaders.get(move.to)]
    const steps = new Set<MoveStep>()
    if (source !== undefined && target !== undefined)
      for (const slot of new Set([...move.slots, ...workloadSlots])) {
        const from = cluster.machine(source).slotOwner(move.from, slot)
        const to = cluster.machine(target).slotOwner(move.to, slot)
        const step = from === null || to === null ? null : stepOf(move, slot, from, to)
        if (step !== null) steps.add(step)
      }
    // Most slots of a move wait in `recorded` for their batch, so that step is only reported when no batch is in flight.
    if (steps.size > 1) steps.delete('recorded')
    return { leaders: { source, target, meta: leaders.get(META_GROUP) }, steps }
  })
}

/** Returns the step that the slot has reached, or null if it is not part of this move. */
function stepOf({ id, slots }: SlotMove, slot: number, from: SlotOwner, to: SlotOwner): MoveStep | null {
  const isFrozen = from.state === 'gone' && from.move === id
  if (to.state === 'arriving' && to.move === id) return isFrozen ? 'frozen' : 'expected'
  if (to.epoch === id) return isFrozen ? 'accepted' : 'purged'
  if (to.lastMove === id) return from.state === 'owned' && from.lastMove === id ? 'thawed' : 'dropped'
  return slots.includes(slot) ? 'recorded' : null
}
