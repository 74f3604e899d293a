// The measurement types. Each measurement is written as one line of the `--json` file.
import type { SteadyDelays } from '@quorate/harness'

/**
 * `quorate-even` is Quorate with its leaders spread over the nodes. `quorate-tls` is Quorate with TLS and tokens. `external` is the server
 * that `--external` names.
 */
export const systemNames = [
  'quorate',
  'quorate-even',
  'quorate-tls',
  'ceiling',
  'etcd',
  'redis',
  'redis-benchmark',
  'valkey',
  'external',
] as const
/** `baseline` is the second Quorate cluster, configured by `--against` and `--against-shards`. */
export type SystemName = (typeof systemNames)[number] | 'baseline'

/**
 * The kinds of workload:
 * - `read` is linearizable. The `ceiling` system confirms a read only in the lines of a fleet (`isFleet`).
 * - `lease` is a leader lease read on Quorate, and a plain read elsewhere.
 * - `mix` has nine reads per write, on skewed keys.
 * - `redis-pipeline` writes through ioredis with automatic pipelining.
 * - `redis-multi` sends transactions of INCR and EXPIRE through ioredis, as a rate limiter does.
 * - The other `redis-*` kinds are `redis-benchmark` tests. `redis-mixed` runs four of them at once.
 *
 * All `redis-*` kinds use the Redis protocol, even for Quorate.
 */
export const loadKinds = [
  'write',
  'read',
  'lease',
  'mix',
  'redis-pipeline',
  'redis-multi',
  'redis-set',
  'redis-get',
  'redis-incr',
  'redis-mixed',
] as const
export type LoadKind = (typeof loadKinds)[number]

/** A workload. Without `rate`, `outstanding` operations are always in flight, and a new one starts as soon as one completes. */
export interface LoadSpec {
  readonly kind: LoadKind
  readonly outstanding: number
  /** How many clients, each with its own connections, share the outstanding operations evenly. Default: 1. */
  readonly clients?: number
  /** Operations a second of all clients together, which start whether or not earlier ones have ended. `outstanding` then equals `clients`. */
  readonly rate?: number
}

export interface LoadTask extends LoadSpec {
  /** The run number, starting at 1. It is 0 for a load whose result is discarded. */
  readonly run: number
  readonly keys: number
  readonly valueBytes: number
  /** How long the load runs before the measurement starts. */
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

/** Statistics collected inside Quorate's servers and client. */
export interface ServerStats extends WriteStats, UtilizationStats {
  /** The client process's CPU time per operation, in microseconds. Both client fields are NaN (null in JSON) for `redis-benchmark`. */
  readonly clientCpuUs: number
  readonly clientLoopUtilization: number
}

/** Statistics on the servers' disk writes during the whole load. */
export interface WriteStats {
  /** Cluster-wide operations divided by the mean number of syncs per node. Null unless all operations are writes. */
  readonly operationsPerSync: number | null
  readonly operationsPerEntry: number | null
  /** Log entries per batch appended to a node's log, across all groups that the node leads or follows. */
  readonly entriesPerAppend: number | null
  /** Bytes written to one node's log per byte of keys and values. */
  readonly logBytesPerUserByte: number | null
  /**
   * Bytes written to disk per node, per byte of keys and values. Includes checkpoints, zero-filled preallocation and file system overhead.
   * Null for reads, or if the OS does not report it.
   */
  readonly diskBytesPerUserByte: number | null
}

/** Server utilization during the measured interval. Each array has one element per server. */
export interface UtilizationStats {
  readonly eventLoopUtilization: readonly number[]
  /** CPU usage as a fraction of one core. */
  readonly cpu: readonly number[]
  readonly gcShare: readonly number[]
  readonly gcMaxMs: number
  readonly residentMiB: readonly number[]
}

/** One run of a load on a system. */
export interface Measurement extends LoadSpec, LoadResult {
  readonly system: SystemName
  /** The run number, starting at 1. */
  readonly run: number
  /** Whether the light client was reading in the background during the load. */
  readonly lightClient: boolean
  /** The number of the light client's successful reads, including the warm-up. */
  readonly lightReads: number
  /** How many shards each server leads. The etcd and `ceiling` systems have a single group, which is treated as one shard. */
  readonly leaders: readonly number[]
  readonly shards: number
  readonly keys: number
  readonly servers: ServerStats | null
  /** The fraction of all CPUs in use just before the run, while every system was idle. Null without /proc. */
  readonly foreignCpu: number | null
  /** CPU time of all three servers per operation, in microseconds. It is reliable even on a busy machine. Null without /proc. */
  readonly serverCpuUs: number | null
  /** The mean delays that were really added during the load. A delay is NaN (null in JSON) if nothing was delayed. */
  readonly delays?: SteadyDelays
}

/**
 * A measurement that is not tied to a workload: outages after a kill, CPU time of idle shards, restart time, or a `--sizing` data point.
 */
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

export const sum = (numbers: readonly number[]): number =>
  numbers.reduce((total, number) => total + number, 0)
