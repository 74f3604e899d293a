// These workloads fail at an election that no fault explains, so no other test may run beside them (scripts/test-tiers.ts).
import { beforeAll, describe, it } from 'vitest'
import { type Cell, installPrograms, run, TIMEOUT_MS } from '../../support/run-harness.ts'
import { INSTALL_MS_MAX } from '../../support/skip.ts'

beforeAll(installPrograms, INSTALL_MS_MAX)

const cells: readonly Cell[] = [
  ['replica and slot moves with large values', 'large', 'members,slots'],
  ['more clients than can be served', 'overload', 'pause'],
]

describe('real processes under load', () => {
  it.for(cells)(
    'a cluster of real processes keeps its guarantees under %s',
    { timeout: TIMEOUT_MS },
    async ([, workload, nemesis], context) => {
      await run(context, 'ok', '--workload', workload, '--nemesis', nemesis)
    },
  )
})
