// Computes what the whole cache did between two samples. Counters are compared for each replica, because their sums jump when a node stops,
// restarts or becomes reachable again.
//
// `quorate status` shows the hit rate since the nodes started, and the dashboard that of the last minute if there were reads. A client
// reports its near cache's hits with its next renewal or request, so the last hits before it closes are not counted.
import { applicationReads, type CacheActivity, type Sample, sum } from '@quorate/inspection'
import type { NodeStatus, ShardStatus } from '@quorate/node'

type Pair<T> = readonly [before: T, now: T]

export function activityBetween(before: Sample, now: Sample): CacheActivity {
  const nodes = sameRuns(before, now)
  const replicas = nodes.flatMap(sameReplicas)
  const boundsMs =
    nodes.map(([, { clients }]) => clients?.durations?.boundsMs).find((one) => one !== undefined) ?? []
  const counts = Array.from({ length: boundsMs.length + 1 }, (_, at) =>
    increase(nodes, ({ clients }) =>
      sum([clients?.durations?.read?.counts[at], clients?.durations?.write?.counts[at]]),
    ),
  )
  return {
    seconds: (now.atMs - before.atMs) / 1000,
    reads: increase(nodes, ({ clients }) => clients?.reads),
    writes: increase(nodes, ({ clients }) => clients?.writes),
    ...applicationReads(
      (counterOf) => increase(nodes, counterOf),
      (counterOf) => increase(replicas, counterOf),
    ),
    evictions: removals(replicas, 'evictions'),
    expiries: removals(replicas, 'expiries'),
    p50Ms: quantile(0.5, counts, boundsMs),
    p99Ms: quantile(0.99, counts, boundsMs),
  }
}

function sameRuns(before: Sample, now: Sample): Pair<NodeStatus>[] {
  const earlier = new Map(before.nodes.map((node) => [node.id, node]))
  return now.nodes.flatMap((node) => {
    const then = earlier.get(node.id)
    if (then === undefined || then.state === 'unreachable' || node.state === 'unreachable') return []
    return then.boot === node.boot ? [[then, node] as const] : []
  })
}

function sameReplicas([before, now]: Pair<NodeStatus>): Pair<ShardStatus>[] {
  const earlier = new Map(before.shards.map((replica) => [replica.group, replica]))
  return now.shards.flatMap((replica) => {
    const then = earlier.get(replica.group)
    return then?.incarnation === replica.incarnation ? [[then, replica] as const] : []
  })
}

/** A counter falls when its replica installs a snapshot. Such an interval adds nothing. */
const increase = <T>(pairs: readonly Pair<T>[], counterOf: (report: T) => number | undefined): number =>
  sum(pairs.map(([before, now]) => Math.max(0, (counterOf(now) ?? 0) - (counterOf(before) ?? 0))))

/** Counts removals on leaders only, because a follower that is catching up replays removals that happened long ago. */
const removals = (replicas: readonly Pair<ShardStatus>[], kind: 'evictions' | 'expiries'): number =>
  increase(
    replicas.filter(([, { role }]) => role === 'leader'),
    (replica) => replica[kind],
  )

/** Interpolates within a bucket, as Prometheus does. Returns null for an empty histogram. */
function quantile(fraction: number, counts: readonly number[], boundsMs: readonly number[]): number | null {
  let rank = fraction * sum(counts)
  for (const [at, count] of counts.entries()) {
    const lower = boundsMs[at - 1] ?? 0
    if (count > 0 && rank <= count) return lower + ((boundsMs[at] ?? lower) - lower) * (rank / count)
    rank -= count
  }
  return null
}
