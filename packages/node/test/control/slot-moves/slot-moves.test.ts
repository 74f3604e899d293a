/**
 * Slots move there and back between shards while clients write, frames are lost, late and doubled, leaders change at any moment, and
 * processes crash. One shard owns each slot at all times, no write is lost or done twice, and once that ends, everything is served.
 */
import { slotOf } from '@quorate/protocol'
import { describe, expect, it } from 'vitest'
import { MovingWorld, type WorldOptions } from '../../support/moving-world.ts'

const RUNS = Number(process.env['SLOT_MOVES_RUNS'] ?? 6)
const FIRST = Number(process.env['SLOT_MOVES_SEED'] ?? 1)
const FAULTS_MS = 15_000
/** Within this time a healed cluster ends all moves, whatever state they are in. */
const REST_MS = 20_000

/** Writes now and then, begins moves, and lets everything go wrong that may. */
function disturb(world: MovingWorld): void {
  const { time, dice, groups, nodes, keys } = world
  const isOver = (): boolean => time.nowMs >= FAULTS_MS
  const often = (fromMs: number, toMs: number, happens: () => void): void => {
    time.timers.after(dice.between(fromMs, toMs), () => {
      if (isOver()) return
      happens()
      often(fromMs, toMs, happens)
    })
  }
  often(5, 25, () => world.write(dice.pick(keys), dice.pick(['incr', 'incr', 'set', 'del'])))
  often(20, 100, () => {
    const brief = new TextEncoder().encode(`{${dice.below(12)}}brief${dice.below(9)}`)
    world.write(brief, 'set', 1 + dice.below(400))
  })
  often(20, 60, () => {
    const group = dice.pick(groups)
    if (typeof group.state.earliestDeadline === 'number' && group.state.earliestDeadline <= group.now())
      group.write({ kind: 'sweep', group: group.id, limit: 5 })
  })
  often(50, 600, () => {
    const from = dice.pick(groups).id
    const to = dice.pick(groups).id
    const owned = world.slots.filter((slot) => world.owners.get(slot) === from && dice.chance(0.6))
    if (to !== from) world.move(from, to, owned)
  })
  often(300, 4_000, () => {
    const [move] = world.moves
    if (move !== undefined) world.undo(move.id)
  })
  often(200, 3_000, () => world.elect(dice.pick(groups), dice.pick(nodes)))
  often(500, 5_000, () => world.crash(dice.pick(nodes), dice.between(50, 2_000)))
  often(500, 6_000, () => world.cut(dice.pick(nodes), dice.between(50, 2_500)))
  often(500, 6_000, () => {
    const group = dice.pick(groups)
    group.commits = false
    time.timers.after(dice.between(50, 2_000), () => group.goOn())
  })
  often(500, 6_000, () => {
    const replica = dice.pick(dice.pick(groups).replicas)
    replica.mayStage = dice.chance(0.5)
    replica.mayDelete = dice.chance(0.7)
  })
}

/** A world in which slots of the first shard hold some entries. */
async function quiet(options: Partial<WorldOptions> = {}): Promise<MovingWorld> {
  const world = new MovingWorld({ seed: 7, ...options })
  await world.time.run(100)
  for (const key of world.keys) world.write(key, 'incr')
  await world.time.run(500)
  return world
}

const slotsAt = (world: MovingWorld, group: number): number[] =>
  world.slots.filter((slot) => world.owners.get(slot) === group)

const rest = async (world: MovingWorld, withinMs: number): Promise<void> => {
  const inTime = await world.time.run(withinMs, () => world.isSettled)
  expect({ withTimeout: inTime, flaws: world.flaws() }).toEqual({ withTimeout: true, flaws: [] })
}

describe('slots that move between shards', () => {
  it(
    `H1: moving slots have one owner, keep every write and are served again (${RUNS} runs from seed ${FIRST})`,
    async () => {
      let moved = 0
      for (let seed = FIRST; seed < FIRST + RUNS; seed += 1) {
        const world = new MovingWorld({ seed, shards: 2 + (seed % 2), maxPauseMs: 300 })
        world.faults = 0.1 * (seed % 3)
        disturb(world)
        await world.time.run(FAULTS_MS)
        expect(world.problems, `seed ${seed}`).toEqual([])
        world.heal()
        await world.time.run(REST_MS, () => world.isSettled)
        // Late frames and entries may not change anything any more.
        await world.time.run(4_000)
        expect({ seed, moves: world.moves, flaws: world.flaws() }).toEqual({ seed, moves: [], flaws: [] })
        moved += world.accepted
      }
      expect(moved).toBeGreaterThan(10 * RUNS)
    },
    60_000 + 10_000 * RUNS,
  )

  it('moving slots are frozen for less than 100 ms, and leave no rows at their source', async () => {
    const world = await quiet()
    world.move(1, 2, slotsAt(world, 1))
    await rest(world, 2_000)
    expect(slotsAt(world, 1)).toEqual([])
    expect(Math.max(...world.pauses.values())).toBeLessThan(100)
    world.move(2, 1, world.slots)
    await rest(world, 2_000)
    expect(slotsAt(world, 2)).toEqual([])
  })

  it('slots are copied before the freeze, so unchanged slots move even if the target has no room afterwards', async () => {
    const world = await quiet()
    world.committedHook = (step) => {
      if (step === 'freeze')
        for (const { replicas } of world.groups) for (const one of replicas) one.mayStage = false
    }
    world.move(1, 2, slotsAt(world, 1))
    await rest(world, 3_000)
    expect(slotsAt(world, 1)).toEqual([])
  })

  it('the source shard serves its slots again if the target has no room for their changes after the freeze', async () => {
    const world = await quiet()
    const own = slotsAt(world, 1)
    world.committedHook = (step) => {
      // What clients change behind the first copy has to be copied while the slots stand still.
      if (step === 'stage') for (const key of world.keys) world.write(key, 'incr')
      if (step === 'freeze')
        for (const { replicas } of world.groups) for (const one of replicas) one.mayStage = false
    }
    world.move(1, 2, own)
    await rest(world, 3_000)
    expect(slotsAt(world, 1)).toEqual(own)
    expect(Math.max(...world.pauses.values())).toBeLessThan(1_100)
    expect(world.events).toContainEqual(
      expect.objectContaining({ code: 'slots_given_back', reason: 'slots were frozen for too long' }),
    )
  })

  it('slots do not move while the log clocks of the two shards differ by an hour, and the move can be undone', async () => {
    const world = await quiet({ clockAheadMs: 3_600_000 })
    const own = slotsAt(world, 1)
    const move = world.move(1, 2, own)
    await world.time.run(5_000)
    expect(world.groups[0]?.state.slotsIn('owned')).toEqual(own)
    expect(world.events).toContainEqual(
      expect.objectContaining({ code: 'slot_move_waits', reason: 'clocks differ' }),
    )
    world.undo(move ?? 0)
    await rest(world, 2_000)
    expect(slotsAt(world, 1)).toEqual(own)
  })

  it("a slot move reuses an earlier leader's copy, but drops rows that the source has deleted since", async () => {
    const world = await quiet()
    const [key = noKey] = world.keys.filter((one) => world.owners.get(slotOf(one)) === 1)
    const slots = [slotOf(key)]
    stageStray(world, world.nextMove, key)
    await world.time.run(50)
    world.move(1, 2, slots)
    await rest(world, 2_000)
    expect(slotsAt(world, 2)).toContain(slotOf(key))
    expect(world.events).toEqual([expect.objectContaining({ code: 'slots_moved' })])
  })

  it('a new target leader still copies a slot before the freeze, even if it is the only slot of the move', async () => {
    const world = await quiet()
    const [slot = 0] = slotsAt(world, 1)
    const steps: string[] = []
    world.committedHook = (step) => {
      steps.push(step)
      if (step !== 'expect') return
      const target = world.group(2)
      const next = world.nodes.find((_, at) => target.replicas[at] !== target.leader)
      if (next !== undefined) world.elect(target, next)
    }
    world.move(1, 2, [slot])
    await rest(world, 3_000)
    expect(slotsAt(world, 2)).toContain(slot)
    expect(steps.slice(0, 3)).toEqual(['expect', 'stage', 'freeze'])
  })

  it.each([
    [30, 'incr'],
    [55, 'incr'],
    [80, 'incr'],
    [55, 'del'],
    [80, 'del'],
  ] as const)(
    "a slot's pause stays bounded if a former leader's freeze arrives %d ms late, after the command %s",
    async (lateMs, change) => {
      const world = await quiet()
      const target = world.group(2)
      const [, next, other] = world.nodes
      if (next === undefined || other === undefined) throw new Error('there are too few nodes')
      world.elect(world.group(1), other)
      await world.time.run(2_000)
      const [slot = 0] = slotsAt(world, 1)
      const send = world.send.bind(world)
      let isHeld = false
      world.send = (from, to, frame) => {
        if (isHeld || frame.type !== 'slotRequest' || frame.request.type !== 'freeze')
          return send(from, to, frame)
        isHeld = true
        // The next leader has something to copy or to delete again, and no room for it.
        const [changed = noKey] = world.keys.filter((key) => slotOf(key) === slot)
        world.write(changed, change)
        for (const replica of target.replicas) replica.mayStage = false
        world.elect(target, next)
        world.time.timers.after(lateMs, () => send(from, to, frame))
      }
      world.move(1, 2, [slot])
      await world.time.run(10_000)
      for (const replica of target.replicas) replica.mayStage = true
      await rest(world, 10_000)
      expect(world.pauses.get(slot)).toBeLessThan(1_700)
    },
  )

  it('a slot move with a maxPauseMs of 50 keeps its pause short even if the source answers the new target leader slowly', async () => {
    const world = await quiet({ maxPauseMs: 50 })
    const [, next, other] = world.nodes
    if (next === undefined || other === undefined) throw new Error('there are too few nodes')
    world.elect(world.group(1), other)
    await world.time.run(2_000)
    const [slot = 0] = slotsAt(world, 1)
    let isFrozen = false
    world.committedHook = (step) => {
      if (step !== 'freeze' || isFrozen) return
      isFrozen = true
      world.elect(world.group(2), next)
    }
    const send = world.send.bind(world)
    world.send = (from, to, frame) => {
      const isSlow = isFrozen && from === next && frame.type === 'slotRequest'
      if (isSlow && (frame.request.type === 'sizes' || frame.request.type === 'versions'))
        world.time.timers.after(240, () => send(from, to, frame))
      else send(from, to, frame)
    }
    world.move(1, 2, [slot])
    await rest(world, 10_000)
    expect(world.pauses.get(slot)).toBeLessThan(200)
  })

  it('a slot can move to a shard that still holds its rows from an earlier, forgotten move', async () => {
    const world = await quiet()
    const [key = noKey] = world.keys.filter((one) => world.owners.get(slotOf(one)) === 1)
    const slots = [slotOf(key)]
    const move = world.nextMove - 1
    stageStray(world, move, key)
    world.group(2).write({ ...expected, step: 'drop', move, slots })
    await world.time.run(50)
    expect(world.group(2).state.slotOwner(slotOf(key)).state).toBe('gone')
    world.move(1, 2, slots)
    await rest(world, 2_000)
    expect(slotsAt(world, 2)).toContain(slotOf(key))
  })

  it.each([1_000, 1_010, 1_020])(
    'a slot move finishes even if the target needs %d ms to commit the accept step and its leader stops waiting',
    async (lateMs) => {
      const world = await quiet()
      const [source, target] = [world.group(1), world.group(2)]
      const propose = source.propose.bind(source)
      // As with disks, no entry is committed within a millisecond.
      source.propose = async (section, by) => {
        await new Promise<void>((resolve) => void world.time.timers.after(5, resolve))
        return propose(section, by)
      }
      world.committedHook = (step) => {
        if (step !== 'freeze') return
        target.commits = false
        world.time.timers.after(lateMs, () => target.goOn())
      }
      world.move(1, 2, slotsAt(world, 1))
      await rest(world, 5_000)
      expect(slotsAt(world, 1)).toEqual([])
    },
  )

  it('moved slots are purged at the source even if a deposed leader of the target sees nothing to purge', async () => {
    const world = await quiet()
    const [target, node] = [world.group(2), world.nodes[1]]
    const old = target.leader
    if (old === null || node === undefined) throw new Error('no leader')
    old.stopLeading = () => {}
    world.elect(target, node)
    for (const replica of world.group(1).replicas) replica.mayDelete = false
    world.move(1, 2, slotsAt(world, 1))
    await world.time.run(3_000)
    // The move waits for the source, whatever the deposed leader believes.
    expect(world.moves).toHaveLength(1)
    for (const replica of world.group(1).replicas) replica.mayDelete = true
    await rest(world, 2_000)
  })
})

const noKey = new Uint8Array(0)
const expected = { kind: 'move', group: 2, step: 'expect', digests: [], lastVersion: 0, clock: 0 } as const

/** Lets the second shard expect the key's slot in that move, and copy a row there that the source does not have. */
function stageStray(world: MovingWorld, move: number, key: Uint8Array): void {
  const stray = Array.from({ length: 100 }, (_, at) =>
    new TextEncoder().encode(`${Buffer.from(key).toString()}.${at}`),
  )
  const inSlot = stray.filter((one) => slotOf(one) === slotOf(key))
  const value = { type: 'integer', integer: 1 } as const
  const entries = inSlot.map((one) => ({ key: one, version: 3, value, expiresAt: 0, pinned: false }))
  const target = world.group(2)
  target.write({ ...expected, move, slots: [slotOf(key)] })
  target.write({ kind: 'stage', group: 2, move, entries, absent: [] })
}
