// Starts and queries the clusters of all benchmarks. The nodes have default settings, unless a plan says otherwise.
import { type Cache, connect } from '@quorate/client'
import { type Flags, type Machine, QuorateCluster, type SteadyDelays } from '@quorate/harness'
import { META_GROUP } from '@quorate/protocol'
import type { ProbeAnswers } from './probe.ts'
import type { BenchCredentials } from './credentials.ts'

const NODES = 3
/** Long enough to bootstrap a thousand shards on a busy machine. */
export const READY_TIMEOUT_MS = 180_000
const STATUS_TIMEOUT_MS = 5_000
const TRANSFER_TIMEOUT_MS = 30_000
const TRANSFER_ATTEMPTS_MAX = 20
/** The timeout is generous because collecting a CPU profile can be slow. */
const PROBE_TIMEOUT_MS = 30_000

interface MachinesPlan {
  readonly directory: string
  readonly shards: number
  /** Default: 3. */
  readonly nodes?: number
  /** Defaults to the launcher of this build. */
  readonly launcher?: string | undefined
  readonly environment?: Readonly<Record<string, string>>
  readonly credentials?: BenchCredentials | undefined
  readonly statusTimeoutMs?: number
  readonly delays?: SteadyDelays
}

/** The settings that may change from one start of the nodes to the next. */
export interface StartOptions {
  readonly flags?: Flags
  readonly nodeArguments?: readonly string[]
  /** The optional ports on which each node listens. `machine.address` knows them by these names. */
  readonly ports?: readonly ('redis' | 'http')[]
  /** Loads probe.ts into each node. With `counts`, it also counts calls and allocations, which makes the node several times slower. */
  readonly probe?: 'samples' | 'counts'
}

/** Resolves when every shard is available. A cluster that fails to start is killed. */
export async function startCluster(plan: MachinesPlan & StartOptions): Promise<QuorateCluster> {
  const cluster = await openCluster(plan)
  try {
    await startNodes(cluster, plan, plan.credentials)
    return cluster
  } catch (error) {
    await cluster.kill()
    throw error
  }
}

/** The first half of `startCluster`, for a run that starts the same nodes several times. */
export function openCluster(plan: MachinesPlan): Promise<QuorateCluster> {
  const { nodes = NODES, credentials, statusTimeoutMs = STATUS_TIMEOUT_MS } = plan
  const observer = { ...credentials?.admin, timeout: statusTimeoutMs }
  return QuorateCluster.open({ ...plan, nodes, observer, extraPorts: ['probe', 'redis', 'http'] })
}

/** The second half of `startCluster`. */
export function startNodes(
  cluster: QuorateCluster,
  { flags, nodeArguments = [], ports = [], probe }: StartOptions,
  credentials?: BenchCredentials,
): Promise<void> {
  for (const machine of cluster.machines) {
    const preload = new URL(`probe.js?listen=${machine.address('probe').listen}`, import.meta.url)
    if (probe === 'counts') preload.search += '&count'
    const addresses = Object.fromEntries(ports.map((port) => [port, machine.address(port).listen]))
    cluster.install(machine, {
      nodeArguments: probe === undefined ? nodeArguments : ['--import', preload.href, ...nodeArguments],
      flags: { ...credentials?.provisionNode(machine), ...addresses, ...flags },
    })
  }
  return cluster.start(READY_TIMEOUT_MS)
}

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

/** Makes the first node the leader of every shard without waiting for the cluster to balance itself, and resolves with that node. */
export async function gatherLeaders(cluster: QuorateCluster): Promise<Machine> {
  const leader = cluster.machine('n1')
  const shards = Array.from({ length: cluster.shards }, (_, index) => index + 1)
  const ledByOthers = async (): Promise<number[]> => {
    const [led = []] = await shardsLed(cluster)
    return shards.filter((shard) => !led.includes(shard))
  }
  if ((await ledByOthers()).length === 0) return leader
  const cache = await connect(cluster.endpoints, { timeout: TRANSFER_TIMEOUT_MS })
  try {
    await cache.admin.apply({ leaders: 'together' })
    for (let attempt = 1; attempt <= TRANSFER_ATTEMPTS_MAX; attempt++) {
      const others = await ledByOthers()
      if (others.length === 0) return leader
      // A transfer can time out on a busy machine. The next attempt repeats it.
      await Promise.allSettled(others.map((shard) => cache.admin.transferLeader(shard, leader.name)))
    }
    throw new Error(`${leader.name} did not become the leader of every shard`)
  } finally {
    await cache.close()
  }
}
