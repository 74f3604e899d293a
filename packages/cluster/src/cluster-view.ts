// Builds the operator's view of the cluster: its nodes, and its running and planned moves. Nodes are identified by name.
import { createHash } from 'node:crypto'
import {
  type ClusterPlan,
  type ClusterView,
  type DirId,
  isDefaultRedisSettings,
  META_GROUP,
  type MoveView,
  type NodeView,
  type ShardMap,
} from '@quorate/protocol'
import { machinesOf } from './machines.ts'
import { PlacementDraft } from './placement-draft.ts'
import type { PlacementPlan, PlacementViews, PlannedMove } from './placement-plan.ts'
import { stuckMetaMember } from './plan-meta.ts'
import { type ChangeReport, reasonOf, runningMove } from './running-move.ts'

export interface ViewInputs {
  readonly decidedBy: DirId
  readonly replaceAfterMs: number
  readonly stateOf: (node: DirId) => NodeView['state']
  readonly placement: PlacementPlan
  /** Moves that would start automatically if `replaceAfterMs` were not 0. */
  readonly possible: readonly PlannedMove[]
  readonly views: PlacementViews
  /** The plan in force. It explains the running moves, also in the preview of another plan. */
  readonly currentPlan: ClusterPlan
  /** The reports of the groups' leaders, by the id of the membership change. */
  readonly reports: ReadonlyMap<number, ChangeReport>
}

type NameOf = (dirId: DirId) => string

/** Builds the view for `plan`. `epoch` is the epoch of the plan's last change. */
export function clusterView(
  map: ShardMap,
  { plan, epoch }: { readonly plan: ClusterPlan; readonly epoch: number },
  inputs: ViewInputs,
): ClusterView {
  const names = new Map(map.nodes.map(({ dirId, name }) => [dirId, name]))
  const nameOf = (dirId: DirId): string => names.get(dirId) ?? dirId
  const { copies, paused, movesAtOnce, bytesPerSecond, leaders, preferLeaders } = plan
  return {
    basis: planFingerprint(map, epoch),
    decidedBy: nameOf(inputs.decidedBy),
    copies,
    paused,
    movesAtOnce,
    bytesPerSecond,
    leaders,
    ...(preferLeaders === null ? {} : { preferLeaders }),
    maxBytes: plan.maxBytes ?? map.bytesMax,
    ...(isDefaultRedisSettings(plan.redis) ? {} : { redis: plan.redis }),
    replaceAfterMs: inputs.replaceAfterMs,
    nodes: nodeViews(map, plan, inputs.stateOf),
    underWay: runningMoves(map, inputs, nameOf),
    next: inputs.placement.moves.map((move) => plannedMove(map, move, nameOf)),
    possible: inputs.possible.map((move) => plannedMove(map, move, nameOf)),
    ...(plan.tokens.length === 0
      ? {}
      : { tokens: plan.tokens.map(({ name, rights, prefixes }) => ({ name, rights, prefixes })) }),
    waits: paused
      ? 'paused: nothing moves until rebalancing is resumed'
      : (inputs.placement.waits ?? metaWait(map, plan, inputs, nameOf)),
  }
}

/** The planned moves leave out the meta group, so a drain that only this group holds up would look complete. */
function metaWait(
  map: ShardMap,
  plan: ClusterPlan,
  { placement, views }: ViewInputs,
  nameOf: NameOf,
): string | null {
  if (placement.moves.length > 0 || map.groups.some(({ change }) => change !== null)) return null
  const node = stuckMetaMember(map, plan, views)
  return node === null ? null : `no node can replace ${nameOf(node)} in the meta group`
}

/** Hashes the planner's inputs (replica placement, nodes and operator settings), so the result changes whenever the planned moves could. */
export function planFingerprint(map: ShardMap, planEpoch: number): string {
  const hosts = map.groups.map(({ group, replicas, change }) => [
    group,
    replicas.map(({ incarnation }) => incarnation).toSorted((one, other) => one - other),
    change?.id ?? 0,
  ])
  const nodes = map.nodes
    .map(({ dirId, name }) => [dirId, name])
    .toSorted(([one = ''], [other = '']) => (one < other ? -1 : 1))
  const inputs = JSON.stringify([map.clusterId, planEpoch, hosts, nodes, map.leaving])
  return createHash('sha256').update(inputs).digest('hex').slice(0, 16)
}

function nodeViews(map: ShardMap, plan: ClusterPlan, stateOf: ViewInputs['stateOf']): NodeView[] {
  const replicas = new Map<DirId, number>()
  const meta = new Set<DirId>()
  for (const group of map.groups)
    for (const { node } of group.replicas)
      if (group.group === META_GROUP) meta.add(node)
      else replicas.set(node, (replicas.get(node) ?? 0) + 1)
  const drained = new Set(plan.drained)
  const machines = machinesOf(map.nodes, plan.labels)
  return map.nodes.map(({ dirId, name }) => ({
    name,
    dirId,
    state: map.leaving.includes(dirId) ? 'leaving' : stateOf(dirId),
    drained: drained.has(dirId),
    labels: plan.labels[dirId] ?? {},
    machine: machines.get(dirId) ?? null,
    replicas: replicas.get(dirId) ?? 0,
    hostsMeta: meta.has(dirId),
  }))
}

function runningMoves(map: ShardMap, inputs: ViewInputs, nameOf: NameOf): MoveView[] {
  const { views, currentPlan: plan, reports, replaceAfterMs } = inputs
  if (map.groups.every(({ change }) => change === null)) return []
  const shards = map.groups.filter(({ group }) => group !== META_GROUP)
  const draft = new PlacementDraft(map, shards, plan, views)
  return map.groups.flatMap((group) => {
    const { change } = group
    if (change === null) return []
    const move = runningMove(group, change, reports.get(change.id) ?? null)
    return {
      group: group.group,
      nodes: move.nodes.map(nameOf),
      coming: move.coming.map(nameOf),
      going: move.going.map(nameOf),
      why: reasonOf(group, move, { draft, plan, views, isAutomatic: replaceAfterMs > 0 }),
      change: change.id,
      cancelled: change.cancelled,
      ...move.progress,
    }
  })
}

function plannedMove(map: ShardMap, { group, nodes, why }: PlannedMove, nameOf: NameOf): MoveView {
  const hosts = (map.groups.find((one) => one.group === group)?.replicas ?? []).map(({ node }) => node)
  return {
    group,
    nodes: nodes.map(nameOf),
    coming: nodes.filter((node) => !hosts.includes(node)).map(nameOf),
    going: hosts.filter((node) => !nodes.includes(node)).map(nameOf),
    why,
  }
}
