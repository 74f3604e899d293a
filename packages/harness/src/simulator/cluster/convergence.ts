// Checks whether a healed cluster has converged: each group's replicas match its configuration, and have applied the same entries.
import type { NodeStatus, ShardStatus } from '@quorate/node'
import { servingLeader } from '@quorate/protocol'

interface Replica extends ShardStatus {
  readonly node: string
}

/** The machines that faults have damaged, by name. */
export interface Damage {
  /** Machines that may have lost replicas. */
  readonly damaged: ReadonlySet<string>
  /** Machines that cannot keep a new replica. */
  readonly broken: ReadonlySet<string>
}

/** Returns the groups whose replicas are still incomplete or out of sync. */
export function groupsThatDiffer(
  statuses: readonly NodeStatus[],
  groups: readonly number[],
  damage: Damage,
): number[] {
  const replicas = new Map<number, Replica[]>()
  for (const { id, shards } of statuses)
    for (const shard of shards) {
      if (shard.state === 'condemned' && damage.damaged.has(id)) continue
      const known = replicas.get(shard.group)
      if (known === undefined) replicas.set(shard.group, [{ ...shard, node: id }])
      else known.push({ ...shard, node: id })
    }
  const machines = new Set(statuses.map(({ id }) => id))
  return groups.filter((group) => !isConverged(replicas.get(group) ?? [], machines, damage))
}

function isConverged(
  replicas: readonly Replica[],
  machines: ReadonlySet<string>,
  { damaged, broken }: Damage,
): boolean {
  const leader = servingLeader(replicas)
  if (leader === null || leader.learners.some((name) => !broken.has(name))) return false
  const hosts = new Set(replicas.map(({ node }) => node))
  const missing = leader.voters.filter((name) => !hosts.has(name))
  const unexplained = missing.filter((name) => !damaged.has(name))
  if (unexplained.some((name) => machines.has(name))) return false
  // Tolerate one unexplained missing voter if a machine is damaged. That machine can lose two replicas of a group: first a wiped replica,
  // whose name no longer matches any node, and then its replacement.
  if (unexplained.length > Math.sign(damaged.size)) return false
  if (missing.length * 2 >= leader.voters.length) return false
  return replicas.every(
    ({ node, appliedIndex }) => leader.voters.includes(node) && appliedIndex === leader.appliedIndex,
  )
}
