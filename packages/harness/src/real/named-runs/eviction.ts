// Writes many times more data than a small cluster's size limit. No write may be refused, no replica may exceed its limit by more than 25%,
// and the hit rate must be close to that of an in-process LRU cache.
//
// The hit rate must reach 95 % of that of `lru-cache`.
import { defaultShards } from '@quorate/protocol'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Violation } from '../../shared/check/violation.ts'
import { amount, count, duration, optional, type Values } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { scriptedRun, SERVED_TIMEOUT_MS } from '../command-line/scripted-run.ts'
import { LongValues } from '../../shared/workload/long-values.ts'
import type { WorkloadContext } from '../../shared/workload/workload.ts'
import { printLine, progress } from '../../shared/command-line/output.ts'
import type { SeededRandom } from '../../shared/seeded-random.ts'
import type { QuorateCluster } from '../store/quorate-cluster.ts'
import type { ScriptedLoad, ScriptSteps } from '../trial/script.ts'
import type { PlannedOperation } from '../../shared/history/plan.ts'
import type { Worker } from '../../shared/workload/worker.ts'
import { zipf } from '../../shared/workload/zipf.ts'
import { UsageMonitor, type PeakUsage } from './usage-monitor.ts'
import { LocalCaches } from './local-caches.ts'

const POLL_MS = 100
const PROGRESS_MS = 10_000
const MIB = 1_048_576
/**
 * The bytes charged per entry in addition to its key and value: a fixed overhead of 64 (docs/internals/eviction.md), plus 1 for the
 * value's tag.
 */
const ENTRY_OVERHEAD_BYTES = 64 + 1
/** A replica may grow to this multiple of its limit while evictions are in flight. */
const BYTES_ABOVE_LIMIT = 1.25
const HITS_OF_LRU_MIN = 0.95
const ERRORS_SHOWN_MAX = 5
/** Longer than any follower's election timeout. */
const LEADER_PAUSE_MS = 1_500
/**
 * Only one in this many accesses is recorded in the history, because millions would not fit in memory. The statistics include all accesses.
 */
const RECORDED_ONE_IN = 16

const flags = {
  maxMib: amount('size limit of the cluster in MiB', 64),
  writeMib: amount('MiB that the clients write', 1_024),
  keys: count('number of distinct keys', 200_000),
  value: count('value size in bytes', 1_024, 4, 1_000_000),
  skew: amount("the exponent of the keys' Zipf distribution", 0.99),
  updates: amount('fraction of hits followed by a write (a miss always writes)', 0.5),
  shards: optional(count('number of shards (default: what `quorate dev` picks for this limit)', 1)),
  clients: count('number of operations in flight', 256),
  moveLeaders: duration(
    's',
    amount('force elections by pausing the busiest leader at this interval in seconds; 0 = never', 0),
  ),
  minutes: duration('m', amount('time limit; the run fails if any values are still unwritten', 20)),
}

type RunOptions = Values<typeof flags>

export const eviction: NamedRun = scriptedRun({
  name: 'eviction',
  about: 'write 1 GiB into a cluster limited to 64 MiB, and compare the hit rate with lru-cache',
  flags,
  scenario: (given) => ({
    nodes: 3,
    shards: given.shards ?? defaultShards(given.maxMib * MIB),
    clients: given.clients,
    flags: { 'max-bytes': given.maxMib * MIB },
    start: (context, cluster) => start(context, cluster, given),
  }),
})

async function start(
  context: WorkloadContext,
  cluster: QuorateCluster,
  given: RunOptions,
): Promise<ScriptedLoad> {
  const watch = new UsageMonitor(cluster)
  const accesses = new CacheAsideLoad(given, context.random)
  const values = new LongValues(() => given.value)
  const clients = await context.repeat('eviction', (worker) => accesses.next(worker), {
    count: 1,
    workers: given.clients,
    thinkMs: 0,
    wrap: (client) => values.wrap(client),
  })
  return {
    play: async (steps) => {
      const [, moves] = await Promise.all([
        accesses.untilOver(),
        moveLeaders(cluster, steps, given.moveLeaders * 1_000, accesses),
      ])
      printLine(`${accesses.describe()}; ${cluster.shards} shards, ${moves} leader changes`)
    },
    stop: () => clients.stop(),
    judge: async () => {
      const problems = [...accesses.judge(), ...checkUsage(await watch.stop())]
      return problems.map((message): Violation => ({ checker: 'eviction', message, operations: [] }))
    },
  }
}

/** The cache-aside workload and its statistics. Clients read a key, and write it after every miss and after some hits. */
class CacheAsideLoad {
  readonly #given: RunOptions
  readonly #random: SeededRandom
  readonly #nextKey: () => number
  readonly #local: LocalCaches
  /** The total number of values to write. */
  readonly #wanted: number
  readonly #startedMs = performance.now()
  #written = 0
  #reads = 0
  #hits = 0
  #refused = 0

  constructor(given: RunOptions, random: SeededRandom) {
    this.#given = given
    this.#random = random
    this.#nextKey = zipf(given.keys, given.skew, () => random.next())
    this.#local = new LocalCaches(given.maxMib * MIB)
    this.#wanted = Math.floor((given.writeMib * MIB) / given.value)
  }

  /** True once enough values have been written or the time limit has passed. */
  get isOver(): boolean {
    return this.#written >= this.#wanted || this.#seconds > this.#given.minutes * 60
  }

  get #seconds(): number {
    return (performance.now() - this.#startedMs) / 1_000
  }

  async next({ run, client }: Worker): Promise<void> {
    const isRecorded = this.#random.next() * RECORDED_ONE_IN < 1
    const execute = (operation: PlannedOperation) => (isRecorded ? run(operation) : client.execute(operation))
    const key = `key-${String(this.#nextKey()).padStart(8, '0')}`
    this.#local.access(key, key.length + this.#given.value + ENTRY_OVERHEAD_BYTES)
    const read = await execute({ f: 'get', key, argument: null, expectedVersion: null })
    if (read.type !== 'ok') return this.#refuse(read.error)
    const isHit = read.seen?.value !== null
    this.#reads += 1
    if (isHit) this.#hits += 1
    if (isHit && this.#random.next() >= this.#given.updates) return
    const write = await execute({ f: 'set', key, argument: 'v', expectedVersion: null })
    if (write.type !== 'ok') return this.#refuse(write.error)
    this.#written += 1
  }

  async untilOver(): Promise<void> {
    const timer = setInterval(() => progress(`${this.#written} of ${this.#wanted} written`), PROGRESS_MS)
    while (!this.isOver) await sleep(POLL_MS)
    clearInterval(timer)
  }

  describe(): string {
    return `${this.#written} of ${this.#wanted} values written in ${this.#seconds.toFixed(0)} s, ${this.#reads} keys read, ${this.#refused} refused`
  }

  /** Prints the hit rate, and returns the problems found. */
  judge(): string[] {
    const ratio = this.#hits / this.#reads
    const { lru, fifo } = this.#local.ratios()
    printLine(
      `hits ${percent(ratio)}; lru-cache ${percent(lru)}, first in first out ${percent(fifo)}: ${(ratio / lru).toFixed(3)} of lru-cache`,
    )
    const problems: string[] = []
    if (this.#written < this.#wanted)
      problems.push(`${this.#wanted - this.#written} values were not written in time`)
    if (this.#refused > 0) problems.push(`${this.#refused} operations were refused`)
    if (ratio < HITS_OF_LRU_MIN * lru)
      problems.push(`the hit rate is below ${HITS_OF_LRU_MIN} times that of lru-cache`)
    return problems
  }

  #refuse(error: string | null): void {
    this.#refused += 1
    if (this.#refused <= ERRORS_SHOWN_MAX) progress(`refused: ${error}`)
  }
}

const percent = (part: number): string => `${(100 * part).toFixed(1)} %`

/** Prints the nodes' peak usage, and returns the problems found. */
function checkUsage({ fillRatio, samples, gapMs, residentMib, diskMib }: PeakUsage): string[] {
  printLine(
    `peak replica size: ${fillRatio.toFixed(3)} of its limit in ${samples} samples, at most ${gapMs.toFixed(0)} ms apart`,
  )
  printLine(`peak per node: ${residentMib} MiB resident, ${diskMib} MiB on disk`)
  return fillRatio > BYTES_ABOVE_LIMIT
    ? [`a replica held more than ${BYTES_ABOVE_LIMIT} times its limit`]
    : []
}

/**
 * Repeatedly pauses the node that leads the most groups. This forces the election of new leaders, which do not know which entries were
 * recently used. Resolves with the number of forced leader changes.
 */
async function moveLeaders(
  cluster: QuorateCluster,
  steps: ScriptSteps,
  everyMs: number,
  accesses: CacheAsideLoad,
): Promise<number> {
  let moves = 0
  if (everyMs === 0) return moves
  while (!accesses.isOver) {
    await sleep(everyMs)
    const [busiest] = (await cluster.statuses())
      .map(({ id, shards }) => ({ id, led: shards.filter(({ role }) => role === 'leader').length }))
      .toSorted((left, right) => right.led - left.led)
    if (busiest === undefined || busiest.led === 0) throw new Error('no node leads a group')
    const machine = cluster.machine(busiest.id)
    await steps.injectFault('pause', `${machine.name} is paused`, machine, async () => {
      machine.signal('SIGSTOP')
      await sleep(LEADER_PAUSE_MS)
      machine.signal('SIGCONT')
      return `it led ${busiest.led} groups`
    })
    await cluster.waitUntilServed(SERVED_TIMEOUT_MS)
    moves += busiest.led
  }
  return moves
}
