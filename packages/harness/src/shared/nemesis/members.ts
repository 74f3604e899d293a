// Faults that change the members and leaders of groups under load.
import { listOf, nodeArguments, nodeListArguments, integer, integerOrNever } from './argument.ts'
import type { SimulatedCluster } from '../../simulator/cluster/simulated-cluster.ts'
import { type Fault, fault, type VirtualContext, virtualFault } from './fault.ts'
import { PLAN_CHANGE_TIMEOUT_MS, submitUntilAccepted, submitChange } from './plan-changes.ts'
import { claimAll, names } from './victims.ts'

const RETRY_MS = 200
/** The minimum number of replicas after a membership change, so that a majority stays intact if one machine is damaged. */
const MEMBERS = 3
const MEMBERS_MAX = 5

export const drain: Fault = fault({
  name: 'drain',
  nemesis: 'members',
  about: 'a node is drained and then undrained: replicas and leaders move',
  needs: ['quorate'],
  // Every group has three replicas, so a drained replica needs a fourth node to move to.
  nodesMin: MEMBERS + 1,
  isOnRequest: true,
  proofMsMax: PLAN_CHANGE_TIMEOUT_MS,
  arguments: nodeArguments,
  draw: (context) => ({
    node: context.random.pick(names(context)),
    for: context.random.wholeBetween(1_000, 8_000),
  }),
  strike: async (context, { node }) => {
    const { operator } = context
    const nodes = (await operator.view())?.nodes ?? []
    const replicas = nodes.find(({ name }) => name === node)?.replicas ?? 0
    // Skip the fault if an earlier drain is still in progress.
    if (replicas === 0 || nodes.some(({ drained }) => drained)) return null
    if (!(await submitChange(context, { drain: [node] }))) return null
    return {
      what: `${node} is drained`,
      machines: [node],
      proof: async () => {
        const left = (await operator.view())?.nodes.find(({ name }) => name === node)?.replicas ?? replicas
        return left < replicas ? `${replicas - left} of ${replicas} replicas moved` : null
      },
      heal: () => submitUntilAccepted(context, { undrain: [node] }, `undrain ${node}`),
    }
  },
})

/** Sends the membership change directly to the meta group's leader, bypassing the plan. */
export const members: Fault = virtualFault({
  name: 'members',
  about: 'a group, perhaps the meta group, moves to other nodes; often its leader is not among them',
  // If `withdraw` is set, the change is cancelled that many ms after it was accepted.
  arguments: { group: integer, ...nodeListArguments, withdraw: integerOrNever },
  draw: (context) => {
    const { cluster, random } = context
    const groups = cluster.leaders()
    if (groups.length === 0) return null
    const { group, leader } = random.pick(groups)
    const nodes = drawMembers(context, leader)
    if (nodes === null) return null
    const withdraw = random.chance(0.15) ? random.wholeBetween(0, 400) : null
    return { group, nodes, withdraw, for: random.wholeBetween(1_000, 6_000) }
  },
  strike: ({ world, cluster }, { group, nodes, withdraw }) => {
    // Skip the change if it has too few members or a member with a damaged disk, because the group could lose its intact majority.
    if (nodes.length < MEMBERS || !nodes.every((name) => cluster.machine(name).hasUsableDisk)) return null
    let change: number | null = null
    let healed = false
    const request = (): void => {
      if (change !== null || healed) return
      cluster.metaLeader()?.changeMembership(group, nodes, (id) => {
        change ??= id
        if (withdraw !== null)
          world.process.schedule(withdraw, 'withdraw', () => {
            cluster.metaLeader()?.cancelMembershipChange(group, id)
          })
      })
      world.process.schedule(RETRY_MS, 'ask', request)
    }
    request()
    return {
      // Acceptance is enough as proof, whether the change has since completed, failed or is still in progress.
      proof: () => (change === null ? null : `change ${change} was accepted`),
      heal: () => {
        healed = true
      },
    }
  },
})

/** Picks random running nodes, and excludes the leader half of the time. Returns null if there are too few. */
function drawMembers(context: VirtualContext, leader: string): string[] | null {
  const { cluster, random } = context
  const drawn = random.shuffle(
    (claimAll(context) ?? []).filter((name) => cluster.machine(name).hasUsableDisk),
  )
  const count = drawn.length >= MEMBERS_MAX && random.chance(0.2) ? MEMBERS_MAX : MEMBERS
  const without = random.chance(0.5) ? drawn.filter((name) => name !== leader) : drawn
  const chosen = (without.length >= count ? without : drawn).slice(0, count)
  return chosen.length < count ? null : chosen
}

export const transfer: Fault = virtualFault({
  name: 'transfer',
  about: 'a node transfers leadership of one or all of its groups to other voters',
  arguments: { ...nodeArguments, groups: listOf(integer) },
  draw: ({ cluster, random }) => {
    const led = ledGroups(cluster)
    if (led.length === 0) return null
    const one = random.pick(led)
    const transferred = random.chance(0.3) ? led.filter(({ node }) => node === one.node) : [one]
    return {
      node: one.node,
      groups: transferred.map(({ group }) => group),
      for: random.wholeBetween(200, 1_500),
    }
  },
  strike: ({ cluster }, { node, groups }) => {
    const transferred = ledGroups(cluster).filter((one) => one.node === node && groups.includes(one.group))
    if (transferred.length === 0) return null
    cluster.machine(node).transferLeadership(groups)
    return {
      proof: () => {
        const successor = ledGroups(cluster).find(
          (now) =>
            now.node !== node &&
            transferred.some(({ group, term }) => group === now.group && term < now.term),
        )
        return successor === undefined ? null : `${successor.node} leads group ${successor.group}`
      },
      heal: () => {},
    }
  },
})

function ledGroups(
  cluster: SimulatedCluster,
): { readonly node: string; readonly group: number; readonly term: number }[] {
  return cluster
    .statuses()
    .flatMap(({ id, shards }) =>
      shards.filter(({ role }) => role === 'leader').map(({ group, term }) => ({ node: id, group, term })),
    )
}
