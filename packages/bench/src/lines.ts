// A line is one kind of load, such as `write-256`. This file has the names of lines (docs/contributing/performance.md, "Lines").
import { type LoadKind, loadKinds, type LoadSpec } from './measurement.ts'

/** The test of `redis-benchmark` that makes each of these loads. */
export const redisBenchmarkTests: Readonly<Partial<Record<LoadKind, string>>> = {
  'redis-set': 'set',
  'redis-get': 'get',
  'redis-incr': 'incr',
}

export const usesRedisBenchmark = ({ kind }: LoadSpec): boolean => kind in redisBenchmarkTests

export const usesRedisProtocol = (work: LoadSpec): boolean =>
  work.kind === 'redis-pipeline' || usesRedisBenchmark(work)

export const clientsOf = ({ clients = 1 }: LoadSpec): number => clients

/** Returns true if one client only writes or only reads. Every system runs such lines. */
export const isPlain = (work: LoadSpec): boolean =>
  clientsOf(work) === 1 && work.kind !== 'mix' && !usesRedisProtocol(work)

/**
 * Parses `write-256` (256 operations in flight) and `write-16x64` (16 clients with 64 each). A single number counts the connections of
 * `redis-benchmark`, as its flag `-c` does. Returns null for any other name.
 */
export function parseLine(name: string): LoadSpec | null {
  const [, given, first, second] = /^([a-z-]+)-([1-9]\d{0,8})(?:x([1-9]\d{0,5}))?$/.exec(name) ?? []
  const kind = loadKinds.find((one) => one === given)
  if (kind === undefined) return null
  if (second === undefined && !(kind in redisBenchmarkTests)) return { kind, outstanding: Number(first) }
  return { kind, outstanding: Number(first) * Number(second ?? 1), clients: Number(first) }
}

/** Returns the name that `--lines` takes. */
export function lineName(work: LoadSpec): string {
  const clients = clientsOf(work)
  const each = work.outstanding / clients
  const isShort = usesRedisBenchmark(work) ? each === 1 : clients === 1
  return `${work.kind}-${isShort ? work.outstanding : `${clients}x${each}`}`
}
