import { expect, it } from 'vitest'
import { runBuilt } from '../../support/run-built.ts'

it('only one of two processes that open an empty directory at once gets it, even from different containers', async () => {
  const { code, output } = await runBuilt('main-harness', 'run', 'open-race', '--rounds', '12')
  expect(output).toContain('verdict: ok')
  // Outside of CI plain processes are enough: they find each other by the names of processes too.
  const isPlain = output.includes('PID namespaces are unavailable')
  expect(isPlain && process.env['CI'] === 'true').toBe(false)
  expect(code).toBe(0)
}, 120_000)
