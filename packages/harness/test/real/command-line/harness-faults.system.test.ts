// Real processes, disks and networks under the faults that harness.system.test.ts leaves out.
import path from 'node:path'
import { beforeAll, describe, it, vi } from 'vitest'
import { ensurePackages } from '../../../src/shared/os/debian-package.ts'
import { etcd } from '../../../src/real/store/etcd.ts'
import {
  type Cell,
  installPrograms,
  run,
  RUNS_AT_ONCE,
  testCells,
  TIMEOUT_MS,
} from '../../support/run-harness.ts'
import { INSTALL_MS_MAX } from '../../support/skip.ts'

vi.setConfig({ maxConcurrency: RUNS_AT_ONCE })

const examples = path.resolve(import.meta.dirname, '../../../../../docs/examples/harness')

beforeAll(() => {
  installPrograms()
  if (process.env['CI'] === 'true') ensurePackages([etcd], true)
}, INSTALL_MS_MAX)

const cells: readonly Cell[] = [
  ['full, slow and failing disks', 'cas', 'full-disk,slow-sync,failing-sync'],
  ['bit rot and wiped disks', 'register', 'bit-rot,wipe'],
  ['a kill of all nodes at once (A2)', 'mixed', 'outage'],
  ['an outage of one node while the log is compacted (C11, C16)', 'cas,scan', 'away'],
  ['network delay, limited bandwidth and packet loss', 'fills', 'delay,loss,resets,bandwidth'],
  ['wrong clocks', 'deadlines', 'clock'],
  ['a custom workload and a custom nemesis', `${examples}/tickets.mjs`, `${examples}/stutter.mjs`],
]

describe('real processes under rarer faults', () => {
  testCells(cells)

  it.concurrent(
    'a single node keeps its guarantees under power loss (B11)',
    { timeout: TIMEOUT_MS },
    async (context) => {
      await run(context, 'ok', '--nodes', '1', '--workload', 'register', '--nemesis', 'power-loss')
    },
  )

  it.concurrent(
    "the manual's example of a store passes under crashes",
    { timeout: TIMEOUT_MS },
    async (context) => {
      await run(
        context,
        'ok',
        '--system',
        `${examples}/etcd.mjs`,
        '--workload',
        'register,cas',
        '--nemesis',
        'crash',
      )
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
