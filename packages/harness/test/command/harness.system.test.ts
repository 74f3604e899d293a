// Real processes, disks and networks under every fault that the harness has. `npm run harness -- matrix` is the long version.
import path from 'node:path'
import { beforeAll, describe, it, vi } from 'vitest'
import { type Cell, installPrograms, run, TIMEOUT_MS } from '../support/run-harness.ts'
import { INSTALL_MS_MAX } from '../support/skip.ts'

// Most of the time a run waits. With more than two at once, elections would come from the load alone.
vi.setConfig({ maxConcurrency: 2 })

const examples = path.resolve(import.meta.dirname, '../../../../docs/examples/harness')

beforeAll(installPrograms, INSTALL_MS_MAX)

/** Each nemesis and each workload is in one of these, or in harness-load.system.test.ts. */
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
})
