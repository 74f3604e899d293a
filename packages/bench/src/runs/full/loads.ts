// The loads on a large cache, and the measurement of one load.
import { randomBytes } from 'node:crypto'
import { createHistogram, performance } from 'node:perf_hooks'
import { cpuMsOf, progress } from '@quorate/harness'
import { writtenToDisk } from '../../host.ts'
import { everyKeyScattered, KEY_BYTES, skewedKeys } from '../../load/keys.ts'
import { ENTRY_BYTES } from '../../sizing/metrics.ts'
import { type CacheClient, type CacheServers, memoryBytes, MIB, pidsOf, withClient } from './cache-servers.ts'

/** The mix draws from this many times the keys that fit. With a million entries, about one read in seven then misses. */
export const KEYS_PER_ENTRY = 8
/** One operation of the mix in this many overwrites its key without reading it. */
const WRITE_PERIOD = 10
/** More writes in flight would only queue at the servers. */
const FILL_IN_FLIGHT = { writes: 4_096, bytes: 2 * MIB }
/** An overloaded machine causes timeouts, so a write of the fill is retried. */
const FILL_ATTEMPTS_MAX = 10
const US_PER_MS = 1_000

/** Resolves with the outcome of its read, or with `write` if it only wrote. */
export type Operation = () => Promise<'hit' | 'miss' | 'write'>
export type Write = (key: string) => Promise<unknown>

/** Returns the bytes that an entry counts towards `--max-bytes`. The codec adds one byte to the value. */
export const entryBytes = (valueBytes: number): number => KEY_BYTES + valueBytes + 1 + ENTRY_BYTES

/** Returns a function that writes random bytes, which no layer can compress. `ttlMs` is called for each write. */
export function writerOf(client: CacheClient, valueBytes: number, ttlMs?: () => number): Write {
  const pool = randomBytes(MIB + valueBytes)
  let start = 0
  return (key) => {
    start = (start + valueBytes + 1) % MIB
    return client.write(key, pool.subarray(start, start + valueBytes), ttlMs?.())
  }
}

/** Writes the first `keys` keys as fast as the servers accept them, and resolves with the time that this took. */
export function fill(
  servers: CacheServers,
  keys: number,
  valueBytes: number,
  ttlMs?: () => number,
): Promise<number> {
  return withClient(servers, async (client) => {
    const write = writerOf(client, valueBytes, ttlMs)
    const nextKey = everyKeyScattered(keys)
    const startedAtMs = performance.now()
    await inParallel(
      Math.min(FILL_IN_FLIGHT.writes, Math.ceil(FILL_IN_FLIGHT.bytes / valueBytes)),
      async () => {
        for (let key = nextKey(); key !== null; key = nextKey()) await writeWithRetries(write, key)
      },
    )
    const elapsedMs = performance.now() - startedAtMs
    progress(`wrote ${keys} keys in ${(elapsedMs / 1_000).toFixed(1)} s`)
    return elapsedMs
  })
}

async function writeWithRetries(write: Write, key: string): Promise<unknown> {
  for (let attempt = 1; ; attempt += 1)
    try {
      return await write(key)
    } catch (error) {
      if (attempt === FILL_ATTEMPTS_MAX) throw error
    }
}

/**
 * Returns the operation of an application that uses a cache of `entries` entries: it reads keys by Zipf's law, and writes each key that it
 * misses. `fill` writes the most popular keys, so the hit rate is close to its steady value from the start, however fast the servers are.
 */
export function skewedMix(client: Pick<CacheClient, 'read'>, write: Write, entries: number): Operation {
  const nextKey = skewedKeys(KEYS_PER_ENTRY * entries, 1)
  let started = 0
  return async () => {
    const key = nextKey()
    const isWrite = ++started % WRITE_PERIOD === 0
    if (!isWrite && (await client.read(key))) return 'hit'
    await write(key)
    return isWrite ? 'write' : 'miss'
  }
}

export function writesOf(write: Write, nextKey: () => string): Operation {
  return async () => {
    await write(nextKey())
    return 'write'
  }
}

/** The outcomes and latencies of operations. */
export class Tally {
  readonly counts: Record<'hit' | 'miss' | 'write' | 'failed', number> = {
    hit: 0,
    miss: 0,
    write: 0,
    failed: 0,
  }
  /** In µs. Failed operations count too, because a timeout would otherwise lower the p99. */
  readonly #latencies = createHistogram()

  get succeeded(): number {
    return this.counts.hit + this.counts.miss + this.counts.write
  }

  get hitPercent(): number {
    return (100 * this.counts.hit) / (this.counts.hit + this.counts.miss)
  }

  /** Returns NaN if no operation has ended. */
  latencyMs(percentile: number): number {
    return this.#latencies.count === 0 ? Number.NaN : this.#latencies.percentile(percentile) / US_PER_MS
  }

  record(outcome: keyof Tally['counts'], latencyMs: number): void {
    this.counts[outcome] += 1
    this.#latencies.record(Math.max(1, Math.round(latencyMs * US_PER_MS)))
  }
}

/** Keeps operations in flight for some time, and resolves when the last one has ended. */
export async function runLoad(operation: Operation, inFlight: number, seconds: number): Promise<Tally> {
  const tally = new Tally()
  const endMs = performance.now() + seconds * 1_000
  await inParallel(inFlight, async () => {
    for (let startedAtMs = performance.now(); startedAtMs < endMs; startedAtMs = performance.now()) {
      const outcome = await operation().catch(() => 'failed' as const)
      tally.record(outcome, performance.now() - startedAtMs)
    }
  })
  return tally
}

export interface LoadTimes {
  readonly inFlight: number
  readonly warm: number
  readonly seconds: number
}

export interface LoadFigures {
  readonly tally: Tally
  readonly perSecond: number
  /** The CPU time of all servers for each operation. */
  readonly cpuUs: number
  /** The bytes that one server wrote to the disk for each operation; NaN if Linux does not report them. */
  readonly writtenBytes: number
  readonly memoryBytes: number
  readonly evictions: number
  readonly refusals: number
  readonly newTerms: number
  readonly elections: number
}

/** Runs a load for `warm` seconds, and then measures it for `seconds`. */
export async function measureLoad(
  servers: CacheServers,
  operation: Operation,
  { inFlight, warm, seconds }: LoadTimes,
): Promise<LoadFigures> {
  const pids = pidsOf(servers)
  // All servers keep their directories on the same disk.
  const written = (): number => writtenToDisk(servers.machines[0]?.disk.directory ?? '.') ?? Number.NaN
  await runLoad(operation, inFlight, warm)
  const before = await servers.counters()
  const [cpuMsBefore, writtenBefore, startedAtMs] = [cpuMsOf(pids), written(), performance.now()]
  const tally = await runLoad(operation, inFlight, seconds)
  const exited = servers.machines.find(({ running }) => !running)
  if (exited !== undefined) throw exited.unexpectedExitError()
  const costs = {
    perSecond: (1_000 * tally.succeeded) / (performance.now() - startedAtMs),
    cpuUs: (US_PER_MS * (cpuMsOf(pids) - cpuMsBefore)) / tally.succeeded,
    writtenBytes: (written() - writtenBefore) / pids.length / tally.succeeded,
    memoryBytes: memoryBytes(servers),
  }
  const after = await servers.counters()
  return {
    tally,
    ...costs,
    evictions: after.evictions - before.evictions,
    refusals: after.refusals - before.refusals,
    newTerms: after.terms - before.terms,
    elections: after.elections - before.elections,
  }
}

const inParallel = (length: number, task: () => Promise<void>): Promise<void[]> =>
  Promise.all(Array.from({ length }, task))
