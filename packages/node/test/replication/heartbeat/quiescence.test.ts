// Quiet groups are stepped less often. These tests check that nobody can tell the difference.
import * as fc from 'fast-check'
import { describe, expect, test, vi } from 'vitest'
import { propertySeed } from '../../../../../scripts/property-runs.ts'
import { type Fault, NODES, QuietWorld } from '../../support/quiet-world.ts'

// Each run plays two worlds, which takes long on a busy machine.
vi.setConfig({ testTimeout: 120_000 })

const RUN_MS = 8_000

/**
 * `QUIET_RUNS=2000 PROPERTY_SEED=7` makes more and other runs by hand. The default seed reaches a leader that loses an append after it
 * was not stepped for longer than CheckQuorum allows.
 */
const numRuns = Number(process.env['QUIET_RUNS'] ?? 40)
const firstSeed = propertySeed(-25245210)

const kinds = [
  'cut',
  'pause',
  'propose',
  'read',
  'transfer',
  'reconnect',
  'change',
  'install',
  'stepDown',
] as const
const weights: Readonly<Record<(typeof kinds)[number], number>> = {
  cut: 6,
  pause: 2,
  propose: 8,
  read: 8,
  transfer: 2,
  reconnect: 3,
  change: 1,
  install: 1,
  stepDown: 1,
}

const fault: fc.Arbitrary<Fault> = fc.record({
  kind: fc.oneof(...kinds.map((kind) => ({ weight: weights[kind], arbitrary: fc.constant(kind) }))),
  at: fc.integer({ min: 500, max: RUN_MS - 1_000 }),
  node: fc.nat(NODES - 1),
  other: fc.nat(NODES - 1),
  group: fc.integer({ min: 1, max: 3 }),
  ms: fc.integer({ min: 1, max: 1_500 }),
})

const scenario = fc.record({
  seed: fc.nat(),
  lossy: fc.boolean(),
  faults: fc.array(fault, { minLength: 10, maxLength: 80, size: 'max' }),
})

interface Scenario {
  readonly seed: number
  readonly lossy: boolean
  readonly faults: readonly Fault[]
}

function play({ seed, lossy, faults }: Scenario, lazy: boolean): QuietWorld {
  const world = new QuietWorld(seed, lazy, 3, lossy ? 0.1 : 0)
  for (const each of faults) world.plan(each)
  world.run(RUN_MS)
  return world
}

describe('quiesced groups', () => {
  test('quiesced groups vote, lead, commit, read and step down exactly as groups that process every heartbeat', async () => {
    const seen = { steps: [0, 0], elections: 0, reads: 0 }
    await fc.assert(
      fc.property(scenario, (given) => {
        const eager = play(given, false)
        const lazy = play(given, true)
        expect([...lazy.trace]).toEqual([...eager.trace])
        expect(lazy.facts()).toEqual(eager.facts())
        seen.steps = [(seen.steps[0] ?? 0) + lazy.steps, (seen.steps[1] ?? 0) + eager.steps]
        const lines = [...lazy.trace.values()].flat()
        seen.elections += lines.filter((line) => line.includes('"role":"leader"')).length
        seen.reads += lines.filter((line) => line.includes('"tag"')).length
      }),
      { numRuns, seed: firstSeed },
    )
    // A comparison of nothing would prove nothing, so these are the least numbers.
    expect(seen.elections).toBeGreaterThan(numRuns * 3)
    expect(seen.reads).toBeGreaterThan(numRuns)
    expect(seen.steps[0]).toBeLessThan((seen.steps[1] ?? 0) / 2)
  })

  test('the age that a quiesced replica reports for stale reads is never contradicted by a commit elsewhere', async () => {
    const ages: number[] = []
    await fc.assert(
      fc.property(scenario, (given) => {
        for (const age of play(given, true).ages) ages.push(age)
      }),
      { numRuns, seed: firstSeed },
    )
    expect(ages.length).toBeGreaterThan(numRuns * 100)
    expect(ages.toSorted((left, right) => left - right)[ages.length >> 1]).toBeLessThan(200)
  })

  test('rule 6: the answer to a read round never confirms a read that misses a commit, and renews no lease', async () => {
    let reads = 0
    await fc.assert(
      fc.property(scenario, (given) => {
        const steady = Array.from({ length: RUN_MS / 20 }, (_, step) =>
          [0, 1, 2].map((node): Fault => {
            const kind = step % 4 === 0 ? 'propose' : 'readRound'
            return { kind, at: step * 20 + node, node, other: 0, group: 1, ms: 1 }
          }),
        )
        reads += play({ ...given, faults: [...given.faults, ...steady.flat()] }, true).readRoundReads
      }),
      { numRuns: Math.ceil(numRuns / 8), seed: firstSeed },
    )
    expect(reads).toBeGreaterThan(numRuns * 20)
  })

  test('the groups of an idle cluster are not stepped at all, however many there are', () => {
    const world = new QuietWorld(7, true, 40, 0)
    world.run(3_000)
    const before = world.steps
    world.run(13_000)
    expect(world.steps).toBe(before)
    for (let group = 1; group <= 40; group += 1) expect(world.leaders(group)).toHaveLength(1)
  })

  test('A15: a quiesced leader whose followers fall silent steps down within the CheckQuorum timeout', () => {
    const world = new QuietWorld(7, true, 5, 0)
    world.run(3_000)
    const [leader] = world.leaders(1)
    if (leader === undefined) throw new Error('nobody leads')
    const id = leader.incarnation % 10
    for (const other of [0, 1, 2])
      world.plan({ kind: 'cut', at: 3_000, node: other, other: id, group: 1, ms: 60_000 })
    world.run(3_500)
    expect(world.leaders(1)).toContain(leader)
    world.run(3_720)
    expect(leader.raft.role).not.toBe('leader')
  })
})
