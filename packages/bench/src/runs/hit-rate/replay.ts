// Replays a trace against a reference policy or a server, and counts the hits.
import type { Policy } from './policies.ts'
import type { Trace } from './trace-file.ts'

/** This first part of a trace fills the cache, and is not counted. */
const WARM_FRACTION = 0.2
/** The accesses of one batch may overtake each other, so a batch is small compared with the cache. */
const BATCH = { fraction: 0.04, max: 1_024 }

export interface ReplayTarget {
  /** Reads the key, and writes it after a miss. Resolves with true on a hit. */
  access(key: number): Promise<boolean>
  /** Keeps the cache at its capacity between two batches, and resolves with the number of its entries. */
  regulate(): Promise<number>
}

export interface ReplayResult {
  readonly hitPercent: number
  /** The mean over the second half of the trace. */
  readonly entries: number
}

const firstCounted = ({ length }: Trace): number => Math.floor(length * WARM_FRACTION)

export function simulate(trace: Trace, policy: Policy): number {
  const first = firstCounted(trace)
  let hits = 0
  for (const [position, key] of trace.entries()) if (policy(key, position) && position >= first) hits += 1
  return (100 * hits) / (trace.length - first)
}

export async function replay(trace: Trace, capacity: number, target: ReplayTarget): Promise<ReplayResult> {
  const first = firstCounted(trace)
  const batchLength = Math.min(BATCH.max, Math.ceil(capacity * BATCH.fraction))
  const samples: number[] = []
  let hits = 0
  for (let start = 0; start < trace.length; start += batchLength) {
    const found = await accessAll(trace.subarray(start, start + batchLength), target)
    hits += found.filter((isHit, at) => isHit && start + at >= first).length
    const entries = await target.regulate()
    if (start + batchLength > trace.length / 2) samples.push(entries)
  }
  return {
    hitPercent: (100 * hits) / (trace.length - first),
    entries: samples.reduce((sum, entries) => sum + entries, 0) / samples.length,
  }
}

/** Accesses different keys at once. A repeated key waits for its earlier access, or it would miss again before the write has arrived. */
function accessAll(keys: Trace, target: ReplayTarget): Promise<boolean[]> {
  const latest = new Map<number, Promise<boolean>>()
  return Promise.all(
    Array.from(keys, (key) => {
      const access = latest.get(key)?.then(() => target.access(key)) ?? target.access(key)
      latest.set(key, access)
      return access
    }),
  )
}
