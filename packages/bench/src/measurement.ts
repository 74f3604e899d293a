// The measurements. Each is one line of JSON in the file of `--json`.

/** `quorate-even` is Quorate with its leaders spread over the nodes, `quorate-tls` with TLS and tokens. */
export const systemNames = [
  'quorate',
  'quorate-even',
  'quorate-tls',
  'ceiling',
  'etcd',
  'redis',
  'redis-benchmark',
  'valkey',
] as const
/** `baseline` is the Quorate that `--against` and `--against-shards` describe. */
export type SystemName = (typeof systemNames)[number] | 'baseline'

/**
 * A `read` is linearizable, except at the ceiling, which confirms nothing. A `lease` read is one that Quorate's leader answers by its lease;
 * to all others it is a read. A `mix` has nine reads for each write, on skewed keys. The other kinds speak the Redis protocol, to Quorate
 * too: `redis-pipeline` writes through ioredis with automatic pipelining, and the rest are tests of `redis-benchmark`.
 */
export const loadKinds = [
  'write',
  'read',
  'lease',
  'mix',
  'redis-pipeline',
  'redis-set',
  'redis-get',
  'redis-incr',
] as const
export type LoadKind = (typeof loadKinds)[number]

/** The load on a system: `outstanding` operations are in flight at all times, and each is followed by the next at once. */
export interface LoadSpec {
  readonly kind: LoadKind
  readonly outstanding: number
  /** How many clients, each with its own connections, share the outstanding operations evenly. Default: 1. */
  readonly clients?: number
}

export interface LoadTask extends LoadSpec {
  /** The number of the run, from 1; 0 for a load whose result is thrown away. */
  readonly run: number
  readonly keys: number
  readonly valueBytes: number
  /** How long the load runs before the measured time. */
  readonly warmMs: number
  readonly measuredMs: number
  readonly seed: number
  /** Whether another client reads ten times a second during the load. */
  readonly lightClient: boolean
}

export interface LoadResult {
  readonly perSecond: number
  readonly p50Ms: number
  readonly p99Ms: number
  readonly maxMs: number
  readonly failed: number
}

/** Figures from inside Quorate's servers and its client. */
export interface ServerStats extends WriteStats, UtilizationStats {
  /** CPU time of the client's process per operation, in microseconds. Both figures are NaN (null in JSON) for `redis-benchmark`. */
  readonly clientCpuUs: number
  readonly clientLoopUtilization: number
}

/** What the servers wrote, over the whole load. */
export interface WriteStats {
  /** Operations of the whole cluster per sync of one node (mean of the nodes); null unless all operations are writes. */
  readonly operationsPerSync: number | null
  readonly operationsPerEntry: number | null
  /** Entries of all groups, led or followed, per batch appended to a node's log. */
  readonly entriesPerAppend: number | null
  /** Bytes of one node's log per byte of keys and values. */
  readonly logBytesPerUserByte: number | null
  /**
   * Bytes that the disk wrote for one node per byte of keys and values, with checkpoints, zeros written beforehand, and the file system's
   * own. Null for reads, and where nobody tells.
   */
  readonly diskBytesPerUserByte: number | null
}

/** How busy the servers were, over the measured time. Lists have one number per server. */
export interface UtilizationStats {
  readonly eventLoopUtilization: readonly number[]
  /** Shares of one core. */
  readonly cpu: readonly number[]
  readonly gcShare: readonly number[]
  readonly gcMaxMs: number
  readonly residentMiB: readonly number[]
}

/** One run of a load on a system. */
export interface Measurement extends LoadSpec, LoadResult {
  readonly system: SystemName
  /** The number of the run, from 1. */
  readonly run: number
  /** Whether the load ran beside the light client, or alone. */
  readonly lightClient: boolean
  /** How many reads of the light client succeeded, also during the warm-up. */
  readonly lightReads: number
  /** How many shards each server leads. For etcd and the ceiling it is the one group that they have. */
  readonly leaders: readonly number[]
  readonly shards: number
  readonly keys: number
  readonly servers: ServerStats | null
  /** Share of all CPUs in use just before the run, while every system was idle; null where there is no /proc. */
  readonly foreignCpu: number | null
  /**
   * CPU time of all three servers per operation, in microseconds. This figure holds on a busy machine too. Null where there is no /proc.
   */
  readonly serverCpuUs: number | null
}

/** A measurement without a load of its own: the gaps after a kill, the CPU time of idle shards, the time of a restart, a point of `--sizing`. */
export interface ScalarMeasurement {
  readonly system: SystemName
  readonly kind: 'gap' | 'idle' | 'restart' | 'moves' | 'sizing'
  readonly run: number
  readonly shards: number
  readonly keys: number
  readonly [figure: string]: number | string | readonly number[]
}

/** Returns the middle number, or the mean of the two in the middle. NaN if there are no numbers. */
export function median(numbers: readonly number[]): number {
  const sorted = numbers.toSorted((left, right) => left - right)
  const middle = (sorted.length - 1) / 2
  return ((sorted[Math.floor(middle)] ?? Number.NaN) + (sorted[Math.ceil(middle)] ?? Number.NaN)) / 2
}
