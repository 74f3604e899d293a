// Compares the hit rate of a real node on an access trace with that of other policies (docs/contributing/performance.md, "A large cache").
//
// The replay reads each key, and writes it after a miss. The first fifth of the trace is not counted. The node has one shard, and its
// values are as large as `--entries` of them need to fill it. It runs with all entries in memory, and with an eighth. S3-FIFO appears
// twice, because implementations promote a key after one hit or after two. libfaketime makes Valkey's clock 500 times as fast, so the
// result of `allkeys-lfu` depends on the speed of the replay.
//
// A trace has one key on each line, as UTF-8 or as UTF-16 with a byte-order mark, plain or compressed with gzip.
import {
  checkRun,
  count,
  fakeTime,
  findLibrary,
  HarnessUsageError,
  type NamedRun,
  progress,
  toggle,
} from '@quorate/harness'
import { ResultTable } from '../result-table.ts'
import { selectSubjects, subjectFlags } from '../full/subjects.ts'
import { lru, optimum, s3Fifo } from './policies.ts'
import { type ReplayResult, simulate } from './replay.ts'
import { type ReplayPlan, replayOnNode, replayOnValkey } from './servers.ts'
import { readTrace } from './trace-file.ts'

/** `--memory` as a multiple of the size limit. Twice the limit leaves room for the records that were replaced or evicted. */
const MEMORY_FRACTIONS = { 'all in memory': 2, 'an eighth in memory': 1 / 8 }
/** Fewer entries would need values that are a large part of the smallest shard. */
const ENTRIES_MIN = 100

export const hitRate: NamedRun = checkRun({
  name: 'hit-rate',
  about:
    'replay an access trace against a node, and compare its hit rate with LRU, S3-FIFO, the optimum and Valkey',
  operand: ['<trace>', 'a text file with one key on each line, plain or compressed with gzip'],
  flags: {
    ...subjectFlags,
    entries: count('entries that each cache holds', 2_000, ENTRIES_MIN),
    accesses: count('replay at most this many accesses', 1_000_000),
    policiesOnly: toggle('compute only LRU, S3-FIFO and the optimum, and start no server'),
  },
  check: async (values, directory, [file = '']) => {
    const trace = readTrace(file, values.accesses)
    const capacity = values.entries
    const keys = 1 + trace.reduce((highest, key) => Math.max(highest, key), 0)
    if (keys <= capacity)
      throw new HarnessUsageError(
        `${file} has only ${keys} different keys, so a cache of ${capacity} --entries never evicts`,
      )
    const table = new ResultTable(['cache', 'hits %', 'entries'])
    const report = (name: string, { hitPercent, entries }: ReplayResult): void =>
      table.add(name, hitPercent.toFixed(2), entries)
    const policies = {
      LRU: lru(capacity),
      'S3-FIFO, promotes after one hit': s3Fifo(capacity, 1),
      'S3-FIFO, promotes after two hits': s3Fifo(capacity, 2),
      optimum: optimum(capacity, trace),
    }
    const subjects = values.policiesOnly ? { builds: [], includesValkey: false } : selectSubjects(values)
    for (const [name, policy] of Object.entries(policies))
      report(name, { hitPercent: simulate(trace, policy), entries: capacity })
    const plan = { trace, capacity, directory }
    for (const build of subjects.builds)
      for (const [name, fraction] of Object.entries(MEMORY_FRACTIONS))
        report(`${build.name}, ${name}`, await replayOnNode(plan, build, fraction))
    if (subjects.includesValkey) await measureValkey(plan, report)
    table.print(`${trace.length} accesses to ${keys} keys; the first fifth is not counted`)
    return []
  },
})

async function measureValkey(
  plan: ReplayPlan,
  report: (name: string, result: ReplayResult) => void,
): Promise<void> {
  const library = findLibrary(fakeTime, false)
  if (library === null) {
    progress(
      'no comparison with Valkey: without the package libfaketime, its clock is too coarse for a quick replay',
    )
    return
  }
  for (const policy of ['lru', 'lfu'] as const)
    report(`Valkey, allkeys-${policy}`, await replayOnValkey(plan, policy, library))
}
