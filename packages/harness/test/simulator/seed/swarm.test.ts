// What a seed draws for its run, with and without the kinds of faults that somebody has to ask for.
import { isPinnedDatabase, prefixOf } from '@quorate/redis-commands'
import { slotOf } from '@quorate/protocol'
import { expect, it } from 'vitest'
import type { RunOverrides } from '../../../src/simulator/seed/run-plan.ts'
import { drawWorkloads, planRun } from '../../../src/simulator/seed/swarm.ts'
import { fills } from '../../../src/shared/workload/fills.ts'
import { longKeys } from '../../../src/shared/workload/long-keys.ts'
import { tracking } from '../../../src/shared/workload/tracking.ts'
import { transfers } from '../../../src/shared/workload/transfers.ts'
import { wholeCommands } from '../../../src/shared/workload/whole-commands.ts'

const SEEDS = Array.from({ length: 50 }, (_, index) => index + 1)

it('plan changes add self-healing and a spare node to a simulated run, and change nothing else', () => {
  for (const seed of SEEDS) {
    const plain = planRun(seed)
    const { operatorPauseMsMean, spares, settings, ...rest } = planRun(seed, { plans: true })
    expect(operatorPauseMsMean).toBeGreaterThan(0)
    expect(spares).toBeGreaterThan(0)
    expect(settings.replaceAfterMs).toBeGreaterThan(0)
    expect({ ...rest, spares: plain.spares, settings: plain.settings }).toEqual(plain)
  }
})

it('near caches change nothing else in a simulated run, and some seeds enable them by default', () => {
  const hasNear = (seed: number): boolean => planRun(seed).clientFaultPauseMsMean !== undefined
  for (const seed of SEEDS.filter((one) => !hasNear(one))) {
    const { clientFaultPauseMsMean, ...rest } = planRun(seed, { near: true })
    expect(clientFaultPauseMsMean).toBeGreaterThan(0)
    expect(rest).toEqual(planRun(seed))
  }
  // Mutants try the first twelve seeds.
  expect(SEEDS.slice(0, 12).filter(hasNear)).toEqual([4, 9])
  // Tests and pages name these seeds for other reasons.
  expect([58, 59, 576, 1_270, 6_186].filter(hasNear)).toEqual([])
})

it('half of the seeds have slow networks and disks, in zones or regions, with or without reliable streams', () => {
  const plans = Array.from({ length: 400 }, (_, seed) => planRun(seed))
  const slow = plans.flatMap(({ geography, climate }) =>
    geography === undefined ? [] : [{ ...geography, climate }],
  )
  expect(slow.length / plans.length).toBeCloseTo(0.5, 1)
  expect(new Set(slow.map(({ kind, climate }) => `${kind} ${climate.loss > 0}`)).size).toBe(4)
  for (const { kind, linkDelays, syncMs } of slow) {
    const longestMs = Math.max(...Object.values(linkDelays['n1'] ?? {}))
    expect(longestMs >= 6).toBe(kind === 'regions')
    expect(Math.min(...Object.values(syncMs))).toBeGreaterThanOrEqual(1)
  }
})

it('half of the seeds start old, near 2^31 or 2^32, and the age changes nothing else in the plan', () => {
  const ages = Array.from({ length: 400 }, (_, seed) => planRun(seed).age?.bits)
  for (const bits of [31, 32])
    expect(ages.filter((one) => one === bits).length / ages.length).toBeCloseTo(0.25, 1)
  for (const seed of SEEDS) {
    const { age, ...rest } = planRun(seed, { isOld: true })
    expect(age?.hasOldLogs).toBe(true)
    expect(rest).toEqual(planRun(seed, { isOld: false }))
  }
})

it('requested faults join the drawn ones, and changes of members get a fourth node', () => {
  for (const seed of SEEDS) {
    const { faults, nodes, spares } = planRun(seed, { faults: ['disk-full', 'members'] })
    expect(new Set(faults)).toEqual(new Set([...planRun(seed).faults, 'disk-full', 'members']))
    expect(nodes + spares).toBeGreaterThan(3)
  }
})

const mixOf = (seed: number, overrides?: RunOverrides): string[] =>
  drawWorkloads(seed, planRun(seed, overrides), overrides).map(({ workload }) => workload.name)

it('every seed runs `combined`, plus its own random mix of the other workloads', () => {
  for (const seed of SEEDS) expect(mixOf(seed)[0]).toBe('combined')
  const drawn = new Set(SEEDS.flatMap((seed) => mixOf(seed)))
  expect([...drawn]).toEqual(expect.arrayContaining(['fills', 'windows', 'set', 'transfers']))
  expect(drawn).not.toContain('overload')
  expect(new Set(SEEDS.map((seed) => mixOf(seed).join())).size).toBeGreaterThan(4)
})

it('a run with --cache includes the fills workload, and no workload that cannot check evictions', () => {
  for (const seed of SEEDS) {
    expect(planRun(seed, { cache: true }).maxBytes).toBeGreaterThan(0)
    expect(mixOf(seed, { cache: true })).toContain('fills')
    expect(mixOf(seed, { cache: true })).not.toContain('transfers')
  }
})

it('a requested workload runs once in every seed, without eviction if the workload requires that', () => {
  const overrides = { workloads: [transfers] }
  for (const seed of SEEDS) {
    expect(planRun(seed, overrides).maxBytes).toBe(0)
    expect(mixOf(seed, overrides).filter((name) => name === 'transfers')).toHaveLength(1)
  }
})

it('a workload from a module replaces a randomly drawn workload of the same name', () => {
  const copy = { ...fills }
  const overrides = { cache: true, workloads: [copy] }
  const named = drawWorkloads(1, planRun(1, overrides), overrides).filter(
    ({ workload }) => workload.name === 'fills',
  )
  expect(named).toHaveLength(1)
  expect(named[0]?.workload).toBe(copy)
})

it('seeds of a Redis workload draw every combination of token and kind of database', () => {
  const kinds = Array.from({ length: 200 }, (_, seed) => {
    const { hasPrefixToken, database = -1 } = planRun(seed, { workloads: [tracking] }).tenant ?? {}
    return [hasPrefixToken, database === 0 ? 'shared' : isPinnedDatabase(database)].join()
  })
  expect(new Set(kinds).size).toBe(6)
  expect(planRun(1).tenant).toBeUndefined()
})

it('a flag fixes one part of the tenant, and the faults move the slot of a pinned database', () => {
  for (const seed of SEEDS) {
    const { tenant } = planRun(seed, { workloads: [tracking] })
    const forced = planRun(seed, { workloads: [tracking], database: 19 })
    expect(forced.tenant).toEqual({ ...tenant, database: 19 })
    expect(forced.programSlots).toContain(slotOf(prefixOf(19)))
  }
})

it('an upgrade demands no large programs of a workload at the plain port, which cannot send them', () => {
  for (const seed of SEEDS)
    expect(
      planRun(seed, { workloads: [wholeCommands, longKeys], upgrade: true }).largeProgramShare,
    ).toBeUndefined()
})
