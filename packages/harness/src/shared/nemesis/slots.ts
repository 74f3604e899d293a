// Moves slots between shards, and adds and removes shards, while other faults are active.
import { isPinnedDatabaseSlot, META_GROUP, type PlanChange, type ShardChange } from '@quorate/protocol'
import { milliseconds, nodeArguments, operation, integer } from './argument.ts'
import { slotsOf } from '../history/key-slots.ts'
import { keysOf, registerShape } from '../history/plan.ts'
import { type Fault, fault, type VirtualContext, virtualFault } from './fault.ts'
import { PLAN_CHANGE_TIMEOUT_MS, submitUntilAccepted, submitChange } from './plan-changes.ts'
import { retryOperation } from './plan.ts'
import { claimOne } from './victims.ts'

/**
 * How long a move may freeze its slots. With the default of one second, a busy machine would abort every move, and each retry would back
 * off for longer.
 */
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
    const half = owned.filter((slot, at) => at + 1 <= owned.length / 2 || isPinnedDatabaseSlot(slot))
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

/** The range for the number of slots in a move, from a few slots to about half a shard. */
const SLOTS = [1, 4_000] as const
const PAUSES_MS = [300, 1_000, 3_000] as const
/** The probability that the operator cancels all moves. */
const CANCEL_PROBABILITY = 0.2
/** The probability that a move explicitly lists slots to which the clients write. */
const NAMED_SLOTS_PROBABILITY = 0.6
/** The probability that a change adds, removes or reweights shards instead of only moving slots. */
const SHARD_CHANGE_PROBABILITY = 0.3
/** The probability that a move takes just one slot in which programs run. Large slots are moved singly, so this tests their code path. */
const PROGRAM_SLOT_PROBABILITY = 0.9
/** The maximum number of shards added to the initial count. With more, the nodes would have little time for other work. */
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
    const alone = programSlotMove(context)
    if (alone !== null)
      return { node, operation: { do: 'change' as const, change: alone }, for: random.wholeBetween(200, 600) }
    const change = { ...changeOf(context), maxPauseMs: random.pick(PAUSES_MS) }
    return { node, operation: { do: 'change' as const, change }, for: random.wholeBetween(500, 4_000) }
  },
  strike: (context, args) => retryOperation(context, args.node, args.operation),
})

function programSlotMove({ random, cluster }: VirtualContext): PlanChange | null {
  if (cluster.programSlots.length === 0 || !random.chance(PROGRAM_SLOT_PROBABILITY)) return null
  const slot = random.pick(cluster.programSlots)
  const owns = (group: number): boolean =>
    cluster.machines.some((machine) => machine.slotOwner(group, slot)?.state === 'owned')
  const shards = Array.from({ length: cluster.initialShards }, (_, at) => at + 1)
  const to = random.shuffle(shards).find((group) => !owns(group)) ?? 1
  return { shards: { do: 'move', to, slots: [slot] }, maxPauseMs: random.pick(PAUSES_MS) }
}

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
