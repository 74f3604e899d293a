// Queries the probes and leaders of a Quorate cluster, and moves its leaders.
import type { Cache } from '@quorate/client'
import type { Machine, QuorateCluster } from '@quorate/harness'
import { META_GROUP } from '@quorate/protocol'
import type { ProbeAnswers } from './probe.ts'

/** The timeout is generous because collecting a CPU profile can be slow. */
const PROBE_TIMEOUT_MS = 30_000

export async function queryProbe<Route extends keyof ProbeAnswers>(
  machine: Machine,
  route: Route,
): Promise<ProbeAnswers[Route]> {
  try {
    const url = `http://${machine.address('probe').listen}/${route}`
    const response = await fetch(url, { signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) })
    return (await response.json()) as ProbeAnswers[Route]
  } catch (cause) {
    throw new Error(`the probe of ${machine.name} did not respond:\n${machine.logTail()}`, { cause })
  }
}

export function sampleAll({ machines }: QuorateCluster): Promise<ProbeAnswers['sample'][]> {
  return Promise.all(machines.map((machine) => queryProbe(machine, 'sample')))
}

/** Returns the highest resident memory of any node. */
export async function residentBytesMax(cluster: QuorateCluster): Promise<number> {
  return Math.max(...(await sampleAll(cluster)).map(({ residentBytes }) => residentBytes))
}

/** Returns the shards that each machine leads, in machine order. Group 0 is excluded because it is the meta group, not a shard. */
export async function shardsLed(cluster: QuorateCluster): Promise<number[][]> {
  const statuses = await cluster.statuses()
  return cluster.machines.map(({ name }) => {
    const replicas = statuses.find(({ id }) => id === name)?.shards ?? []
    return replicas.filter(({ group, role }) => group > 0 && role === 'leader').map(({ group }) => group)
  })
}

/** Gives each shard to the voter that leads the fewest so far. The policy corrects the rest, but alone it could outlast a short warm-up. */
export async function spreadLeaders(cluster: QuorateCluster, { admin }: Cache): Promise<void> {
  const chosen: (string | undefined)[] = []
  const ledBy = (node: string): number => chosen.filter((other) => other === node).length
  const transfers = (await cluster.statuses())
    .flatMap(({ shards }) => shards)
    .filter(({ group, role }) => group !== META_GROUP && role === 'leader')
    .map(({ group, voters }) => {
      const [node] = voters.toSorted((one, other) => ledBy(one) - ledBy(other))
      chosen.push(node)
      return admin.transferLeader(group, node)
    })
  await Promise.allSettled(transfers)
}
