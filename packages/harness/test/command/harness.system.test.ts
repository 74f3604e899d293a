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
  ['killed and paused nodes (D2)', 'register,counter,windows,combined', 'crash,pause'],
  ['a kill of all nodes at once (A2)', 'mixed', 'outage'],
  ['an outage of one node while the log is compacted (C11, C16)', 'cas,scan', 'away'],
  ['network partitions', 'set,readers', 'partition'],
  ['network delay, limited bandwidth and packet loss', 'fills', 'delay,loss,resets,bandwidth'],
  ['power loss on one, some or all machines (G5, D9)', 'register,counter', 'power-loss'],
  ['full, slow and failing disks', 'cas', 'full-disk,slow-sync,failing-sync'],
  ['bit rot and wiped disks', 'register', 'bit-rot,wipe'],
  ['wrong clocks', 'deadlines', 'clock'],
  ['a custom workload and a custom nemesis', `${examples}/tickets.mjs`, `${examples}/stutter.mjs`],
]

describe('real processes under faults', () => {
  it.concurrent.for(cells)(
    'a cluster of real processes keeps its guarantees under %s',
    { timeout: TIMEOUT_MS },
    async ([, workload, nemesis], context) => {
      await run(context, 'ok', '--workload', workload, '--nemesis', nemesis)
    },
  )

  it.concurrent(
    'a single node keeps its guarantees under power loss (B11)',
    { timeout: TIMEOUT_MS },
    async (context) => {
      await run(context, 'ok', '--nodes', '1', '--workload', 'register', '--nemesis', 'power-loss')
    },
  )

  it.concurrent(
    'the harness finds lost writes after a power loss if the nodes do not sync',
    { timeout: TIMEOUT_MS },
    async (context) => {
      await run(context, 'illegal', '--system', 'quorate-unsynced', '--nemesis', 'power-loss')
    },
  )
})
