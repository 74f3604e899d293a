import path from 'node:path'
import { expect, it, vi } from 'vitest'
import { defaultTenant } from '../../../src/shared/workload/tenant.ts'
import { runBuilt } from '../../support/run-built.ts'
import { simulateBeforeAll } from '../../support/simulated-seeds.ts'

// The slow tier runs this file in the background, where it gets only the time that other tests leave.
vi.setConfig({ testTimeout: 900_000 })

const tickets = path.resolve(import.meta.dirname, '../../../../../docs/examples/harness/tickets.mjs')

/** Simulated seconds of load. The nightly tier sets SIM_SECONDS=60, the usual length of a run. */
const seconds = Number(process.env['SIM_SECONDS'] ?? 10)
const time = ['--time', `${seconds}`]
/** They begin at seed 2, which draws four workloads. The nightly tier sets SIM_TWICE=3. */
const seedsRunTwice = Number(process.env['SIM_TWICE'] ?? 1)

const large = {
  seconds: 4,
  shards: 2,
  large: true,
  isSlow: false,
  workload: 'scripts,queues',
  ...defaultTenant,
}

const earlyMove = JSON.stringify({
  do: 'change',
  change: { shards: { do: 'move', to: 1, slots: [229, 882, 4_292, 4_755, 5_715] }, maxPauseMs: 300 },
})

const resultOf = simulateBeforeAll([
  { seed: 58, seconds: Math.max(seconds, 20), plans: true, workload: tickets },
  { seed: 59, seconds, plans: true },
  { seed: 1, seconds: 3, shards: 3, isSlow: false, grow: true },
  {
    seed: 6186,
    seconds,
    slotMoves: true,
    isSlow: false,
    schedule: `0.010 slots node=n2 for=1586 operation=${earlyMove}`,
  },
  { seed: 1001, seconds: 10, shards: 1, near: true, workload: 'locks' },
  { seed: 4, ...large, slotMoves: true, near: true },
  { seed: 13, ...large, slotMoves: true },
])

it('simulated seeds keep every guarantee, and each gives the same trace when it runs twice', async () => {
  const { code, output } = await runBuilt(
    'main-sim',
    '--seeds',
    `2..${1 + seedsRunTwice}`,
    '--jobs',
    '2',
    '--twice',
    ...time,
  )
  expect(output).toContain('verdict: ok')
  expect(output).toContain(`${seedsRunTwice} seeds twice: equal traces`)
  expect(code).toBe(0)
})

it.each([58, 59])(
  'the cluster converges to its plan after operators have changed the plan repeatedly (seed %i)',
  (seed) => {
    expect(resultOf(seed).faults['plan']).toBeGreaterThanOrEqual(3)
  },
)

it('joins and drains end with uneven shards, although a new node dies during its copy', () => {
  expect(resultOf(1).tally).toMatchObject({
    'runs with uneven shards': 1,
    'runs that drained a node which died during its copy': 1,
    'runs with completed drains': 1,
  })
})

it('a custom workload for real processes runs unchanged in the simulator', () => {
  expect(resultOf(58).workloads['tickets']).toBeGreaterThan(100)
})

it('near caches and locks keep every guarantee while their clients are paused', () => {
  expect(resultOf(1001).barrierWaits).toBeGreaterThanOrEqual(20)
  expect(resultOf(1001).workloads['locks']).toBeGreaterThan(0)
})

it('in two seeds with large programs, nobody sees half a program, no job is lost and no reply stays in rows', () => {
  const [first, second] = [resultOf(4).tally, resultOf(13).tally]
  for (const name of [
    'turns during partial apply',
    'crashes during partial apply',
    'groups scanned',
    'groups watched',
    'queue elements popped',
    'bundles of several slots',
    'bundles with ordered programs',
    'shared reads',
  ])
    expect((first[name] ?? 0) + (second[name] ?? 0), name).toBeGreaterThan(0)
})

it("a slot move to a shard that is not initialized yet does not block that shard's initialization", () => {
  expect(resultOf(6186).schedule.map(({ kind }) => kind)).toEqual(['slots'])
})
