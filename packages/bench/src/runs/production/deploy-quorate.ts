// The nodes and clients of one build.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { type Cache, connect } from '@quorate/client'
import { progress, type QuorateCluster } from '@quorate/harness'
import type { LeaderPolicy } from '@quorate/protocol'
import { BenchChild } from '../../bench-child.ts'
import { becomeIdle } from '../../host.ts'
import type { Build } from '../../quorate/build.ts'
import { openCluster, shardsLed, spreadLeaders, startNodes } from '../../quorate/cluster.ts'
import { REQUEST_TIMEOUT_MS } from '../../systems/quorate.ts'
import { startEmulatedNodes } from '../machines/emulated-cluster.ts'
import type { ClientsCommand, Report } from './clients.ts'
import { type Deployment, MAX_BYTES, type Site } from './deployment.ts'
import { KEY_PREFIX } from './workloads.ts'

const DEFAULT_SHARDS = 8
/** With the default shards, the nodes of a large cluster would lead unequal parts, and some none. */
const SHARDS_PER_NODE_MIN = 2
const IDLE_TIMEOUT_MS = 20_000

export async function deployQuorate(
  { directory, emulation, defer }: Site,
  build: Build,
  nodes: number,
  leaders: LeaderPolicy,
): Promise<Deployment> {
  const cluster = await openCluster({
    nodes,
    shards: Math.max(DEFAULT_SHARDS, SHARDS_PER_NODE_MIN * nodes),
    directory,
    launcher: build.launcher,
    // `quorate dev`, the container image and the systemd unit limit the arenas too.
    environment: { MALLOC_ARENA_MAX: '2', ...emulation?.serverEnvironment },
  })
  defer(() => cluster.kill())
  const flags = { 'max-bytes': MAX_BYTES }
  await (emulation === undefined
    ? startNodes(cluster, { flags })
    : startEmulatedNodes(cluster, emulation, flags))
  if (leaders !== 'auto') await asOperator(cluster, (cache) => cache.admin.apply({ leaders }))
  if (leaders === 'even') await asOperator(cluster, (cache) => spreadLeaders(cluster, cache))
  const clients = new BenchChild<ClientsCommand, Report>('production', emulation?.clientEnvironment)
  defer(() => clients.kill())
  const { machines, endpoints } = cluster
  const { version } = JSON.parse(readFileSync(path.join(build.directory, 'package.json'), 'utf8')) as {
    version: string
  }
  return {
    version,
    machines,
    clientsPid: clients.pid,
    start: (workload, seed) =>
      clients.request({ do: 'start', destination: { module: build.client, endpoints }, workload, seed }),
    step: (step) => clients.request({ do: step }),
    leaders: async () => (await shardsLed(cluster)).map(({ length }) => length),
    clear: async () => {
      await asOperator(cluster, (cache) => cache.keyspace(KEY_PREFIX).clear())
      // Compactions would otherwise take the cores from the system whose turn is next.
      const areIdle = await Promise.all(machines.map(({ pids }) => becomeIdle(pids, IDLE_TIMEOUT_MS)))
      if (areIdle.includes(false))
        progress(`a node is still busy after ${IDLE_TIMEOUT_MS / 1_000} s without load`)
    },
  }
}

async function asOperator(
  { endpoints }: QuorateCluster,
  work: (cache: Cache) => Promise<unknown>,
): Promise<void> {
  const cache = await connect(endpoints, { timeout: REQUEST_TIMEOUT_MS })
  try {
    await work(cache)
  } finally {
    await cache.close()
  }
}
