// After a recovery without a quorum (docs/internals/shards.md, "Slots after a recovery"). For a long run: RECONCILIATION_RUNS=100000.
import { type GroupId, limits, type Section, type SlotRequest } from '@quorate/protocol'
import { createSeededRandom } from '@quorate/runtime'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { answerReconciliation } from '../../../src/control/slot-moves/answer-reconciliation.ts'
import { decidedSlots, SlotMoveProgress } from '../../../src/control/slot-moves/next-task.ts'
import { MovingWorld } from '../../support/moving-world.ts'
import { RecoveredWorld } from '../../support/recovered-world.ts'

const RUNS = Number(process.env['RECONCILIATION_RUNS'] ?? 250)
const STEPS = 300

const all = Array.from({ length: limits.slots }, (_, slot) => slot)

const fenceOf = (group: GroupId, move: number): Section => ({
  kind: 'move',
  group,
  step: 'fence',
  move,
  slots: all,
  digests: [],
  lastVersion: 0,
  clock: 0,
})

test.each([1, 3])(
  'rule 24: a slot never has two owners and ends with one, after %d recoveries from old states',
  async (recoveries) => {
    const reached = new Set<string>()
    await fc.assert(
      // Choices from one seed are spread evenly: a list of numbers would be mostly small ones, which are all faults.
      fc.property(fc.integer({ min: 1 }), (seed) => {
        const random = createSeededRandom(seed)
        const world = new RecoveredWorld(recoveries)
        for (let step = 0; step < STEPS; step += 1)
          expect(world.step(Math.floor(random.next() * 2 ** 31))).toBeNull()
        expect(world.finish()).toBeNull()
        for (const what of world.reached) reached.add(what)
      }),
      { numRuns: RUNS, endOnFailure: true },
    )
    const events = [
      'an old shard',
      'an old meta group',
      'slotsMoved',
      'moveEnded',
      'slotsFound',
      'shardCounted',
    ]
    expect([...reached]).toEqual(expect.arrayContaining(events))
  },
  60_000 + RUNS * 100,
)

test('a recovered shard does not report a move as accepted, because that log entry may never have been committed', () => {
  const doubt = limits.moveMax + 7
  const move = { id: 11, from: 1, to: 2, slots: [3], back: false, maxPauseMs: 1 }
  const accepted = { state: 'owned', move: 0, epoch: 11, lastMove: 11 } as const
  expect(decidedSlots({ move, ownerOf: () => accepted }, new SlotMoveProgress())?.accepted).toEqual([3])
  const doubtful = { state: 'gone', move: doubt, epoch: 11, lastMove: doubt } as const
  expect(decidedSlots({ move, ownerOf: () => doubtful }, new SlotMoveProgress())).toBeNull()
})

test('a recovered target does not end a move whose source still has rows', async () => {
  const world = new MovingWorld({ seed: 1, nodes: 1 })
  const [source, target] = [world.group(1), world.group(2)]
  await world.time.run(100)
  for (const key of world.keys) world.write(key, 'set')
  for (const replica of source.replicas) replica.mayDelete = false
  const moved = world.slots.filter((slot) => world.owners.get(slot) === 1)
  world.move(1, 2, moved)
  expect(await world.time.run(10_000, () => world.moves[0]?.slots.length === 0)).toBe(true)
  world.nodes[0]?.crash()
  target.write(fenceOf(2, limits.moveMax + 7))
  await world.time.run(100)
  world.nodes[0]?.start()
  for (const group of world.groups) group.elect(0)
  await world.time.run(5_000)
  expect(world.moves).toHaveLength(1)
  expect(source.state.slotsIn('gone')).toEqual(moved)
})

test('a recovered shard accepts only a reconciliation that knows of its recovery, and then serves the assigned slots', async () => {
  const world = new MovingWorld({ seed: 1, nodes: 1, shards: 1 })
  const group = world.group(1)
  await world.time.run(100)
  const shard = group.leader
  if (shard === null) throw new Error('nobody leads')
  const [first = 0, second = 0, ...others] = world.slots
  const sendRequest = async (request: SlotRequest): Promise<unknown> => {
    if (request.type !== 'fence' && request.type !== 'own') throw new Error('unreachable')
    let answer: unknown
    answerReconciliation(shard, request, (event) => void world.events.push(event)).then(
      (given) => (answer = given),
      (error: unknown) => (answer = error),
    )
    await world.time.run(1_000, () => answer !== undefined)
    return answer
  }
  const recoveryId = limits.moveMax + 7
  group.write(fenceOf(1, recoveryId))
  await world.time.run(100)
  shard.catchUp()
  expect(shard.state.slotOwner(first).state).toBe('gone')

  for (const stale of [0, recoveryId - 1])
    expect(await sendRequest({ type: 'fence', move: 20, recoveryId: stale })).toMatchObject({
      code: 'NOT_HERE',
    })
  expect(await sendRequest({ type: 'own', move: 20, slots: [first], isAll: false })).toMatchObject({
    type: 'refused',
  })
  expect(await sendRequest({ type: 'fence', move: 30, recoveryId })).toEqual({
    type: 'told',
    reported: [{ isServed: false, epoch: 5, slots: world.slots }],
  })
  const strange = all.find((slot) => !world.slots.includes(slot)) ?? 0
  const slots = [strange, first, second].toSorted((left, right) => left - right)
  expect(await sendRequest({ type: 'own', move: 30, slots, isAll: true })).toMatchObject({
    type: 'holds',
    slots,
  })
  expect(slots.map((slot) => shard.state.slotOwner(slot).state)).toEqual(['owned', 'owned', 'owned'])
  expect(others.map((slot) => shard.state.slotOwner(slot).state)).toEqual(others.map(() => 'none'))
  expect(world.events).toEqual([
    { code: 'slots_recovered', group: 1, slots: 3 },
    { code: 'slots_lost', group: 1, slots: 1, which: `${strange}` },
  ])
  // Above every version that the slots may have got elsewhere.
  expect(shard.state.lastVersion).toBeGreaterThan(1_000 * 10_000_000)
})
