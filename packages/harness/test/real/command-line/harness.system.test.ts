// Real processes, disks and networks under the most common faults. `npm run harness -- matrix` is the long version.
import { beforeAll, describe, vi } from 'vitest'
import { type Cell, installPrograms, RUNS_AT_ONCE, testCells } from '../../support/run-harness.ts'
import { INSTALL_MS_MAX } from '../../support/skip.ts'

vi.setConfig({ maxConcurrency: RUNS_AT_ONCE })

beforeAll(installPrograms, INSTALL_MS_MAX)

/** harness-faults.system.test.ts and harness-load.system.test.ts have the other nemeses. */
const cells: readonly Cell[] = [
  ['killed and paused nodes (D2)', 'register,counter,windows,combined', 'crash,pause'],
  ['network partitions', 'set,readers', 'partition'],
  ['power loss on one, some or all machines (G5, D9)', 'register,counter', 'power-loss'],
]

describe('real processes under faults', () => {
  testCells(cells)
})
