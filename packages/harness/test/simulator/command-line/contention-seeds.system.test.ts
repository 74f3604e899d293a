// More seeds of the workload in which programs contend with every other kind of log entry.
import { expect, it } from 'vitest'
import { simulateBeforeAll } from '../../support/simulated-seeds.ts'

const common = { workload: 'contention', seconds: 4, faults: ['transfer', 'members'] }
const jobs = Array.from({ length: 24 }, (_, at) => ({
  ...common,
  seed: at + 1,
  ...(at % 2 === 0 ? { shards: 1 } : { shards: 2, slotMoves: true }),
}))
const resultOf = simulateBeforeAll(jobs)

it.each(jobs)('in seed $seed, every program has read the state at its place in the log', (job) => {
  expect(resultOf(job).workloads['contention']).toBeGreaterThan(0)
})

it.each([
  'sections run ahead',
  'reads of unapplied changes',
  'reads of expired entries',
  'skipped attempts checked',
  'version ranges checked',
  'contended programs in doubt',
  'contended WATCH held',
  'contended locks taken',
  'sessions closed amid programs',
  'bundles',
  'evictions',
  'expiries',
  'slotsMoved',
  'transfer',
  'members',
])('the seeds together count some %s', (name) => {
  const counts = jobs.map((job) => {
    const { tally, faults, evictions, expiries, slotsMoved } = resultOf(job)
    const counted: Record<string, number> = { ...tally, ...faults, evictions, expiries, slotsMoved }
    return counted[name] ?? 0
  })
  expect(Math.max(...counts)).toBeGreaterThan(0)
})
