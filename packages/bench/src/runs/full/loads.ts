// The loads on a large cache, and the measurement of one load.
import { performance } from 'node:perf_hooks'
import { cpuMsOf, progress } from '@quorate/harness'
import { writtenToDisk } from '../../host.ts'
import { type CacheClient, inParallel, type Write, writeAll, writerOf } from '../../load/cache-client.ts'
import { everyKeyScattered, KEY_BYTES, skewedKeys } from '../../load/keys.ts'
import { type Operation, Tally } from '../../load/tally.ts'
import { ENTRY_BYTES } from '../../sizing/metrics.ts'
import { type CacheSystem, memoryBytes, pidsOf, withClient } from '../../systems/system.ts'

/** The mix draws from this many times the keys that fit. With a million entries, about one read in seven then misses. */
export const KEYS_PER_ENTRY = 8
/** One operation of the mix in this many overwrites its key without reading it. */
const WRITE_PERIOD = 10
const US_PER_MS = 1_000

/** Returns the bytes that an entry counts towards `--max-bytes`. The codec adds one byte to the value. */
export const entryBytes = (valueBytes: number): number => KEY_BYTES + valueBytes + 1 + ENTRY_BYTES

/** Writes the first `keys` keys as fast as the servers accept them, and resolves with the time that this took. */
export function fill(
  servers: Pick<CacheSystem, 'destination'>,
  keys: number,
  valueBytes: number,
  ttlMs?: () => number,
): Promise<number> {
  return withClient(servers, async (client) => {
    const write = writerOf(client, valueBytes, ttlMs)
    const startedAtMs = performance.now()
    await writeAll(write, everyKeyScattered(keys), valueBytes)
    const elapsedMs = performance.now() - startedAtMs
    progress(`wrote ${keys} keys in ${(elapsedMs / 1_000).toFixed(1)} s`)
    return elapsedMs
  })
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
  servers: CacheSystem,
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
