// Checks a healed cluster against its plan: groups have their planned copies where possible, no movable replica remains on a drained node,
// and no move is pending.
import type { NodeStatus } from '@quorate/node'
import { type ClusterView, assessGroups, META_GROUP, type MoveView } from '@quorate/protocol'

/** The size of the meta group in a cluster with at least this many machines. In smaller clusters it has three members. */
const META_MEMBERS_MAX = 5

/**
 * Returns one message for each difference from the plan. The actual placement comes from the replicas' statuses, not from the planner.
 * `broken` lists the machines that cannot keep a new replica.
 */
export function placementProblems(
  view: ClusterView,
  statuses: readonly NodeStatus[],
  broken: ReadonlySet<string>,
): string[] {
  const drained = new Set(view.nodes.filter((node) => node.drained).map(({ dirId }) => dirId))
  const isEligible = ({ id, dirId }: NodeStatus): boolean => !broken.has(id) && !drained.has(dirId)
  const eligible = statuses.filter(isEligible).map(({ id }) => id)
  const isDrained = (name: string): boolean =>
    statuses.some(({ id, dirId }) => id === name && drained.has(dirId))
  const problems = [
    ...view.underWay.map(describe('is in progress')),
    ...view.next.map(describe('is pending')),
  ]
  for (const [group, hosts] of hostsOf(statuses)) {
    const wanted = group === META_GROUP ? metaMembers(view, eligible) : view.copies
    const possible = oddAtMost(Math.min(wanted, eligible.length))
    if (hosts.length < possible)
      problems.push(
        `group ${group} has ${hosts.length} copies, on ${hosts.join(', ')}, but could have ${possible}`,
      )
    // The meta group may have five members even if fewer nodes are eligible, because its size also takes damaged nodes into account.
    const copiesMax = group === META_GROUP ? META_MEMBERS_MAX : wanted
    if (hosts.length > copiesMax)
      problems.push(`group ${group} has ${hosts.length} copies instead of ${copiesMax}`)
    const free = eligible.find((name) => !hosts.includes(name))
    const left = hosts.find(isDrained)
    if (left !== undefined && free !== undefined)
      problems.push(`group ${group} is still on ${left}, which is drained, but could move to ${free}`)
  }
  return problems
}

/** Returns the minimum size of the meta group. If nodes share machines, it may stay at three even with five nodes. */
function metaMembers({ nodes }: ClusterView, eligible: readonly string[]): number {
  const machines = new Set(eligible.map((name) => nodes.find((node) => node.name === name)?.machine ?? name))
  return machines.size >= META_MEMBERS_MAX ? META_MEMBERS_MAX : 3
}

/** Returns, for each group, the nodes that have a live replica and are voters in the leader's configuration. */
function hostsOf(statuses: readonly NodeStatus[]): Map<number, string[]> {
  const hosts = new Map<number, string[]>()
  for (const { group, leader, replicas } of assessGroups(statuses)) {
    if (leader === null) continue
    const live = new Set(replicas.filter(({ state }) => state === 'live').map(({ node }) => node))
    hosts.set(
      group,
      leader.voters.filter((name) => live.has(name)),
    )
  }
  return hosts
}

const describe =
  (what: string) =>
  ({ group, nodes, why }: MoveView): string =>
    `the move of group ${group} to ${nodes.join(', ')} (${why}) ${what}`

const oddAtMost = (size: number): number => (size % 2 === 0 ? size - 1 : size)
