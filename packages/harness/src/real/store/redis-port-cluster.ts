// A Quorate cluster whose nodes all open their Redis port.
import type { Machine } from '../../shared/lab/machine.ts'
import type { Flags } from './flags.ts'
import { type PlainClusterOptions, QuorateCluster } from './quorate-cluster.ts'

const SERVED_TIMEOUT_MS = 60_000

export async function startWithRedisPorts(
  options: PlainClusterOptions,
  flags: Flags = {},
): Promise<QuorateCluster> {
  const cluster = await QuorateCluster.open({ ...options, extraPorts: ['redis'] })
  for (const machine of cluster.machines)
    cluster.install(machine, { flags: { ...flags, redis: machine.address('redis').listen } })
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
