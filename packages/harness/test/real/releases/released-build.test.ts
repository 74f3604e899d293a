// The harness loads two modules of another checkout by their paths, so no compiler notices when they move.
import { existsSync } from 'node:fs'
import { expect, test } from 'vitest'
import { checkout } from '../../../src/real/install/package.ts'
import { releaseIn } from '../../../src/real/releases/released-build.ts'
import { loadBuild } from '../../../src/simulator/cluster/other-build.ts'

test("the clients and the simulated machine of today's checkout are found", async () => {
  expect(existsSync(releaseIn(checkout, 'today').loadRun)).toBe(true)
  expect((await loadBuild(checkout)).Machine.name).toBe('SimulatedMachine')
})
