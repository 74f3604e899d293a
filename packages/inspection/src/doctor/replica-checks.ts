// Checks for replicas that are stopped, quarantined, declining or far behind (docs/operations/tasks.md, "When a shard has stopped").
import type { ShardStatus } from '@quorate/node'
import { assessGroups, laggingVoters, META_GROUP, type ReplicaState } from '@quorate/protocol'
import { humanDuration } from '../text/units.ts'
import { nodesOf } from '../cluster/ring.ts'
import { freeSpace } from './disk-checks.ts'
import { type Check, type ClusterInfo, type Finding, formatShards } from './finding.ts'
import {
  BUILD_NEW_CLUSTER,
  comingMoves,
  FOLLOW_COPIES,
  hasSpaceForShard,
  hostsWith,
  receiversOf,
  restart,
  startEmpty,
  startNewNodes,
  waitsForSpace,
} from './repair-steps.ts'
import { isDispensable, isMajorityWithout, listVoters } from './voters.ts'

type Repair = Pick<Finding, 'means' | 'do'>

const OUT_OF_SERVICE = 'this replica is out of service; the other replicas are not affected'

export const failingReplicas: Check = (info) =>
  info.shards
    .filter(({ failing }) => failing.length > 0)
    .map(({ group, failing }) => ({
      level: 'wrong',
      what: `${formatShards([group])}: ${failing.join('; ')}`,
      ...(repairOfStopped(group, info) ?? repairOfQuarantined(group, info)),
    }))

/** A restart loses nothing, and only a restart ends the state, so it is advised even if shards must wait for the node. */
function repairOfStopped(group: number, info: ClusterInfo): Repair | null {
  const names = hostsWith('stopped', [group], info)
  const [first] = names
  if (first === undefined) return null
  return {
    means: names.every((name) => isDispensable(name, info))
      ? OUT_OF_SERVICE
      : 'this replica is out of service, and shards may pause during a restart, because too few other voters work',
    do: `${restart(names)}; if the replica of ${first} stops again, ${replace(first, group, info)}`,
  }
}

function repairOfQuarantined(group: number, info: ClusterInfo): Repair {
  if (info.map.nodes.length === 1) return { means: 'a quarantine is final', do: BUILD_NEW_CLUSTER }
  const [name = ''] = hostsWith('condemned', [group], info)
  const moves = typeof info.view === 'string' ? [] : comingMoves(info.view)
  return moves.some((move) => move.group === group && move.going.includes(name))
    ? { means: 'the repair is under way: the replica is being rebuilt', do: FOLLOW_COPIES }
    : { means: OUT_OF_SERVICE, do: replace(name, group, info) }
}

/** Returns the step that gives up one replica. It names a single node, because two copies of a shard must not be given up together. */
function replace(name: string, group: number, info: ClusterInfo): string {
  if (isDispensable(name, info)) return `stop the node, and ${startEmpty(name)}`
  const { view } = info
  const voters = listVoters(info).find((one) => one.group === group)
  const keep = `leave ${name} running with its data directory, which a shard needs for its majority, and repair the other nodes first`
  if (voters === undefined || !isMajorityWithout(name, voters, 'present'))
    return `${keep} or see docs/operations/tasks.md, "When most copies are lost"`
  if (typeof view === 'string' || group === META_GROUP || !isMajorityWithout(name, voters, 'working'))
    return keep
  // Only another shard needs the node, so this one replica is removed while the node runs. `underReplicatedShards` then advises a new one.
  const others = voters.all.filter((one) => one !== name)
  const receivers = receiversOf(view, info).map((node) => node.name)
  if (!others.every((one) => receivers.includes(one))) return keep
  const removal = `quorate rebalance apply --move ${group}=${others.join()} --wait`
  return `run: ${view.paused ? 'quorate rebalance resume && ' : ''}${removal}`
}

/** Reports voters that need a snapshot. `fullDisks` reports a disk that has no space for it. */
export const laggingReplicas: Check = (info) =>
  shardsByNode('behind', info).map(([name, groups]) => ({
    level: 'wrong',
    node: name,
    what: `${name} is far behind in ${formatShards(groups)}`,
    means: 'until it has installed a snapshot, each of these shards survives one failure less',
    do: `wait: the leader sends the snapshot once the disk of ${name} has space; if this lasts, check its log and its network`,
  }))

/** Reports voters that decline entries, and whether the cluster replaces them. */
export const decliningReplicas: Check = (info) =>
  shardsByNode('declining', info).map(([name, groups]) => ({
    level: 'wrong',
    node: name,
    what: `${name} has no space for the entries of ${formatShards(groups)}`,
    ...repairOfDeclining(name, groups, info),
  }))

function repairOfDeclining(name: string, groups: readonly number[], info: ClusterInfo): Repair {
  const { view, nodes, map } = info
  const risk = 'each of these shards survives one failure less'
  const free = freeSpace(name, nodes)
  if (typeof view === 'string') return { means: risk, do: free }
  const moves = comingMoves(view).filter(({ going, cancelled }) => going.includes(name) && cancelled !== true)
  const staying = groups.filter((group) => !moves.some((move) => move.group === group))
  if (staying.length === 0)
    return { means: 'the repair is under way: these replicas move to other nodes', do: FOLLOW_COPIES }
  const blocked = (why: string, ...others: string[]): Repair => ({
    means: `${risk}, and the replicas stay, because ${why}`,
    do: [free, ...others].join('; to move the replicas instead, '),
  })
  if (view.replaceAfterMs === 0) return blocked('--replace-after is 0')
  if (view.paused) return blocked('moves are paused', 'run: quorate rebalance resume')
  const receivers = receiversOf(view, info).map((node) => node.name)
  const hasTarget = (group: number): boolean =>
    receivers.some((one) => !nodesOf(map, group).includes(one) && hasSpaceForShard(one, group, info))
  const noTarget = blocked('no node without a copy would keep twice its reserve', startNewNodes(info))
  if (!staying.every(hasTarget)) return noTarget
  const versions = new Set(nodes.flatMap((node) => (node.state === 'unreachable' ? [] : node.version)))
  if (versions.size > 1)
    return { means: `${risk}; the replicas may stay until all nodes are upgraded`, do: free }
  if (waitsForSpace(view)) return noTarget
  return {
    means: `${risk}; the replicas move to other nodes after ${humanDuration(view.replaceAfterMs)}`,
    do: free,
  }
}

function shardsByNode(state: ReplicaState, { nodes }: ClusterInfo): [string, number[]][] {
  const shards = new Map<string, number[]>()
  for (const health of assessGroups<ShardStatus>(nodes))
    for (const name of laggingVoters(health, [state]))
      shards.set(name, [...(shards.get(name) ?? []), health.group])
  return [...shards]
}
