// Quorate as a store under test.
import type { NodeStatus } from '@quorate/node'
import type { Machine } from '../../shared/lab/machine.ts'
import { connectQuorate } from '../../shared/store/quorate-client.ts'
import type { Flags } from './flags.ts'
import { plainPortsOf } from './plain-ports.ts'
import { QuorateCluster } from './quorate-cluster.ts'
import { compareReplicas, waitForFullReplication } from './quorate-replicas.ts'
import { serveCommand, type ServeOptions } from './quorate-serve.ts'
import type { Store } from '../../shared/store/store.ts'
import type { GroupLeader } from '../../shared/history/run-events.ts'

const UNDER_TEST: Flags = {
  // This is safe, because the test machines are alone on their private networks.
  'insecure-network': true,
  'allow-admin': true,
  // Small values, so that segments, checkpoints and snapshots rotate within a run.
  'segment-bytes': 65_536,
  'retain-bytes': 131_072,
  'checkpoint-log-bytes': 65_536,
  'checkpoint-ms-min': 200,
  'checkpoint-ms-max': 1_000,
  'page-bytes': 128,
  // With the default interval, damage in a file that is never read would take a day to be detected.
  'scrub-ms': 10_000,
}

export interface QuorateOptions extends Partial<ServeOptions> {
  readonly name?: string
  readonly about?: string
}

/** Returns this repository's build as a store. Negative controls pass `options` to get a modified build. */
export function quorateStore(options: QuorateOptions = {}): Store {
  const { name = 'quorate', about = 'this build', shards = 4, flags = {} } = options
  const serve: ServeOptions = {
    ...options,
    shards,
    flags: (machine) => ({ ...UNDER_TEST, ...(typeof flags === 'function' ? flags(machine) : flags) }),
  }
  const observe = async <Seen>(
    machines: readonly Machine[],
    inspect: (cluster: QuorateCluster) => Promise<Seen>,
  ): Promise<Seen> => {
    const cluster = new QuorateCluster(machines, serve)
    try {
      return await inspect(cluster)
    } finally {
      await cluster.close()
    }
  }
  return {
    name,
    about,
    features: ['versions', 'counters', 'quorate'],
    ports: ['client', 'peer'],
    command: (machine, machines) => serveCommand(machine, machines, serve),
    connect: (machines, given) =>
      connectQuorate(
        machines.map((machine) => machine.address('client').listen),
        given,
      ),
    statuses: (machines) => observe(machines, (cluster) => cluster.statuses()),
    leaders: (machines) => observe(machines, async (cluster) => leadersOf(await cluster.statuses())),
    whole: (machines, timeoutMs) =>
      observe(machines, (cluster) => waitForFullReplication(cluster, timeoutMs)),
    settle: (machines, timeoutMs) =>
      observe(
        machines,
        async (cluster) => (await compareReplicas(cluster, machines.length, timeoutMs)).violations,
      ),
  }
}

/** Returns this build as a store whose nodes also open the plain Redis port. */
export function quorateWithPlainPort(options: Omit<QuorateOptions, 'flags'> = {}): Store {
  const store = quorateStore({ ...options, flags: (machine) => ({ redis: machine.address('redis').listen }) })
  return {
    ...store,
    features: [...store.features, 'plain-port'],
    ports: [...store.ports, 'redis'],
    plainPorts: plainPortsOf,
  }
}

function leadersOf(statuses: readonly NodeStatus[]): GroupLeader[] {
  return statuses.flatMap(({ id, shards }) =>
    shards
      .filter(({ role }) => role === 'leader')
      .map(({ group, term }) => ({ machine: id, group: String(group), term })),
  )
}
