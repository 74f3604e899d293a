// Counts the JavaScript calls, allocated bytes and system calls of single operations. Unlike times, these hardly depend on the machine.
//
// One node leads all eight shards, and one client sends one operation at a time. The client of the Redis commands is ioredis. The tables
// show the client, the leader and the mean follower. A layer is a package, a library such as `ws`, or `Node.js` for Node's own modules.
// - Background work is subtracted. The nodes' clocks run 20 times slower, so that ticks are rare and a pause starts no election. Each
//   count of 128 operations is followed by a control of the same duration with 16, and the tables show the difference for one operation.
// - Calls come from V8's precise coverage, which does not see built-in functions or native code. The nodes run from the sources,
//   because the bundle does not tell a function's package.
// - Bytes come from V8's heap sampler, and exclude the contents of large buffers. Coverage turns the optimising compiler off, so a warm
//   node allocates less.
// - System calls are listed by name, for all threads. They need `strace` and the right to attach it; `--without-strace` omits them. If the
//   disk is busy, two writes sometimes share a sync.
import path from 'node:path'
import {
  checkRun,
  count,
  missingPackages,
  type NamedRun,
  printLine,
  progress,
  text,
  toggle,
} from '@quorate/harness'
import { besideFlag, selectSubjects } from '../full/subjects.ts'
import { oneOf } from '../list-flags.ts'
import { type Cost, layerSizes } from './costs.ts'
import { CONTROL_PERIOD, CountedCluster } from './counted-cluster.ts'
import { operationNames } from './operations.ts'
import { stracePackage } from './system-calls.ts'
import { functionTables, layerTable, systemCallTable, totalsTable } from './tables.ts'

export const operationCounts: NamedRun = checkRun({
  name: 'counts',
  about: 'count the calls, allocated bytes and system calls of one operation, by layer and process',
  flags: {
    only: text('comma-separated operations', operationNames.join()),
    beside: besideFlag,
    by: text(`the size of a layer: ${layerSizes.join(', ')}`, 'package'),
    top: count('list this many functions with the most calls, and with the most bytes', 0, 0),
    operations: count('operations of each kind that are counted', 128, CONTROL_PERIOD),
    shards: count('shards of the cluster', 8),
    withoutStrace: toggle('count no system calls'),
  },
  check: async ({ only, beside, by, top, operations, shards, withoutStrace }, directory) => {
    const chosen = only.split(',').map((name) => oneOf('--only', name, operationNames))
    const size = oneOf('--by', by, layerSizes)
    const { builds } = selectSubjects({ beside, only: undefined }, false)
    const usesStrace = !withoutStrace && hasStrace()
    const costs = new Map(chosen.map((operation): [typeof operation, Cost[]] => [operation, []]))
    for (const [index, build] of builds.entries()) {
      const options = { shards, operations, usesStrace }
      const cluster = await CountedCluster.start(build, path.join(directory, String(index)), options)
      try {
        for (const [operation, ofBuilds] of costs) {
          progress(`counting ${operation} in ${build.name}`)
          ofBuilds.push(await cluster.costOf(operation))
        }
      } finally {
        await cluster.stop()
      }
    }
    const tables = [...costs].flatMap(([operation, ofBuilds]) => [
      layerTable(operation, ofBuilds, size),
      ...(usesStrace ? [systemCallTable(operation, ofBuilds)] : []),
      ...(top > 0 ? functionTables(operation, ofBuilds, top) : []),
    ])
    printLine([...tables, totalsTable(costs)].join('\n\n'))
    if (beside !== undefined) printLine(`\nThe numbers in brackets are those of ${beside}.`)
    return []
  },
})

function hasStrace(): boolean {
  const isInstalled = missingPackages([{ name: 'counts', packages: stracePackage }]).length === 0
  if (!isInstalled) progress('NO SYSTEM CALLS ARE COUNTED: install strace')
  return isInstalled
}
