// The three comparisons of `run more-machines`.
import { progress } from '@quorate/harness'
import type { LeaderPolicy } from '@quorate/protocol'
import { type ClusterSpec, COPIES, EmulatedCluster } from './emulated-cluster.ts'
import { followLoads, type FollowOptions, idlePlacement } from './placements.ts'
import type { Row } from './results.ts'
import { measureInTurns, type RoundOptions } from './rounds.ts'
import type { Placement } from './settling.ts'

type NamedBuild = ClusterSpec['build']

export interface PartOptions extends RoundOptions, FollowOptions, Omit<ClusterSpec, 'build' | 'nodes'> {
  readonly policies: readonly LeaderPolicy[]
}

/** Compares the policies on one cluster. */
export async function comparePolicies(
  build: NamedBuild,
  nodes: number,
  options: PartOptions,
): Promise<Row[]> {
  const { policies, loads } = options
  progress(`warming up ${nodes} nodes`)
  const cluster = await EmulatedCluster.start({ ...options, build, nodes })
  progress('placing leaders')
  const fixed: { policy: LeaderPolicy; placement: Placement }[] = []
  // `together` comes last even if it is not measured, because `auto` places the leaders of an idle cluster in the same way.
  for (const policy of ['even', 'together'] as const) {
    const placement = await idlePlacement(cluster, policy)
    if (policies.includes(policy)) fixed.push({ policy, placement })
  }
  const followed = policies.includes('auto') ? await followLoads(cluster, options) : []
  const contenders = loads.flatMap((load) =>
    // `auto` runs between the other two, so that it is close in time to both.
    fixed
      .map((placed) => ({ ...placed, load, clusters: [cluster] as readonly EmulatedCluster[] }))
      .toSpliced(1, 0, ...followed.filter((contender) => contender.load === load)),
  )
  const rows = await measureInTurns('policies', contenders, options)
  await cluster.stop()
  return rows
}

/** Compares several shards on one leader with a single shard, on three nodes. */
export async function compareShards(builds: readonly NamedBuild[], options: PartOptions): Promise<Row[]> {
  progress('warming up clusters with one leading node')
  const clusters: EmulatedCluster[] = []
  for (const build of builds)
    for (const shards of new Set([1, options.shards]))
      clusters.push(await EmulatedCluster.start({ ...options, build, shards, nodes: COPIES }))
  const contenders = options.loads.flatMap((load) =>
    clusters.map((cluster) => ({
      clusters: [cluster],
      policy: 'together' as const,
      load,
      placement: spreadOver(1, cluster.spec.shards),
    })),
  )
  const rows = await measureInTurns('shards', contenders, options)
  await Promise.all(clusters.map((cluster) => cluster.stop()))
  return rows
}

/** Compares separate clusters of three with one of them alone. They share nothing, so any ratio but 1 is an error of the emulation. */
export async function compareSeparateClusters(
  build: NamedBuild,
  nodes: number,
  options: PartOptions,
): Promise<Row[]> {
  progress('warming up separate clusters')
  const all: EmulatedCluster[] = []
  while (all.length * COPIES < nodes)
    all.push(await EmulatedCluster.start({ ...options, build, nodes: COPIES }))
  const placement = spreadOver(COPIES, options.shards)
  const contenders = options.loads.flatMap((load) =>
    [all.slice(0, 1), all].map((clusters) => ({ clusters, policy: 'even' as const, load, placement })),
  )
  const rows = await measureInTurns('control', contenders, options)
  await Promise.all(all.map((cluster) => cluster.stop()))
  return rows
}

const spreadOver = (nodes: number, shards: number): Placement =>
  Array.from({ length: shards }, (_, at) => `n${(at % nodes) + 1}`)
