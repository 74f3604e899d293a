// The harness loads two modules of another checkout by their paths, so no compiler notices when they move.
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { checkout } from '../../../src/real/install/package.ts'
import { releaseIn } from '../../../src/real/releases/released-build.ts'
import { loadBuild } from '../../../src/simulator/cluster/other-build.ts'

test("the clients and the simulated machine of today's checkout are found", async () => {
  expect(existsSync(releaseIn(checkout, 'today').loadRun)).toBe(true)
  expect((await loadBuild(checkout)).Machine.name).toBe('SimulatedMachine')
})

test('the clients and the simulated machine are found in the layout of 0.10.0', async () => {
  const old = mkdtempSync(path.join(tmpdir(), 'quorate-layout-'))
  onTestFinished(() => rmSync(old, { recursive: true }))
  const files = {
    'package.json': '{ "type": "module" }',
    'harness/dist/process/load-run.js': '',
    'harness/dist/simulation/simulated-machine.js': 'export const SimulatedMachine = class Old {}',
    'state-machine/dist/shard-machine.js': 'export class ShardMachine {}',
  }
  for (const [name, text] of Object.entries(files)) {
    const file = path.join(old, 'packages', name)
    mkdirSync(path.dirname(file), { recursive: true })
    writeFileSync(file, text)
  }
  expect(existsSync(releaseIn(old, 'old').loadRun)).toBe(true)
  expect((await loadBuild(old)).Machine.name).toBe('Old')
})
