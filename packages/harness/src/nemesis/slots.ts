// Slots move between shards, and shards come and go, while other faults go on.
import { META_GROUP, type PlanChange, type ShardChange } from '@quorate/protocol'
import { milliseconds, nodeArguments, operation, integer } from '../schedule/argument.ts'
import { slotsOf } from '../workload/key-slots.ts'
import { keysOf, registerShape } from '../workload/plan.ts'
import { type Fault, fault, type VirtualContext, virtualFault } from './fault.ts'
import { PLAN_CHANGE_TIMEOUT_MS, submitUntilAccepted, submitChange } from './plan-changes.ts'
import { retryOperation } from './plan.ts'
import { claimOne } from './victims.ts'

/** With the default, a second, a busy machine would undo each move, and the next one waits ever longer. */
const PAUSE_MS_MAX = 10_000

export const slotsAndBack: Fault = fault({
  name: 'slots-and-back',
  nemesis: 'slots',
  about: 'half of the slots of a shard move to another one, and back',
  needs: ['quorate'],
  isOnRequest: true,
  proofMsMax: PLAN_CHANGE_TIMEOUT_MS,
  arguments: { from: integer, to: integer, for: milliseconds },
  draw: async ({ operator, random }) => {
    const shards = [...new Set(await operator.slotOwners())].filter((shard) => shard !== META_GROUP)
    const [from = 0, to] = random.shuffle(shards)
    return to === undefined ? null : { from, to, for: random.wholeBetween(1_000, 8_000) }
  },
  strike: async (context, { from, to }) => {
    const { operator } = context
    const owned = (await operator.slotOwners()).flatMap((shard, slot) => (shard === from ? [slot] : []))
    const half = owned.slice(0, owned.length / 2)
    const moveTo = (shard: number): PlanChange => ({
      shards: { do: 'move', to: shard, slots: half },
      maxPauseMs: PAUSE_MS_MAX,
    })
    if (half.length === 0 || !(await submitChange(context, moveTo(to)))) return null
    return {
      what: `${half.length} slots move from shard ${from} to shard ${to}`,
      proof: async () => {
        const owners = await operator.slotOwners()
        const arrived = half.filter((slot) => owners[slot] === to).length
        return arrived > 0 ? `${arrived} of ${half.length} slots moved` : null
      },
      heal: () => submitUntilAccepted(context, moveTo(from), 'move the slots back'),
    }
  },
})

/** An operator moves so many slots: half of a shard, or a few. */
const SLOTS = [1, 4_000] as const
const PAUSES_MS = [300, 1_000, 3_000] as const
/** How often an operator wants everything to stay where it is. */
const CANCEL_PROBABILITY = 0.2
/** How often somebody names the slots that shall move: those that clients write to. */
const NAMED_SLOTS_PROBABILITY = 0.6
/** How often a change is about shards and not about slots alone. */
const SHARD_CHANGE_PROBABILITY = 0.3
/** A run opens no more shards than this beyond those that it began with, or its nodes would have little time for anything else. */
const OPENED_MAX = 4
const workloadSlots = slotsOf(keysOf(registerShape))

export const slots: Fault = virtualFault({
  name: 'slots',
  about: 'an operator asks a node to open or retire a shard, to move slots, or to cancel all moves',
  isOnRequest: true,
  arguments: { ...nodeArguments, operation },
  draw: (context) => {
    const { random } = context
    const node = claimOne(context)
    if (node === null) return null
    const change = { ...changeOf(context), maxPauseMs: random.pick(PAUSES_MS) }
    return { node, operation: { do: 'change' as const, change }, for: random.wholeBetween(500, 4_000) }
  },
  strike: (context, args) => retryOperation(context, args.node, args.operation),
})

function changeOf({ random, cluster }: VirtualContext): PlanChange {
  const led = cluster.leaders().flatMap(({ group }) => (group === META_GROUP ? [] : [group]))
  const [from = 1, to = 2] = random.shuffle(led)
  if (random.chance(CANCEL_PROBABILITY)) return { moves: [] }
  if (random.chance(SHARD_CHANGE_PROBABILITY)) {
    const changes: ShardChange[] = [{ do: 'weight', shard: from, weight: random.pick([0.5, 1, 2]) }]
    if (led.length < cluster.initialShards + OPENED_MAX)
      changes.push({ do: 'add' }, { do: 'add' }, { do: 'split', shard: from })
    if (led.length > 2) changes.push({ do: 'remove', shard: from }, { do: 'merge', shard: from, into: to })
    return { shards: random.pick(changes) }
  }
  if (random.chance(NAMED_SLOTS_PROBABILITY)) {
    const named = workloadSlots.filter(() => random.chance(0.5))
    if (named.length > 0) return { shards: { do: 'move', to, slots: named } }
  }
  return { shards: { do: 'move', from, to, slots: random.wholeBetween(...SLOTS) } }
}
