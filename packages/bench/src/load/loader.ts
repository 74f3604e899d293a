// A loader is the benchmark's handle on a load generator in another process. It runs lines (lines.ts).
import type { LoadResult, LoadTask } from '../measurement.ts'
import type { CacheDestination } from './cache-client.ts'

/** The destinations of the generator that runs on Node. */
export type NodeDestination = CacheDestination | { readonly to: 'ceiling'; readonly address: string }
export type Destination = NodeDestination | { readonly to: 'etcd'; readonly endpoints: readonly string[] }

export interface Loader {
  /** Writes every key that the lines use. */
  fill(size: Pick<LoadTask, 'keys' | 'valueBytes'>): Promise<void>
  /** Runs a line. The servers are idle before and after it. A line with the Redis protocol connects to `redisAddress`. */
  runLine(task: LoadTask, redisAddress: string | null): Promise<LineResult>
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
