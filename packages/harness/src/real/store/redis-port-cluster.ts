// A Quorate cluster whose nodes all open both Redis ports.
import type { Machine } from '../../shared/lab/machine.ts'
import type { Flags } from './flags.ts'
import { type PlainClusterOptions, QuorateCluster } from './quorate-cluster.ts'
import { runQuorate } from './quorate-serve.ts'

const SERVED_TIMEOUT_MS = 60_000

/** The names of a machine's plain port and cluster port, which are also the flags that open them. */
export const REDIS_PORTS: readonly string[] = ['redis', 'redis-cluster']

export const redisPortFlags = (machine: Machine): Flags =>
  Object.fromEntries(REDIS_PORTS.map((name) => [name, machine.address(name).listen]))

export async function startWithRedisPorts(
  options: PlainClusterOptions,
  flags: Flags = {},
): Promise<QuorateCluster> {
  const cluster = await QuorateCluster.open({ ...options, extraPorts: REDIS_PORTS })
  for (const machine of cluster.machines)
    cluster.install(machine, { flags: { ...flags, ...redisPortFlags(machine) } })
  await cluster.start(SERVED_TIMEOUT_MS)
  return cluster
}

/** Returns the machine that leads the most shards. */
export async function mainLeaderOf(cluster: QuorateCluster): Promise<Machine> {
  const led = (await cluster.statuses()).map(({ id, shards }) => ({
    id,
    count: shards.filter(({ group, role }) => group > 0 && role === 'leader').length,
  }))
  return cluster.machine(led.toSorted((one, other) => other.count - one.count)[0]?.id ?? 'n1')
}

/** Takes the changelog's step for a cluster of 0.11.0 that has no keys to copy. Without it, upgraded nodes close their plain port. */
export async function makeStandalone(cluster: QuorateCluster): Promise<void> {
  const flags = ['--standalone', 'on', '--force', '--yes', '--timeout', `${SERVED_TIMEOUT_MS}ms`]
  await runQuorate(['redis', ...flags], cluster.endpoints)
  await cluster.waitFor(
    'all nodes know that the cluster is standalone',
    SERVED_TIMEOUT_MS,
    (all) => all.length === cluster.machines.length && all.every(({ redis }) => redis?.standalone === true),
  )
}
