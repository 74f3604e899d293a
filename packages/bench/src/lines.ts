// Parses and formats the names of lines. A line is a benchmark workload, such as `write-256`; `npm run bench -- --help` lists the kinds.
//
// At a fixed rate, operations start at random times (a Poisson process), whether or not earlier ones have ended, and latency counts from
// the actual start. The mix draws keys by Zipf's law with the exponent 0.99. etcd and the ceiling run several clients only with one
// operation each or at a fixed rate, and the ceiling runs no mix of a single client.
//
// Redis lines go to the node that leads the most shards, because any other node would add a hop. `quorate-tls` does not run them.
// `redis-mixed-50` is four `redis-benchmark` at once: 70 % GET on 30 connections, 15 % SET on 10, and 7.5 % each of HSET and a limiter's
// script on 5 each. In `redis-multi-50`, a transaction counts as one operation.
import { type LoadKind, loadKinds, type LoadSpec } from './measurement.ts'

/** The lines of the run `fleet`. */
export const FLEET_LINES = 'mix-20@2000,mix-20@8000,read-1,write-1,mix-50x1,write-50x1'

const redisBenchmarkKinds: ReadonlySet<LoadKind> = new Set([
  'redis-set',
  'redis-get',
  'redis-incr',
  'redis-mixed',
])

export const usesRedisBenchmark = ({ kind }: Pick<LoadSpec, 'kind'>): boolean => redisBenchmarkKinds.has(kind)

export const usesRedisProtocol = ({ kind }: LoadSpec): boolean => kind.startsWith('redis-')

export const clientsOf = ({ clients = 1 }: LoadSpec): number => clients

/** Returns true for a workload with a single client that only writes or only reads. Every system supports these. */
export const isPlain = (work: LoadSpec): boolean =>
  clientsOf(work) === 1 && work.kind !== 'mix' && !usesRedisProtocol(work)

/** Returns true for a workload in which each client has one operation in flight, or a share of a fixed rate. */
export const isFleet = (work: LoadSpec): boolean =>
  work.outstanding === clientsOf(work) && work.kind !== 'lease' && !usesRedisProtocol(work)

/**
 * Parses names such as `write-256` (256 operations in flight), `write-16x64` (16 clients with 64 each) and `mix-20@2000` (20 clients that
 * start 2,000 operations a second together). For `redis-benchmark` workloads, a single number is the connection count, like its `-c` flag.
 * Returns null for an invalid name.
 */
export function parseLine(name: string): LoadSpec | null {
  const [, given, first, second, rate] =
    /^([a-z-]+)-([1-9]\d{0,8})(?:x([1-9]\d{0,5})|@([1-9]\d{0,6}))?$/.exec(name) ?? []
  const kind = loadKinds.find((one) => one === given)
  if (kind === undefined) return null
  if (rate !== undefined) {
    const work = { kind, outstanding: Number(first), clients: Number(first), rate: Number(rate) }
    return isFleet(work) ? work : null
  }
  if (second === undefined && !usesRedisBenchmark({ kind })) return { kind, outstanding: Number(first) }
  return { kind, outstanding: Number(first) * Number(second ?? 1), clients: Number(first) }
}

/** Returns the workload's name in the format that `--lines` accepts. */
export function lineName(work: LoadSpec): string {
  const clients = clientsOf(work)
  if (work.rate !== undefined) return `${work.kind}-${clients}@${work.rate}`
  const each = work.outstanding / clients
  const isShort = usesRedisBenchmark(work) ? each === 1 : clients === 1
  return `${work.kind}-${isShort ? work.outstanding : `${clients}x${each}`}`
}
