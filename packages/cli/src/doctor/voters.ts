// Counts the voters on which a group can rely, for the advice that stops a node or gives up its data.
import type { ShardStatus } from '@quorate/node'
import { assessGroups, type GroupHealth } from '@quorate/protocol'
import { laggingVoters } from '../cluster-status.ts'
import { nodesOf } from '../ring.ts'
import type { ClusterInfo } from './finding.ts'
import { isAbsent } from './repair-steps.ts'

export interface GroupVoters {
  readonly group: number
  readonly hasLeader: boolean
  readonly all: readonly string[]
  /** The voters whose nodes answer and still have the log. A stopped replica keeps its log and its vote. */
  readonly present: readonly string[]
  /** The present voters that can commit now: they are live, heard by their peers, on a healthy disk with space, and need no snapshot. */
  readonly working: readonly string[]
}

/** Lists the groups of the map. A node can still host a replica of a shard that has left it. */
export function listVoters({ nodes, map, view }: ClusterInfo): GroupVoters[] {
  const impaired = new Set([
    ...nodes.filter((node) => node.state !== 'unreachable' && node.lowOnSpace).map(({ id }) => id),
    ...(typeof view === 'string' ? [] : view.nodes)
      .filter((node) => isAbsent(node) || node.state === 'unfit')
      .map(({ name }) => name),
  ])
  const votersOf = (health: GroupHealth<ShardStatus>): GroupVoters => {
    const { group, leader, replicas } = health
    const all = leader?.voters ?? nodesOf(map, group)
    const lagging = laggingVoters(health)
    const present = replicas.filter(
      ({ node, state }) => all.includes(node) && (state === 'live' || state === 'stopped'),
    )
    const working = present.filter(
      (one) => one.state === 'live' && !impaired.has(one.node) && !lagging.includes(one),
    )
    const [presentNames, workingNames] = [present.map(({ node }) => node), working.map(({ node }) => node)]
    return { group, hasLeader: leader !== null, all, present: presentNames, working: workingNames }
  }
  return assessGroups<ShardStatus>(nodes, map)
    .filter(({ group }) => map.groups.some((one) => one.group === group))
    .map(votersOf)
}

export const isMajorityWithout = (name: string, voters: GroupVoters, kind: 'present' | 'working'): boolean =>
  2 * voters[kind].filter((one) => one !== name).length > voters.all.length

const groupsOf = (name: string, info: ClusterInfo): GroupVoters[] =>
  listVoters(info).filter(({ group }) => nodesOf(info.map, group).includes(name))

/** Whether the other nodes hold a majority of each of the node's groups. Only if they do not may the advice name an unsafe recovery. */
export const hasMajorityWithout = (name: string, info: ClusterInfo): boolean =>
  groupsOf(name, info).every((voters) => isMajorityWithout(name, voters, 'present'))

/** Whether each group of the node goes on committing without it. Only then may the advice give up a data directory that still exists. */
export const isDispensable = (name: string, info: ClusterInfo): boolean =>
  groupsOf(name, info).every((voters) => isMajorityWithout(name, voters, 'working'))
