// Real processes, disks and networks under every fault that the harness has. `npm run harness -- matrix` is the long version.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { beforeAll, describe, expect, it, type TestContext, vi } from 'vitest'
import { needPrograms } from '../src/process/debian-package.ts'
import { nemeses } from '../src/nemesis/nemeses.ts'
import { quorateUnsynced } from '../src/store/quorate-controls.ts'
import { runBuilt } from './run-built.ts'
import { INSTALL_MS_MAX, skipIfLacking } from './skip.ts'

// Most of the time a run waits. With more than two at once, elections would come from the load alone.
vi.setConfig({ maxConcurrency: 2 })

const examples = path.resolve(import.meta.dirname, '../../../docs/examples/harness')
/** The least. A run goes on until each nemesis has struck, and all copies are complete again. */
const SECONDS = '5'
const TIMEOUT_MS = 240_000

/** Runs the harness and expects this verdict. */
async function run(context: TestContext, verdict: string, ...flags: string[]): Promise<void> {
  const out = mkdtempSync(path.join(tmpdir(), 'quorate-harness-test-'))
  const ended = await runBuilt('main-harness', 'run', '--time', SECONDS, '--out', out, ...flags)
  skipIfLacking(context, ended)
  expect(ended.output).toContain(`verdict: ${verdict}`)
  rmSync(out, { recursive: true, force: true })
}

// Two runs cannot install packages at the same time.
beforeAll(() => {
  const namespaces = { name: 'namespaces', packages: { iproute2: 'ip' } }
  if (process.env['CI'] === 'true') needPrograms([namespaces, quorateUnsynced, ...nemeses], true)
}, INSTALL_MS_MAX)

type Cell = readonly [what: string, workload: string, nemesis: string]

/** Each nemesis and each workload is in one of these or of those below. */
const cells: readonly Cell[] = [
  ['nodes that are killed or stand still (D2)', 'register,counter,windows,combined', 'crash,pause'],
  ['all nodes killed at once (A2)', 'mixed', 'outage'],
  ['a node that missed the compacted log (C11, C16)', 'cas,scan', 'away'],
  ['networks that are cut', 'set,readers', 'partition'],
  ['networks that are slow, narrow and lose packets', 'fills', 'delay,loss,resets,bandwidth'],
  ['power that is lost, on one machine, some or all (G5, D9)', 'register,counter', 'power-loss'],
  ['disks that are full, slow or fail', 'cas', 'full-disk,slow-sync,failing-sync'],
  ['disks that rot or are wiped', 'register', 'bit-rot,wipe'],
  ['clocks that are wrong', 'deadlines', 'clock'],
  ['a workload and a nemesis of one’s own', `${examples}/tickets.mjs`, `${examples}/stutter.mjs`],
]

/** These workloads find elections that no fault explains, so that nothing else may take their time. */
const alone: readonly Cell[] = [
  ['replicas and slots that move, beside large values', 'large', 'members,slots'],
  ['more clients than can be served', 'overload', 'pause'],
]

describe('a cluster of real processes keeps its promises under', () => {
  it.concurrent.for(cells)('%s', { timeout: TIMEOUT_MS }, async ([, workload, nemesis], context) => {
    await run(context, 'ok', '--workload', workload, '--nemesis', nemesis)
  })

  it.concurrent('loss of power, alone (B11)', { timeout: TIMEOUT_MS }, async (context) => {
    await run(context, 'ok', '--nodes', '1', '--workload', 'register', '--nemesis', 'power-loss')
  })

  it.concurrent('no syncs: what is lost is found', { timeout: TIMEOUT_MS }, async (context) => {
    await run(context, 'illegal', '--system', 'quorate-unsynced', '--nemesis', 'power-loss')
  })

  it.for(alone)('%s', { timeout: TIMEOUT_MS }, async ([, workload, nemesis], context) => {
    await run(context, 'ok', '--workload', workload, '--nemesis', nemesis)
  })
})
