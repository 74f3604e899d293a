/**
 * A slot moves between shards, and one or two of them go on with what one replica had, at any moment and as of any moment before
 * (docs/internals/shards.md, "Slots after a recovery"). All states that this can lead to are looked at: the reconciliation gives the slot
 * to a shard that has the newest of the rows that are left, and leaves nobody else with it.
 */
import { resolveSlotOwners } from '@quorate/cluster'
import { emptyShardMap, type GroupId, limits, type MapGroup, type ReportedSlots } from '@quorate/protocol'
import type { SlotOwner } from '@quorate/state-machine'
import { expect, it } from 'vitest'
import { changeSlots } from '../../../../cluster/src/slots/change-slots.ts'
import type { SlotFields } from '../../../../cluster/src/slots/slot-fields.ts'
import { noSlotRecord } from '../../../../cluster/src/slots/slot-record.ts'
import { type SlotStep, stepSlot } from '../../../../state-machine/src/slots/slot-steps.ts'

type Id = 1 | 2 | 3

interface Copy {
  readonly owner: SlotOwner
  /** The newest write among the rows; 0 if there are none, or some have not come. */
  readonly newest: number
  /** Some of the rows are deleted. */
  readonly isPart?: true
}

interface Move {
  readonly id: number
  readonly from: Id
  readonly to: Id
  /** What the meta group has heard of it. */
  readonly record: 'open' | 'accepted' | 'returned'
}

interface World {
  readonly copies: Readonly<Record<Id, Copy>>
  /** What the replica has that will be all that is left of a shard. */
  readonly left: Readonly<Partial<Record<Id, Copy>>>
  readonly recovered: readonly Id[]
  /** The shard of the slot by the map. */
  readonly owner: Id
  readonly move: Move | null
  readonly moves: number
}

const ids: readonly Id[] = [1, 2, 3]
/** Number of the reconciliation. */
const RECONCILIATION = 100

const doubtOf = (id: Id): number => limits.moveMax + id

const first: World = {
  copies: {
    1: { owner: { state: 'owned', move: 0, epoch: 5, lastMove: 5 }, newest: 1 },
    2: { owner: { state: 'none', move: 0, epoch: 0, lastMove: 0 }, newest: 0 },
    3: { owner: { state: 'none', move: 0, epoch: 0, lastMove: 0 }, newest: 0 },
  },
  left: {},
  recovered: [],
  owner: 1,
  move: null,
  moves: 0,
}

/** Returns a shard after a step; null if nothing changes. */
function stepped({ copies }: World, id: Id, step: SlotStep, { id: number, from }: Move): Copy | null {
  const { owner, newest } = copies[id]
  const after = stepSlot(owner, step, number)
  if (after === null || after === owner) return null
  if (step === 'accept') return { owner: after, newest: copies[from].newest }
  return { owner: after, newest: step === 'purge' ? 0 : newest }
}

/** Lets a client write, if the shard serves the slot. */
const written = ({ owner, newest }: Copy): Copy => ({
  owner,
  newest: owner.state === 'owned' ? newest + 1 : newest,
})

/** Returns what the leader of the move's target may let happen now, at which shard. */
function stepsOf({ copies, recovered }: World, { id, from, to, record }: Move): [Id, SlotStep][] {
  const [source, target] = [copies[from], copies[to]]
  if (recovered.includes(to)) return []
  const { state, epoch, lastMove } = target.owner
  if (epoch === id) return record === 'accepted' ? [[from, 'purge']] : []
  const isFrozen = source.owner.state === 'gone' && source.owner.move === id
  const mayDrop: [Id, SlotStep] = [to, 'drop']
  if (state === 'arriving') return [isFrozen ? [to, 'accept'] : [from, 'freeze'], mayDrop]
  const mayThaw: [Id, SlotStep] = [from, 'thaw']
  if (state === 'gone') return [mayThaw, [to, 'purge']]
  return lastMove === id ? [mayThaw] : [[to, 'expect']]
}

/** Returns all worlds that are one event away. */
function* worldsAfter(world: World, recoveries: number, movesMax: number): Generator<World> {
  const { copies, left, recovered, owner, move, moves } = world
  for (const id of ids) {
    if (left[id] === undefined && Object.keys(left).length < recoveries)
      yield { ...world, left: { ...left, [id]: copies[id] } }
    const last = left[id]
    if (last === undefined || recovered.includes(id)) continue
    const doubtful = { ...last, owner: stepSlot(last.owner, 'fence', doubtOf(id)) ?? last.owner }
    const both = ids.filter((one) => one === id || recovered.includes(one))
    yield { ...world, copies: { ...copies, [id]: doubtful }, recovered: both }
  }
  if (move === null) {
    if (moves === movesMax) return
    for (const to of ids)
      if (to !== owner)
        yield { ...world, moves: moves + 1, move: { id: 20 * (moves + 1), from: owner, to, record: 'open' } }
    return
  }
  for (const [id, step] of stepsOf(world, move)) {
    const after = stepped(world, id, step, move)
    if (after === null) continue
    yield { ...world, copies: { ...copies, [id]: written(after) } }
    if (step === 'purge')
      yield { ...world, copies: { ...copies, [id]: { ...copies[id], newest: 0, isPart: true } } }
    // The entry is in the log of a leader that is cut off, and of nobody else.
    if (left[id] === undefined && Object.keys(left).length < recoveries)
      yield { ...world, left: { ...left, [id]: after } }
  }
  const [source, target] = [copies[move.from], copies[move.to]]
  if (recovered.includes(move.to)) return
  if (move.record === 'open' && target.owner.epoch === move.id)
    yield { ...world, owner: move.to, move: { ...move, record: 'accepted' } }
  const isBack = source.owner.state === 'owned' && source.owner.lastMove === move.id
  if (move.record === 'open' && isBack && target.owner.lastMove === move.id)
    yield { ...world, move: { ...move, record: 'returned' } }
  const isOver =
    move.record === 'accepted' ? source.newest === 0 && !source.isPart : target.owner.state === 'none'
  if (move.record !== 'open' && isOver) yield { ...world, move: null }
}

/** A recovered meta group asks all shards for all slots. */
const ofAll = { number: RECONCILIATION, shards: ids.map((group) => ({ group, recoveryId: 0 })), slots: [0] }

/** Returns the meta group's state in this world, with the reconciliation that begins now. */
function counted({ recovered: shards, owner, move }: World, isMetaOld: boolean): SlotFields {
  const group = (id: GroupId): MapGroup => ({
    group: id,
    replicas: [],
    founders: [],
    change: null,
    foundedAt: 5,
  })
  const groups = [0, ...ids].map(group)
  const map = { ...emptyShardMap('c'.repeat(32)), groups, slots: new Uint32Array([owner]) }
  const open = move?.record === 'open' ? [0] : []
  const moves = move === null ? [] : [{ ...move, slots: open, back: false, maxPauseMs: 1 }]
  const fields = { map, slots: { ...noSlotRecord, epoch: 1, moves } }
  if (isMetaOld) return { map, slots: { ...fields.slots, moves: [], reconciliation: ofAll } }
  return shards.reduce((before: SlotFields, id) => {
    const result = changeSlots(
      before,
      { type: 'shardRecovered', group: id, recoveryId: doubtOf(id) },
      RECONCILIATION,
    )
    return 'refused' in result ? expect.fail(result.refused) : result
  }, fields)
}

/** Returns what is wrong with what comes of a reconciliation that begins now; null if nothing is. */
function wrongAfterReconciliation(world: World, isMetaOld: boolean): string | null {
  const { copies, owner } = world
  const { map, slots } = counted(world, isMetaOld)
  const { reconciliation } = slots
  if (reconciliation === null) return 'no census'
  const reported = new Map<GroupId, readonly ReportedSlots[]>()
  for (const id of ids) {
    if (reconciliation.shards.every(({ group }) => group !== id)) continue
    const before = copies[id].owner
    const { state, epoch } = stepSlot(before, 'fence', RECONCILIATION) ?? before
    const isServed = state === 'owned'
    const isHere = isServed || (state === 'gone' && epoch > 0)
    reported.set(id, isHere ? [{ isServed, epoch, slots: [0] }] : [])
  }
  const [found = owner] = resolveSlotOwners(reconciliation, map, reported).keys()
  const problem = (what: string): string => `${what}: ${JSON.stringify({ world, isMetaOld, found })}`
  if (ids.some((id) => id !== found && copies[id].owner.state === 'owned')) return problem('two owners')
  // Otherwise the map is right, also if a source has not deleted its rows yet.
  const isOpen = reconciliation.slots.length > 0
  // If the meta group was lost with the target of the move, nobody is left that knows more.
  if (isOpen && copies[found as Id].isPart) return isMetaOld ? null : problem('a part is served as the whole')
  const isNewer = ids.some((id) => copies[id].newest > copies[found as Id].newest)
  return isOpen && isNewer ? problem('a write is lost') : null
}

it.each([
  [1, 2],
  [2, 1],
])(
  'rule 25: after %d recoveries and %d moves, a slot belongs to the shard that has its newest rows',
  (recoveries, moves) => {
    const seen = new Set([JSON.stringify(first)])
    const queue = [first]
    for (const world of queue) {
      for (const isMetaOld of world.recovered.length > 0 ? [false, true] : [true])
        expect(wrongAfterReconciliation(world, isMetaOld)).toBeNull()
      for (const other of worldsAfter(world, recoveries, moves)) {
        const key = JSON.stringify(other)
        if (seen.has(key)) continue
        seen.add(key)
        queue.push(other)
      }
    }
    expect(queue.length).toBeGreaterThan(1_000)
  },
)
