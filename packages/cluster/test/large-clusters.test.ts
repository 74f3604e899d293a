// Plans for a thousand nodes: how long they take, and how many replicas they copy beside the fewest that could do.
import type { ClusterPlan, DirId, ShardMap } from '@quorate/protocol'
import { expect, it } from 'vitest'
import type { PlannedMove } from '../src/index.ts'
import { dirId, hostsOf, mapOf, shardsOf, upTo, PlacementWorld } from './placement-world.ts'

const NODES = 1_000
const SHARDS = 3_334
const CHANGED = 10
const ZONES = 5

/** A cluster of which the first `founders` nodes share everything evenly, and the others have just joined. */
const clusterOf = (founders: number): ShardMap =>
  mapOf(
    NODES,
    upTo(SHARDS).map((shard) =>
      [0, 1, 2].map((third) => ((shard + Math.floor((third * founders) / 3)) % founders) + 1),
    ),
  )

/**
 * Returns how many copies are needed at least: by each shard, for what it lacks, has on nodes that are to be empty, or has twice in a zone; and
 * by the nodes, until each has its share.
 */
function fewestCopies(map: ShardMap, plan: ClusterPlan, lost: ReadonlySet<DirId>): number {
  const isEmptied = (node: DirId): boolean => plan.drained.includes(node) || lost.has(node)
  const loads = new Map(map.nodes.filter((node) => !isEmptied(node.dirId)).map((node) => [node.dirId, 0]))
  let needed = 0
  for (const group of shardsOf(map)) {
    const staying = hostsOf(group).filter((node) => !isEmptied(node))
    needed += plan.copies - new Set(staying.map((node) => plan.labels[node]?.['zone'] ?? node)).size
    for (const node of staying) loads.set(node, (loads.get(node) ?? 0) + 1)
  }
  // Zones of different sizes leave nodes with different shares.
  if (Object.keys(plan.labels).length > 0) return needed
  const total = SHARDS * plan.copies
  const allocation = Math.floor(total / loads.size)
  // The fullest nodes get the larger shares.
  const missing = [...loads.values()]
    .toSorted((one, other) => other - one)
    .reduce((sum, load, at) => sum + Math.max(0, allocation + (at < total % loads.size ? 1 : 0) - load), 0)
  return Math.max(needed, missing)
}

function copiesOf({ groups }: ShardMap, moves: readonly PlannedMove[]): number {
  const members = new Map(groups.map((group) => [group.group, hostsOf(group)]))
  let copies = 0
  for (const { group, nodes } of moves) {
    copies += nodes.filter((node) => members.get(group)?.includes(node) === false).length
    members.set(group, [...nodes])
  }
  return copies
}

const some = upTo(CHANGED).map(dirId)
const smallZone = Object.fromEntries(
  upTo(NODES).map((at) => [dirId(at), { zone: at <= CHANGED ? 'small' : `z${at % 2}` }]),
)
const labels = Object.fromEntries(
  upTo(NODES).map((at) => [dirId(at), { zone: `z${Number.parseInt(dirId(at).slice(-2), 16) % ZONES}` }]),
)

/** The last number bounds the copies that are made for each one that is needed. */
it.each<readonly [string, number, Partial<ClusterPlan>, readonly DirId[], number]>([
  ['10 nodes are new', NODES - CHANGED, {}, [], 1.01],
  ['half of the nodes are new', NODES / 2, {}, [], 1.01],
  ['10 nodes are drained', NODES, { drained: some }, [], 1.01],
  ['10 nodes are lost', NODES, {}, some, 1.01],
  ['5 zones are named', NODES, { labels }, [], 1.01],
  // What is needed to leave the nodes of the large zones even is not in the bound.
  ['one of 3 zones has 10 nodes', NODES, { labels: smallZone }, [], 1.5],
  ['5 copies take the place of 3', NODES, { copies: 5 }, [], 1.01],
])('with 1,000 nodes and 10,000 replicas, a plan copies little more than the minimum when %s', (...given) => {
  const [name, founders, change, lost, ratio] = given
  const world = new PlacementWorld(clusterOf(founders), change)
  for (const node of lost) world.lost.add(node)
  const { map, plan } = world
  // The time is printed and not judged: on a busy machine even the time of the processor doubles.
  const before = process.cpuUsage()
  const { moves } = world.next()
  const ms = process.cpuUsage(before).user / 1_000
  const copies = copiesOf(map, moves)
  const fewest = fewestCopies(map, plan, world.lost)
  console.info(
    `${name}: ${copies} copies, at least ${fewest}; ${moves.length} changes, planned in ${ms.toFixed()} ms`,
  )
  expect(copies).toBeGreaterThanOrEqual(fewest)
  expect(copies).toBeLessThanOrEqual(Math.ceil(fewest * ratio))
})
