// Measures the work that concerns all keys of a large cache: counting, listing, flushing and expiry.
//
// The keys and commands go to the Redis port of the first of three nodes, while another client does 200 operations a second. The time of
// the expiry runs from the keys' common deadline until no node holds them. Memory and disk are read again a minute after the flush and the
// expiry. The run fails if a count is wrong.
import { setTimeout as sleep } from 'node:timers/promises'
import { amount, checkRun, count, type NamedRun, percentile, waitFor } from '@quorate/harness'
import { Redis } from 'ioredis'
import { type CacheClient, writerOf } from '../../load/cache-client.ts'
import { evenPace, PacedLoad } from '../../load/paced-load.ts'
import type { Operation } from '../../load/tally.ts'
import { QuorateSystem } from '../../systems/quorate.ts'
import { RedisSystem } from '../../systems/redis.ts'
import { type CacheSystem, diskBytes, memoryBytes, MIB, settle, withClient } from '../../systems/system.ts'
import { timed } from '../near/clients.ts'
import { ResultTable } from '../result-table.ts'
import { fill } from './loads.ts'
import { MemoryPeak } from './memory-peak.ts'
import { selectSubjects, subjectFlags } from './subjects.ts'

const HEADER = [
  'system',
  'step',
  'ms',
  'other p99 ms',
  'other max ms',
  'other failed',
  'memory MiB before',
  'peak',
  'after',
  'disk MiB before',
  'after',
]
/** The other client reads and writes its own keys in turn. The number of keys is odd, so that each key gets both. */
const OTHER = { keys: 31, perSecond: 200 }
/** A quick `DBSIZE` is repeated for this long, so that the other client has latencies to report. */
const REPEAT_MS = 2_000
const SCAN_COUNT = 1_000
/** The second fill gets this much more time than the first took, because it also works through the remains of the flush. */
const DEADLINE_MARGIN = { factor: 2.5, ms: 3_000 }
const EXPIRY_TIMEOUT_MS = 600_000

interface Plan {
  readonly table: ResultTable
  readonly keys: number
  readonly valueBytes: number
  readonly rest: number
}

export const allKeys: NamedRun = checkRun({
  name: 'all-keys',
  about:
    'measure DBSIZE, a whole SCAN, FLUSHALL and the expiry of all keys, and the latency of another client meanwhile',
  flags: {
    ...subjectFlags,
    keys: count('number of keys', 1_000_000),
    valueBytes: count('size of each value', 128),
    nodes: count('number of nodes', 3),
    rest: amount('seconds from the end of a flush or expiry until memory and disk are read', 60),
  },
  check: async (values, directory) => {
    const { builds, includesValkey } = selectSubjects(values)
    const plan = { ...values, table: new ResultTable(HEADER) }
    const violations: string[] = []
    for (const build of builds) {
      const nodes = await QuorateSystem.createCache({ build, directory, nodes: values.nodes, maxBytes: 0 })
      await nodes.startNodes()
      violations.push(...(await measure(build.name, nodes, plan)))
    }
    if (includesValkey)
      violations.push(
        ...(await measure('Valkey, no persistence', await RedisSystem.start('valkey', directory), plan)),
      )
    plan.table.print(`${values.keys} values of ${values.valueBytes} bytes`)
    return violations
  },
})

/** Ends the servers, and resolves with a message for each step that failed. */
async function measure(name: string, servers: CacheSystem, plan: Plan): Promise<string[]> {
  const redis = new Redis(`redis://${servers.redisAddress}`)
  try {
    return await withClient(servers, (other) => new Steps(name, { servers, redis, other }, plan).runAll())
  } finally {
    redis.disconnect()
    await servers.kill()
  }
}

/** Quorate's own client has other keys than the Redis port. */
const redisPortOf = ({ redisAddress }: CacheSystem): Pick<CacheSystem, 'destination'> => ({
  destination: { to: 'redis', address: redisAddress },
})

interface Connections {
  readonly servers: CacheSystem
  /** Sends the measured commands. */
  readonly redis: Redis
  readonly other: CacheClient
}

class Steps {
  readonly #name: string
  readonly #to: Connections
  readonly #plan: Plan
  readonly #failures: string[] = []

  constructor(name: string, to: Connections, plan: Plan) {
    this.#name = name
    this.#to = to
    this.#plan = plan
  }

  async runAll(): Promise<string[]> {
    const { servers, redis } = this.#to
    const { keys, valueBytes, rest } = this.#plan
    await this.#measure('idle and empty', 0, async () => sleep(REPEAT_MS, NaN))
    const fillMs = await fill(redisPortOf(servers), keys, valueBytes)
    await settle(servers)
    await this.#measure('DBSIZE', 0, () => this.#countRepeatedly())
    await this.#measure(`SCAN, COUNT ${SCAN_COUNT}`, 0, () => timed(() => this.#scanAll()))
    await this.#measure('FLUSHALL', rest, async () => {
      const elapsedMs = await timed(() => redis.flushall())
      this.#expectKeys(await redis.dbsize(), 0)
      return elapsedMs
    })
    await this.#measureExpiry(fillMs * DEADLINE_MARGIN.factor + DEADLINE_MARGIN.ms)
    return this.#failures
  }

  /** Resolves with the median time of `DBSIZE`. */
  async #countRepeatedly(): Promise<number> {
    const timesMs: number[] = []
    for (const endMs = performance.now() + REPEAT_MS; performance.now() < endMs; await sleep(100))
      timesMs.push(await timed(async () => this.#expectKeys(await this.#to.redis.dbsize(), this.#plan.keys)))
    return percentile(timesMs, 0.5)
  }

  async #scanAll(): Promise<void> {
    let listed = 0
    for await (const page of this.#to.redis.scanBufferStream({ count: SCAN_COUNT }))
      listed += (page as Buffer[]).length
    // A scan may list a key twice.
    this.#expectKeys(Math.min(listed, this.#plan.keys), this.#plan.keys)
  }

  /** The client sends times to live, so the keys' deadlines differ by as much as the latencies of their writes. */
  async #measureExpiry(delayMs: number): Promise<void> {
    const { servers } = this.#to
    const { keys, valueBytes, rest } = this.#plan
    const deadlineMs = performance.now() + delayMs
    await fill(redisPortOf(servers), keys, valueBytes, () =>
      Math.max(1, Math.round(deadlineMs - performance.now())),
    )
    const leftMs = deadlineMs - performance.now()
    await sleep(Math.max(0, leftMs))
    await this.#measure('expiry', rest, async () => {
      if (leftMs < 0) throw new Error('the keys were written too slowly to share one deadline')
      const isEmpty = await waitFor(
        async () => ((await servers.entries()) <= OTHER.keys ? true : null),
        EXPIRY_TIMEOUT_MS,
      )
      if (isEmpty === null) throw new Error('keys remain after ten minutes')
      return performance.now() - deadlineMs
    })
  }

  /** Allows for the keys of the other client. */
  #expectKeys(found: number, expected: number): void {
    if (found < expected || found > expected + OTHER.keys)
      throw new Error(`found ${found} keys instead of ${expected}`)
  }

  /** `step` resolves with its duration in ms. */
  async #measure(title: string, restSeconds: number, step: () => Promise<number>): Promise<void> {
    const { servers, other } = this.#to
    const [memoryBefore, diskBefore] = [memoryBytes(servers), diskBytes(servers)]
    const peak = new MemoryPeak(servers.machines)
    const load = new PacedLoad(readsAndWrites(other), evenPace(OTHER.perSecond))
    const elapsedMs = await step().catch((error: Error) => {
      this.#failures.push(`${this.#name}, ${title}: ${error.message}`)
      return NaN
    })
    await load.stop()
    await sleep(restSeconds * 1_000)
    peak.stop()
    const tally = load.takeTally()
    const sizes = [memoryBefore, peak.take(), memoryBytes(servers), diskBefore, diskBytes(servers)]
    const others = [tally.latencyMs(99), tally.latencyMs(100), tally.counts.failed]
    this.#plan.table.add(this.#name, title, elapsedMs, ...others, ...sizes.map((bytes) => bytes / MIB))
  }
}

function readsAndWrites(client: CacheClient): Operation {
  const write = writerOf(client, 128)
  let started = 0
  return async () => {
    const key = `other-${++started % OTHER.keys}`
    if (started % 2 === 0) return (await client.read(key)) ? 'hit' : 'miss'
    await write(key)
    return 'write'
  }
}
