// How far the open moves of slots are, by the logs of both shards: the points at which one of their leaders may die.
import { META_GROUP, type SlotMove } from '@quorate/protocol'
import type { SlotOwner } from '@quorate/node'
import { slotsOf } from '../workload/key-slots.ts'
import { keysOf, registerShape } from '../workload/plan.ts'
import type { SimulatedCluster } from './simulated-cluster.ts'

/** In the order in which a move takes them; the last two are those of one that is given up. */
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

/** Whom a move needs: the leaders of both shards and of the meta group. */
export const moveRoles = ['source', 'target', 'meta'] as const
export type MoveRole = (typeof moveRoles)[number]

export interface MoveInFlight {
  /** The machines that lead at this moment, as far as there is one. */
  readonly leaders: Readonly<Record<MoveRole, string | undefined>>
  /** Steps that some of its slots have reached and not left. */
  readonly steps: ReadonlySet<MoveStep>
}

/** Slots that have come are no longer named by the record of their move. */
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
    // Most slots of a move wait for their batch: that says something only where no batch is on its way.
    if (steps.size > 1) steps.delete('recorded')
    return { leaders: { source, target, meta: leaders.get(META_GROUP) }, steps }
  })
}

/** Returns null for a slot that the move is not about. */
function stepOf({ id, slots }: SlotMove, slot: number, from: SlotOwner, to: SlotOwner): MoveStep | null {
  const isFrozen = from.state === 'gone' && from.move === id
  if (to.state === 'arriving' && to.move === id) return isFrozen ? 'frozen' : 'expected'
  if (to.epoch === id) return isFrozen ? 'accepted' : 'purged'
  if (to.lastMove === id) return from.state === 'owned' && from.lastMove === id ? 'thawed' : 'dropped'
  return slots.includes(slot) ? 'recorded' : null
}
