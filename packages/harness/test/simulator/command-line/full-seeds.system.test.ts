// These seeds need the full 60 simulated seconds to reach their faults.
import { expect, it } from 'vitest'
import { simulateBeforeAll } from '../../support/simulated-seeds.ts'

const resultOf = simulateBeforeAll([
  { seed: 2, slotMoves: true },
  { seed: 3, slotMoves: true, isSlow: false },
  { seed: 1270, isSlow: false },
  { seed: 576, isSlow: false },
])

it('two seeds keep every guarantee while slots move and shards are added and removed', () => {
  expect(resultOf(2).slotsMoved + resultOf(3).slotsMoved).toBeGreaterThanOrEqual(10)
})

// A wiped node must not come back under its old identity (A11).
it('a seed with wiped nodes, membership changes and silent connections keeps every guarantee', () => {
  const { faults } = resultOf(1270)
  for (const kind of ['wipe', 'members', 'black-hole']) expect(faults[kind]).toBeGreaterThan(0)
})

it('a seed with old copies of directories, membership changes and clogged links keeps every guarantee', () => {
  const { faults } = resultOf(576)
  for (const kind of ['old-copy', 'members', 'swizzle', 'black-hole']) expect(faults[kind]).toBeGreaterThan(0)
})
