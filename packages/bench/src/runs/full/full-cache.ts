// Measures a large cache that is full and evicts, within memory and beyond it (docs/contributing/performance.md, "A large cache").
//
// The run fills three nodes with 1 GiB of 1,000-byte values, and keeps 256 operations in flight. The mix draws keys by Zipf's law from
// eight times as many as fit. A tenth of its operations write; the others read, and write after a miss. The second load writes only new
// keys. Each value of `--memory` starts from a copy of the same filled directories, so the nodes have just restarted. Valkey evicts by
// `allkeys-lru`.
//
// `disk B/op` is all that the disk wrote, divided by the nodes and the operations. `new terms` includes planned transfers of leadership,
// and `elections` does not.
import { amount, checkRun, count, type Flags, type NamedRun, printLine, text } from '@quorate/harness'
import { writerOf } from '../../load/cache-client.ts'
import { newKeys } from '../../load/keys.ts'
import { QuorateSystem, SHARD_BYTES_MIN } from '../../systems/quorate.ts'
import { lruFlags, RedisSystem, syncFlags } from '../../systems/redis.ts'
import { type CacheSystem, MIB, settle, withClient } from '../../systems/system.ts'
import { ResultTable } from '../result-table.ts'
import {
  entryBytes,
  fill,
  KEYS_PER_ENTRY,
  type LoadTimes,
  measureLoad,
  skewedMix,
  writesOf,
} from './loads.ts'
import { fillingOptions } from './start-options.ts'
import { type NamedBuild, selectSubjects, subjectFlags } from './subjects.ts'

const HEADER = [
  'system',
  'load',
  'ops/s',
  'p99 ms',
  'CPU us/op',
  'disk B/op',
  'memory MiB',
  'hits %',
  'evicted',
  'refused',
  'failed',
  'new terms',
  'elections',
]

interface Plan extends LoadTimes {
  readonly directory: string
  readonly table: ResultTable
  readonly nodes: number
  readonly maxBytes: number
  readonly entries: number
  readonly valueBytes: number
  /** The values of `--memory` to measure. */
  readonly memories: readonly string[]
}

export const fullCache: NamedRun = checkRun({
  name: 'full-cache',
  about: 'measure a skewed mix and new keys in a large, full cache, within memory and beyond it',
  flags: {
    ...subjectFlags,
    mebibytes: count('size limit of the cache', 1_024, SHARD_BYTES_MIN / MIB),
    valueBytes: count('size of each value', 1_000),
    memory: text(
      'comma-separated values of --memory for the nodes; `default` omits the flag',
      'default,256MiB',
    ),
    nodes: count('number of nodes', 3),
    inFlight: count('operations in flight', 256),
    warm: amount('seconds of each load before it is measured', 20),
    seconds: count('seconds for which each load is measured', 40),
  },
  check: async (values, directory) => {
    const { builds, includesValkey } = selectSubjects(values)
    const maxBytes = values.mebibytes * MIB
    const entries = Math.floor(maxBytes / entryBytes(values.valueBytes))
    const table = new ResultTable(HEADER)
    const plan = { ...values, directory, table, maxBytes, entries, memories: values.memory.split(',') }
    for (const build of builds) await measureBuild(build, plan)
    if (includesValkey) {
      await measureValkey('Valkey, syncs each write', syncFlags, plan)
      await measureValkey('Valkey, no persistence', {}, plan)
    }
    table.print(
      `${values.mebibytes} MiB: ${entries} values of ${values.valueBytes} bytes, ${values.inFlight} operations in flight`,
    )
    return []
  },
})

/** Fills the cache once. Each memory setting starts from a copy of that state, because new keys evict the keys of the mix. */
async function measureBuild(build: NamedBuild, plan: Plan): Promise<void> {
  const nodes = await QuorateSystem.createCache({ ...plan, build })
  try {
    await nodes.startNodes(fillingOptions(plan.maxBytes))
    await measureFill(build.name, nodes, plan)
    await settle(nodes)
    await nodes.stop()
    const restoreData = plan.memories.length > 1 ? nodes.saveData() : null
    for (const [at, memory] of plan.memories.entries()) {
      if (at > 0) restoreData?.()
      await nodes.startNodes(memory === 'default' ? {} : { flags: { memory } })
      await measureLoads(memory === 'default' ? build.name : `${build.name}, --memory ${memory}`, nodes, plan)
      await nodes.stop()
    }
  } finally {
    await nodes.kill()
  }
}

/** Reports the elections of the fill too, because no other load is as heavy. */
async function measureFill(name: string, nodes: QuorateSystem, { entries, valueBytes }: Plan): Promise<void> {
  const before = await nodes.counters()
  await fill(nodes, entries, valueBytes)
  const { terms, elections } = await nodes.counters()
  printLine(
    `${name}, during the fill: ${terms - before.terms} new terms, ${elections - before.elections} elections`,
  )
}

/** Valkey counts its memory differently, so its limit is set to the memory that equally many entries take. */
async function measureValkey(name: string, flags: Flags, plan: Plan): Promise<void> {
  const valkey = await RedisSystem.start('valkey', plan.directory, { flags: { ...lruFlags, ...flags } })
  try {
    await fill(valkey, plan.entries, plan.valueBytes)
    await valkey.limitMemory(await valkey.countedBytes())
    await measureLoads(name, valkey, plan)
  } finally {
    await valkey.kill()
  }
}

function measureLoads(name: string, servers: CacheSystem, plan: Plan): Promise<void> {
  return withClient(servers, async (client) => {
    const write = writerOf(client, plan.valueBytes)
    const loads = {
      mix: skewedMix(client, write, plan.entries),
      'new keys': writesOf(write, newKeys(KEYS_PER_ENTRY * plan.entries)),
    }
    for (const [load, operation] of Object.entries(loads)) {
      await settle(servers)
      const { tally, ...figures } = await measureLoad(servers, operation, plan)
      plan.table.add(
        name,
        load,
        figures.perSecond,
        tally.latencyMs(99),
        figures.cpuUs,
        figures.writtenBytes,
        figures.memoryBytes / MIB,
        tally.hitPercent,
        figures.evictions,
        figures.refusals,
        tally.counts.failed,
        figures.newTerms,
        figures.elections,
      )
    }
  })
}
