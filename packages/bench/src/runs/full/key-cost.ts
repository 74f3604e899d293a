// Measures how the CPU time of an operation and the memory of a key depend on the number of keys in one node.
//
// The run fills the node with 128-byte values, reads evenly drawn keys, and then writes new keys, each of which evicts one.
import { amount, checkRun, count, HarnessUsageError, type NamedRun, text } from '@quorate/harness'
import { writerOf } from '../../load/cache-client.ts'
import { newKeys, randomKeys } from '../../load/keys.ts'
import type { Operation } from '../../load/tally.ts'
import { QuorateSystem, SHARD_BYTES_MIN } from '../../systems/quorate.ts'
import { lruFlags, RedisSystem } from '../../systems/redis.ts'
import { type CacheSystem, memoryBytes, MIB, settle, withClient } from '../../systems/system.ts'
import { ResultTable } from '../result-table.ts'
import { entryBytes, fill, type LoadTimes, measureLoad, runLoad, writesOf } from './loads.ts'
import { type NamedBuild, selectSubjects, subjectFlags } from './subjects.ts'

const HEADER = [
  'system',
  'keys',
  'after',
  'ops/s',
  'CPU us/op',
  'hits %',
  'evicted/op',
  'failed',
  'memory MiB',
  'memory B/key',
]
/** The size limit is this multiple of the data, so that even the fullest shard evicts nothing before the reads. */
const HEADROOM = 1.02

interface Plan extends LoadTimes {
  readonly directory: string
  readonly table: ResultTable
  readonly keys: number
  readonly valueBytes: number
}

export const keyCost: NamedRun = checkRun({
  name: 'key-cost',
  about:
    'measure the CPU time of a read and of an evicting write, and the memory of a key, in one node with many keys',
  flags: {
    ...subjectFlags,
    keys: text('comma-separated numbers of keys', '500000,5000000'),
    valueBytes: count('size of each value', 128),
    inFlight: count('operations in flight', 256),
    warm: amount('seconds of each load before it is measured', 10),
    seconds: count('seconds for which each load is measured', 30),
  },
  check: async (values, directory) => {
    const { builds, includesValkey } = selectSubjects(values)
    const sizes = values.keys.split(',').map(Number)
    const keysMin = Math.ceil(SHARD_BYTES_MIN / entryBytes(values.valueBytes))
    if (!sizes.every((keys) => Number.isInteger(keys) && keys >= keysMin))
      throw new HarnessUsageError(
        `--keys must be integers of at least ${keysMin}, which fill the smallest cache`,
      )
    const table = new ResultTable(HEADER)
    for (const keys of sizes) {
      const plan = { ...values, directory, table, keys }
      for (const build of builds) await measureBuild(build, plan)
      if (includesValkey) await measureValkey(plan)
    }
    table.print(`one server, values of ${values.valueBytes} bytes, ${values.inFlight} operations in flight`)
    return []
  },
})

async function measureBuild(build: NamedBuild, plan: Plan): Promise<void> {
  const maxBytes = Math.ceil(HEADROOM * plan.keys * entryBytes(plan.valueBytes))
  const node = await QuorateSystem.createCache({ build, directory: plan.directory, nodes: 1, maxBytes })
  try {
    await node.startNodes()
    await measure(build.name, node, plan, async () => {})
  } finally {
    await node.kill()
  }
}

async function measureValkey(plan: Plan): Promise<void> {
  const valkey = await RedisSystem.start('valkey', plan.directory, { flags: lruFlags })
  try {
    await measure('Valkey, no persistence', valkey, plan, async () =>
      valkey.limitMemory(await valkey.countedBytes()),
    )
  } finally {
    await valkey.kill()
  }
}

/** `limit` makes the filled cache evict. The memory of a key excludes the memory of the empty server. */
async function measure(
  name: string,
  servers: CacheSystem,
  plan: Plan,
  limit: () => Promise<void>,
): Promise<void> {
  const { keys, valueBytes, table } = plan
  await settle(servers)
  const emptyBytes = memoryBytes(servers)
  const memoryCells = async (): Promise<number[]> => {
    await settle(servers)
    const bytes = memoryBytes(servers)
    return [bytes / MIB, (bytes - emptyBytes) / (await servers.counters()).entries]
  }
  const report = async (load: string, operation: Operation): Promise<void> => {
    const { tally, perSecond, cpuUs, evictions } = await measureLoad(servers, operation, plan)
    const outcomes = [tally.hitPercent, evictions / tally.succeeded, tally.counts.failed]
    table.add(name, keys, load, perSecond, cpuUs, ...outcomes, ...(await memoryCells()))
  }
  const fillMs = await fill(servers, keys, valueBytes)
  table.add(name, keys, 'the fill', (1_000 * keys) / fillMs, NaN, NaN, NaN, NaN, ...(await memoryCells()))
  await withClient(servers, async (client) => {
    const nextKey = randomKeys(keys, 1)
    await report('reads', async () => ((await client.read(nextKey())) ? 'hit' : 'miss'))
    await limit()
    const writes = writesOf(writerOf(client, valueBytes), newKeys(keys))
    // Use up twice the headroom, so that every shard evicts when the measurement begins.
    for (let written = 0; written < 2 * (HEADROOM - 1) * keys;) {
      const { succeeded } = await runLoad(writes, plan.inFlight, 1)
      if (succeeded === 0) throw new Error(`${name} accepts no writes`)
      written += succeeded
    }
    await report('evicting writes', writes)
  })
}
