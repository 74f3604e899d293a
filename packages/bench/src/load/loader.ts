// A loader is the benchmark's handle on a load generator in another process. It runs lines (lines.ts) and workloads (workloads.ts).
import type { LoadResult, LoadTask } from '../measurement.ts'
import type { CacheDestination } from './cache-client.ts'
import type { Workload } from './workloads.ts'

/** The destinations of the generator that runs on Node. */
export type NodeDestination = CacheDestination | { readonly to: 'ceiling'; readonly address: string }
export type Destination = NodeDestination | { readonly to: 'etcd'; readonly endpoints: readonly string[] }

export interface Loader {
  /** The process that sends a workload. */
  readonly pid: number | null
  /** Writes every key that the lines use. */
  fill(size: Pick<LoadTask, 'keys' | 'valueBytes'>): Promise<void>
  /** Runs a line. The servers are idle before and after it. A line with the Redis protocol connects to `redisAddress`. */
  runLine(task: LoadTask, redisAddress: string | null): Promise<LineResult>
  /** Writes the popular keys, and starts a workload that can run for at least `seconds`. It goes on between the steps. */
  startWorkload(workload: Workload, seed: number, seconds: number): Promise<unknown>
  step(step: Step): Promise<Report>
  close(): Promise<void>
}

export interface ClientMeasurement {
  readonly result: LoadResult
  /** The CPU usage of the generator, as a fraction of one core. */
  readonly cpu: number
  readonly loopUtilization: number
}

export interface LineResult {
  readonly result: LoadResult
  /** The total number of successful operations, including those outside the measured interval. */
  readonly operations: number
  readonly lightReads: number
  /** Only for etcd: the index of the member that led. */
  readonly leader?: number
}

/** The steps of a workload. `reset` begins to count anew, and `stop` waits for the calls in flight. Only `report` and `stop` need latencies. */
export type Step = 'count' | 'report' | 'reset' | 'stop'

/** The calls of a workload that have ended since its start or the last `reset`. `failed` does not include `dropped`. */
export interface Report {
  readonly atMs: number
  readonly completed: number
  readonly failed: number
  readonly dropped: number
  /** The latencies count from the time when a call was due, and include failed calls. */
  readonly p50Ms: number
  readonly p99Ms: number
  readonly maxMs: number
}
