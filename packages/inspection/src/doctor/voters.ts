// Counts the voters on which a group can rely, for the advice that stops a node or gives up its data.
import type { ShardStatus } from '@quorate/node'
import { assessGroups, type GroupHealth, reportedState } from '@quorate/protocol'
import { nodesOf } from '../cluster/ring.ts'
import type { ClusterInfo } from './finding.ts'
import { isAbsent } from './repair-steps.ts'

export interface GroupVoters {
  readonly group: number
  readonly hasLeader: boolean
  readonly all: readonly string[]
  /** The voters whose nodes answer and still have the log. A stopped replica keeps its log and its vote. */
  readonly present: readonly string[]
  /** The present voters that can commit now: they are current, heard by their peers, and on a healthy disk with space. */
  readonly working: readonly string[]
  /** The present voters that lack the space to catch up. Without a leader to compare with, that may be any voter on a full disk. */
  readonly outOfSpace: readonly string[]
}

/** Lists the groups of the map. A node can still host a replica of a shard that has left it. */
export function listVoters({ nodes, map, view }: ClusterInfo): GroupVoters[] {
  const full = nodes.filter((node) => node.state !== 'unreachable' && node.lowOnSpace).map(({ id }) => id)
  const impaired = new Set([
    ...full,
    ...(typeof view === 'string' ? [] : view.nodes)
      .filter((node) => isAbsent(node) || node.state === 'unfit')
      .map(({ name }) => name),
  ])
  const votersOf = (health: GroupHealth<ShardStatus>): GroupVoters => {
    const { group, leader, replicas } = health
    const all = leader?.voters ?? nodesOf(map, group)
    const present = replicas.filter(
      ({ node, state }) => all.includes(node) && (state === 'live' || state === 'stopped'),
    )
    const working = present.filter(
      (one) => reportedState(one, leader) === 'current' && !impaired.has(one.node),
    )
    const outOfSpace = present.filter((one) => {
      const state = reportedState(one, leader)
      return state === 'declining' || (full.includes(one.node) && (state === 'behind' || leader === null))
    })
    return {
      group,
      hasLeader: leader !== null,
      all,
      present: namesOf(present),
      working: namesOf(working),
      outOfSpace: namesOf(outOfSpace),
    }
  }
  return assessGroups<ShardStatus>(nodes, map)
    .filter(({ group }) => map.groups.some((one) => one.group === group))
    .map(votersOf)
}

const namesOf = (replicas: readonly { readonly node: string }[]): string[] => replicas.map(({ node }) => node)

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

/** Returns the nodes that need more space before all groups of this node can commit without it, and so replace it. */
export function fullVotersNeededWithout(name: string, info: ClusterInfo): string[] {
  const stalled = groupsOf(name, info).filter((voters) => !isMajorityWithout(name, voters, 'working'))
  return [...new Set(stalled.flatMap(({ outOfSpace }) => outOfSpace))].filter((one) => one !== name)
}
