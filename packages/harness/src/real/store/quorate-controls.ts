// Negative controls: variants of this build that each break one guarantee, which the harness must detect. The product itself has no switch
// to break them.
import path from 'node:path'
import { checkout } from '../install/package.ts'
import { readMutants } from '../../shared/mutation/mutant-file.ts'
import { WorkspaceCopy } from '../../shared/mutation/workspace-copy.ts'
import { quorateStore } from './quorate.ts'
import type { Store } from '../../shared/store/store.ts'

export const quorateUnsynced: Store = {
  ...quorateStore({
    name: 'quorate-unsynced',
    about: 'negative control: this build with fsync disabled',
    environment: { LD_PRELOAD: 'libeatmydata.so' },
  }),
  packages: { eatmydata: 'eatmydata' },
}

/**
 * Both mutants are needed. With only the first, stale reads would be rare, because an isolated leader steps down before clients can write
 * to its successor.
 */
const STALE_READ_MUTANTS = [
  'a leader answers reads that nobody has confirmed',
  'a leader that hears of nobody leads on',
]
let launcher: string | undefined

export const quorateStale: Store = {
  ...quorateStore({
    name: 'quorate-stale',
    about: 'negative control: this build with leaders that serve reads without a quorum',
  }),
  prepare: async () => {
    const mutants = readMutants(path.join(checkout, 'packages/harness/mutants'))
    // The copy is removed when this process exits.
    const copy = new WorkspaceCopy(checkout)
    for (const name of STALE_READ_MUTANTS) {
      const mutant = mutants.find((one) => one.name === name)
      if (mutant === undefined) throw new Error(`unknown mutant "${name}"`)
      await copy.apply(mutant)
    }
    copy.package()
    launcher = path.join(copy.directory, 'packages/cli/bin/quorate.js')
  },
  command: (machine, machines) => {
    if (launcher === undefined) throw new Error('call `prepare` first to create the build')
    return quorateStore({ launcher }).command(machine, machines)
  },
}
