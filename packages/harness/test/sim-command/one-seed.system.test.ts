// The simulator's example in `npm test`. simulation.system.test.ts has more seeds.
import { expect, it } from 'vitest'
import { runBuilt } from '../support/run-built.ts'

it('a simulated cluster keeps every guarantee under the faults of one seed', async () => {
  const { code, output } = await runBuilt('main-sim', '--seed', '7', '--time', '10')
  expect(output.trimEnd().split('\n').at(-1)).toBe('seed 7: ok')
  expect(code).toBe(0)
})
