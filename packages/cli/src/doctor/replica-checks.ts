// Checks for replicas that are stopped, quarantined or far behind (docs/operations/tasks.md, "When a shard has stopped").
import type { ShardStatus } from '@quorate/node'
import { assessGroups, META_GROUP } from '@quorate/protocol'
import { laggingVoters } from '../cluster-status.ts'
import { type Check, type ClusterInfo, type Finding, formatShards } from './finding.ts'
import { comingMoves, FOLLOW_COPIES, hostsWith, receiversOf, restart, startEmpty } from './repair-steps.ts'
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
export const laggingReplicas: Check = ({ nodes }) => {
  const lagging = assessGroups<ShardStatus>(nodes).flatMap(laggingVoters)
  return [...new Set(lagging.map(({ node }) => node))].map((name) => ({
    level: 'wrong',
    node: name,
    what: `${name} is far behind in ${formatShards(lagging.flatMap(({ node, group }) => (node === name ? group : [])))}`,
    means: 'until it has installed a snapshot, each of these shards survives one failure less',
    do: `wait: the leader sends the snapshot once the disk of ${name} has space; if this lasts, check its log and its network`,
  }))
}
