// Checks for replicas that are stopped, quarantined or far behind (docs/operations/tasks.md, "When a shard has stopped").
import type { ShardStatus } from '@quorate/node'
import { assessGroups, META_GROUP } from '@quorate/protocol'
import { laggingVoters } from '../cluster-status.ts'
import { type Check, type ClusterInfo, type Finding, formatShards } from './finding.ts'
import { comingMoves, FOLLOW_COPIES, startEmpty } from './repair-steps.ts'
import { isDispensable, isMajorityWithout, listVoters } from './voters.ts'

type Repair = Pick<Finding, 'means' | 'do'>

const OUT_OF_SERVICE = 'this replica is out of service; the other replicas are not affected'

/** Names the repair of one replica of each shard, because two nodes of a shard must not be down together. */
export const failingReplicas: Check = (info) =>
  info.shards
    .filter(({ failing }) => failing.length > 0)
    .map(({ group, failing }) => {
      const hostOf = (state: ShardStatus['state']): string | undefined =>
        info.nodes.find(({ shards }) => shards.some((one) => one.group === group && one.state === state))?.id
      const stopped = hostOf('stopped')
      return {
        level: 'wrong',
        what: `${formatShards([group])}: ${failing.join('; ')}`,
        ...(stopped === undefined
          ? repairOfQuarantined(hostOf('condemned') ?? '', group, info)
          : repairOfStopped(stopped, info)),
      }
    })

const renew = (name: string): string => `stop the node, and ${startEmpty(name)}`

/** A restart loses nothing, and only a restart ends the state, so it is advised even if shards must wait for the node. */
function repairOfStopped(name: string, info: ClusterInfo): Repair {
  if (isDispensable(name, info))
    return { means: OUT_OF_SERVICE, do: `restart ${name}; if the replica stops again, ${renew(name)}` }
  return {
    means: `this replica is out of service, and shards may pause while ${name} restarts, because too few other voters work`,
    do: `restart ${name}; if the replica stops again, keep its data directory, and repair the other nodes first`,
  }
}

function repairOfQuarantined(name: string, group: number, info: ClusterInfo): Repair {
  const { view } = info
  const moves = typeof view === 'string' ? [] : comingMoves(view)
  if (moves.some((move) => move.group === group && move.going.includes(name)))
    return { means: 'the repair is under way: the replica is being rebuilt', do: FOLLOW_COPIES }
  if (isDispensable(name, info)) return { means: OUT_OF_SERVICE, do: renew(name) }
  const voters = listVoters(info).find((one) => one.group === group)
  const keep = `leave ${name} running with its data directory, which a shard needs for its majority, and repair the other nodes first`
  if (voters === undefined || !isMajorityWithout(name, voters, 'present'))
    return {
      means: OUT_OF_SERVICE,
      do: `${keep} or see docs/operations/tasks.md, "When most copies are lost"`,
    }
  if (typeof view === 'string' || group === META_GROUP || !isMajorityWithout(name, voters, 'working'))
    return { means: OUT_OF_SERVICE, do: keep }
  // Only another shard needs the node, so this one replica is removed while the node runs. `underReplicatedShards` then advises a new one.
  const removal = `quorate rebalance apply --move ${group}=${voters.all.filter((one) => one !== name).join()} --wait`
  return { means: OUT_OF_SERVICE, do: view.paused ? 'quorate rebalance resume' : removal }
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
