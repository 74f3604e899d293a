// The simulator's examples in `npm test`. simulation.system.test.ts has more seeds.
import { expect, it } from 'vitest'
import { runBuilt } from '../../support/run-built.ts'

it('a simulated cluster keeps every guarantee under the faults of one seed', async () => {
  const { code, output } = await runBuilt('main-sim', '--seed', '7', '--time', '10', '--old', 'on')
  expect(output).toContain('age: counters near 2^31, clocks near 24.8 days, logs near segment 2^21')
  expect(output).toMatch(
    /crossed: indexes, .*versions, .*sequences, request ids, .*segments, node clocks, client clocks/,
  )
  expect(output.trimEnd().split('\n').at(-1)).toBe('seed 7: ok')
  expect(code).toBe(0)
})

it('the plain Redis port shows no part of a command, a pipeline or a flush under the faults of one seed', async () => {
  const flags = '--workload whole-commands --time 2 --shards 2 --slot-moves --value-files on --seeds 1..1'
  const { code, output } = await runBuilt('main-sim', ...flags.split(' '))
  expect(output).toMatch(/audits of over 1,000 keys [1-9].*ordered pipelines [1-9].*atomic flushes [1-9]/)
  expect(code).toBe(0)
})
