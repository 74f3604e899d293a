// With `auto`, leaders follow the load within seconds and then stay (decision 29). The load of the model depends on where the leaders are.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { runsOf } from '../../../../../scripts/property-runs.ts'
import { LeaderWorld, type LoadModel, steadyLoad, type WorldOptions } from '../../support/leader-world.ts'

/** The load begins when the nodes are warm, and their leaders have gathered. */
const START_MS = 40_000
/** CPU times in seconds. */
const COSTS = { read: 80e-6, write: 180e-6, followedWrite: 80e-6 }
/** The part of a thread that the fixed costs of one shard's log entries take under writes, however small the entries are. */
const ENTRY_COSTS = { leader: 0.02, follower: 0.01 }

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0)
const votersAmong = (nodes: number) => (shard: number) => [0, 1, 2].map((copy) => (3 * shard + copy) % nodes)

/** Returns the load of clients that wait for their answers, so that the busiest node sets the rate of all shards. */
function closedLoop(nodes: number, weights: readonly number[], writeFraction: number): LoadModel {
  const shares = weights.map((weight) => weight / sum(weights))
  const leading = (1 - writeFraction) * COSTS.read + writeFraction * COSTS.write
  return (leaders) => {
    const costs = Array.from({ length: nodes }, () => ({ fixed: 0, perOperation: 0 }))
    for (const [shard, share] of shares.entries())
      for (const node of votersAmong(nodes)(shard)) {
        const leads = leaders[shard] === node
        costs[node].fixed += leads ? ENTRY_COSTS.leader : ENTRY_COSTS.follower
        costs[node].perOperation += share * (leads ? leading : writeFraction * COSTS.followedWrite)
      }
    const rate = Math.min(...costs.map(({ fixed, perOperation }) => (1 - fixed) / perOperation))
    const busy = costs.map(({ fixed, perOperation }) => fixed + rate * perOperation)
    return { busy, rates: shares.map((share) => share * rate), writeFraction }
  }
}

/** Returns a cluster at the moment when its load begins. By default, the first of three nodes leads eight shards. */
function started(load: LoadModel, options: Partial<WorldOptions> = {}): LeaderWorld {
  const { nodes = 3 } = options
  const voters = votersAmong(nodes)
  const world = new LeaderWorld({
    nodes,
    shards: 8,
    rule: 'auto',
    voters,
    first: (shard) => voters(shard)[0],
    load: (leaders, nowMs) => (nowMs > START_MS ? load : steadyLoad(nodes, 0))(leaders, nowMs - START_MS),
    ...options,
  })
  world.run(START_MS)
  return world
}

function movesDuring(world: LeaderWorld, ms: number): number {
  const before = sum(world.moves)
  world.run(ms)
  return sum(world.moves) - before
}

const EQUAL = [1, 1, 1, 1, 1, 1, 1, 1]
const ONE_HOT = [30, 1, 1, 1, 1, 1, 1, 1]

/** Checks the leaders after 30 s of load, and that no leader swings in the next minute. */
async function assertAfter30s(
  weight: fc.Arbitrary<number>,
  check: (leaders: readonly number[], load: LoadModel, options: { nodes: number }) => void,
): Promise<void> {
  const situations = fc.record({
    nodes: fc.constantFrom(3, 6, 12),
    weights: fc.array(weight, { minLength: 8, maxLength: 24, size: 'max' }),
    writeFraction: fc.constantFrom(0.1, 1),
    reportDelayMs: fc.nat(300),
    seed: fc.nat(),
  })
  await fc.assert(
    fc.property(situations, ({ weights, writeFraction, ...rest }) => {
      const load = closedLoop(rest.nodes, weights, writeFraction)
      const options = { ...rest, shards: weights.length }
      const world = started(load, options)
      world.run(30_000)
      check(world.leaders, load, options)
      world.run(60_000)
      expect(Math.max(...world.moves)).toBeLessThanOrEqual(3)
    }),
    { numRuns: runsOf(12) },
  )
}

const rateOf = (load: LoadModel, leaders: readonly number[]): number => sum(load(leaders, 0).rates)

it('with equal shards, auto reaches 0.9 of the rates of even and together', async () => {
  await assertAfter30s(fc.constant(1), (leaders, load, options) => {
    for (const rule of ['even', 'together'] as const)
      expect(rateOf(load, leaders)).toBeGreaterThan(
        0.9 * rateOf(load, started(load, { ...options, rule }).leaders),
      )
  })
}, 60_000)

// The planner swaps no shards, so a placement by counts may be better by chance.
it('with uneven shards, auto reaches 0.8 of the rate that any further transfer would give', async () => {
  await assertAfter30s(fc.constantFrom(1, 1, 1, 1, 2, 3, 20), (leaders, load, { nodes }) => {
    const next = leaders.flatMap((_, shard) =>
      votersAmong(nodes)(shard).map((to) => rateOf(load, leaders.with(shard, to))),
    )
    expect(rateOf(load, leaders)).toBeGreaterThan(0.8 * Math.max(...next))
  })
}, 60_000)

it.each([0.1, 1])(
  'a saturated node spreads equal shards within 12 s and for good, with a write fraction of %d',
  (writeFraction) => {
    const world = started(closedLoop(3, EQUAL, writeFraction))
    expect(movesDuring(world, 12_000)).toBe(5)
    expect(world.counts().toSorted((one, other) => one - other)).toEqual([2, 3, 3])
    expect(movesDuring(world, 400_000)).toBe(0)
  },
)

it.each([0, 1])('two hot shards are separated first, with a write fraction of %d', (writeFraction) => {
  const world = started(closedLoop(3, [1, 1, 1, 1, 1, 1, 200, 200], writeFraction))
  expect(movesDuring(world, 60_000)).toBe(1)
  expect(world.leaders[6]).not.toBe(world.leaders[7])
})

it('one hot shard stays, and other shards leave its node', () => {
  const world = started(closedLoop(3, ONE_HOT, 0.1))
  world.run(30_000)
  expect(world.moves[0]).toBe(0)
  expect(world.counts()[0]).toBeLessThanOrEqual(2)
  expect(movesDuring(world, 400_000)).toBe(0)
})

it('a node that is busy with other work receives no leader', () => {
  const load = steadyLoad(3, 2)
  const world = started((leaders) => ({ ...load(leaders, 0), busy: [2, 2, 0.5] }))
  world.run(60_000)
  expect(world.counts()).toEqual([4, 0, 4])
})

it('a loaded node makes room for a busy node that shares shards with no other node', () => {
  const world = new LeaderWorld({
    rule: 'auto',
    nodes: 4,
    shards: 5,
    first: (shard) => (shard < 3 ? 0 : 1),
    voters: (shard) => (shard < 3 ? [0, 1] : [1, 2, 3]),
    load: steadyLoad(4, 1.6),
  })
  world.run(60_000)
  expect(Math.max(...world.counts())).toBe(2)
})

it('no leader moves when the rates of all shards rise and fall together', () => {
  const world = started((leaders, nowMs) => {
    const load = closedLoop(3, EQUAL, 0.1)(leaders, nowMs)
    return { ...load, rates: load.rates.map((rate) => (nowMs % 14_000 < 7_000 ? rate : 2 * rate)) }
  })
  world.run(30_000)
  expect(movesDuring(world, 300_000)).toBe(0)
})

it('leaders move rarely if the busiest shard changes every 5 s', () => {
  const world = started((leaders, nowMs) => {
    const busiest = (3 * Math.floor(nowMs / 5_000)) % EQUAL.length
    return closedLoop(3, EQUAL.with(busiest, 4), 0.1)(leaders, nowMs)
  })
  world.run(330_000)
  expect(movesDuring(world, 300_000)).toBeLessThan(5 * EQUAL.length)
})

it('bursts of 3 s move no leader', () => {
  const world = started((leaders, nowMs) => steadyLoad(3, nowMs % 15_000 < 3_000 ? 2 : 0.1)(leaders, nowMs))
  expect(movesDuring(world, 400_000)).toBe(0)
})

it('a node sheds nothing after its load has ended, although its average is still high', () => {
  const world = started((leaders, nowMs) => steadyLoad(3, nowMs < 4_600 ? 2 : 0.1)(leaders, nowMs))
  expect(movesDuring(world, 30_000)).toBe(0)
})

it('leaders stay spread during pauses of the load, and gather after its end', () => {
  const world = started((leaders, nowMs) =>
    steadyLoad(3, nowMs < 400_000 && nowMs % 60_000 < 20_000 ? 3 : 0.1)(leaders, nowMs),
  )
  expect(movesDuring(world, 400_000)).toBe(5)
  world.run(400_000)
  expect(world.counts()).toContain(8)
})

it('nodes that share a saturated machine keep their leaders together', () => {
  expect(movesDuring(started(closedLoop(3, EQUAL, 1), { sharedCpus: 2 }), 60_000)).toBe(0)
})

it('if spreading saturates a shared machine, the leaders gather again and stay for minutes', () => {
  const load: LoadModel = (leaders) => ({
    ...steadyLoad(3, 1)(leaders, 0),
    busy: [0, 1, 2].map((node) => (leaders.includes(node) ? 1 : 0.1)),
  })
  const world = started(load, { sharedCpus: 2 })
  expect(movesDuring(world, 60_000)).toBeGreaterThan(0)
  expect(world.counts()).toContain(8)
  expect(movesDuring(world, 200_000)).toBe(0)
})
