// Checks that a write on which its Redis client has given up undoes no later write, except in the window that the guide states
// (docs/guide/consistency.md, "Redis clients that give up"). A closed connection alone excuses nothing.
import { type Violation, violationsOf } from './violation.ts'

const violation = violationsOf('resends')

const STALL_MS = 5_000
/** The waits that the guide states, each with 100 ms for the round trip that shows the port that the leader is gone. */
const LEADERLESS_MS = 600
const LEADERLESS_AFTER_CRASH_MS = 250
/** The time in which a write or a close reaches a running port. */
const DELIVERY_MS = 1

/** One write to a socket. Its value is unique in the run. */
export interface SentWrite {
  readonly value: string
  readonly node: string
  /** The key's shard, or null if the port had not reached the cluster yet. */
  readonly shard: number | null
  readonly sentMs: number
  /** True if the port cannot take the write out of a call that it shares with other connections. */
  readonly mayShareCall: boolean
  /** When the client closed its connection or its side, or Infinity. */
  leftMs: number
  reply: string | null
  /** The requests in which the port has sent the write to a shard, each with all its writes. */
  readonly attempts: { readonly atMs: number; readonly writes: readonly SentWrite[] }[]
}

/** The writes to one key, each sent after its client had given up on the one before. The last was acknowledged. */
export interface ResentKey {
  readonly key: string
  readonly writes: readonly SentWrite[]
  readonly finalValue: string | null
}

export interface ClusterSample {
  readonly atMs: number
  /** The nodes that are alive, with their monotonic clocks. */
  readonly nodes: ReadonlyMap<string, { readonly ownMs: number; readonly isPaused: boolean }>
  /** The leader of each shard, unless it is paused. */
  readonly leaders: ReadonlyMap<number, { readonly node: string; readonly term: number }>
}

export function checkResends(keys: readonly ResentKey[], samples: readonly ClusterSample[]): Violation[] {
  return keys.flatMap(({ key, writes, finalValue }) => {
    const last = writes.at(-1)
    const landed = writes.find(({ value }) => value === finalValue)
    if (landed === last) return []
    const fault = landed === undefined ? 'the write is lost' : faultOf(landed, samples)
    return fault === null
      ? []
      : violation(`${key} is ${finalValue} after ${last?.value} was acknowledged: ${fault}`)
  })
}

/** Returns null if the write was allowed to land late. */
function faultOf(write: SentWrite, samples: readonly ClusterSample[]): string | null {
  const { node, reply, attempts, leftMs, mayShareCall } = write
  if (reply?.includes('nothing was done') === true) return `${node} had answered ${reply}`
  if (attempts.length === 0) return `${node} was never seen to send it`
  const stalledMs = stalledAt(write, samples)
  const isAbandoned = (one: SentWrite, atMs: number): boolean =>
    atMs > Math.max(one.leftMs + DELIVERY_MS, waitedForElectionAt(one, samples))
  for (const [index, { atMs, writes }] of attempts.entries()) {
    const sent = `${node} sent it at ${atMs.toFixed(1)} ms`
    if (atMs > stalledMs && (index === 0 || leftMs < stalledMs)) return `${sent}, after a stall`
    if ((mayShareCall && index > 0 ? writes : [write]).every((one) => isAbandoned(one, atMs)))
      return `${sent}, after its client had left during an election`
  }
  return null
}

/** Returns the last sampled moment of the first long stall through which the write has waited, or Infinity. */
export function stalledAt({ node, sentMs }: SentWrite, samples: readonly ClusterSample[]): number {
  for (const { first, last } of spansOf(samples, ({ nodes }) => nodes.get(node)?.isPaused === true))
    if (sentMs + DELIVERY_MS < last.atMs && elapsedAt(node, first, last) > STALL_MS) return last.atMs
  return Infinity
}

/** Returns the moment from which the write's port must know that it waits for an election, or Infinity. */
export function waitedForElectionAt(
  { node, shard, sentMs }: SentWrite,
  samples: readonly ClusterSample[],
): number {
  if (shard === null) return Infinity
  for (const { all, before, after } of spansOf(samples, ({ leaders }) => !leaders.has(shard))) {
    const former = before?.leaders.get(shard)
    // A leader that goes on in its term was only slow.
    if (former === undefined || former.term === after?.leaders.get(shard)?.term) continue
    const isWaiting = ({ atMs, nodes }: ClusterSample): boolean =>
      atMs > sentMs + DELIVERY_MS && nodes.get(node)?.isPaused === false
    for (const { first, all: waited } of spansOf(all, isWaiting))
      for (const sample of waited) {
        const hasCrashed = !first.nodes.has(former.node) && !sample.nodes.has(former.node)
        if (elapsedAt(node, first, sample) >= (hasCrashed ? LEADERLESS_AFTER_CRASH_MS : LEADERLESS_MS))
          return sample.atMs
      }
  }
  return Infinity
}

const elapsedAt = (node: string, from: ClusterSample, to: ClusterSample): number =>
  (to.nodes.get(node)?.ownMs ?? 0) - (from.nodes.get(node)?.ownMs ?? 0)

interface Span {
  readonly all: readonly ClusterSample[]
  readonly first: ClusterSample
  readonly last: ClusterSample
  readonly before: ClusterSample | undefined
  readonly after: ClusterSample | undefined
}

/** Yields each longest run of consecutive samples that meet the condition. */
function* spansOf(
  samples: readonly ClusterSample[],
  holds: (sample: ClusterSample) => boolean,
): Generator<Span> {
  let from = 0
  for (const [at, last] of samples.entries()) {
    const after = samples[at + 1]
    if (!holds(last)) from = at + 1
    else if (after === undefined || !holds(after))
      yield {
        all: samples.slice(from, at + 1),
        first: samples[from] ?? last,
        last,
        before: samples[from - 1],
        after,
      }
  }
}
