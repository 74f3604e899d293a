// A cluster on emulated cores, with its clients.
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Cache, connect } from '@quorate/client'
import { cpuMsOf, HarnessUsageError, type QuorateCluster, waitFor } from '@quorate/harness'
import { type LeaderPolicy, META_GROUP } from '@quorate/protocol'
import { BenchChild } from '../../bench-child.ts'
import type { Build } from '../../quorate/build.ts'
import { QuorateSystem } from '../../systems/quorate.ts'
import type { Emulation } from './emulation.ts'
import { type Load, LOADS } from './results.ts'
import { movedShards, type Placement } from './settling.ts'
import type { OperationCounts, SteadyCommand } from './steady-clients.ts'

export const COPIES = 3
const TIMEOUT_MS = 60_000
const WARM_POLL_MS = 100
const idleMachine = new URL('../../main-idle-machine.ts', import.meta.url)

export interface ClusterSpec {
  readonly emulation: Emulation
  readonly directory: string
  readonly build: Build & { readonly name: string }
  readonly nodes: number
  readonly shards: number
  readonly clientsPerNode: number
  /** The CPU time that the average node spends on warming up. */
  readonly warmSeconds: number
}

/** Parses the value of `--nodes`. */
export function parseSizes(given: string): number[] {
  const sizes = given.split(',').map(Number)
  if (!sizes.every((size) => Number.isInteger(size) && size >= COPIES))
    throw new HarnessUsageError(`--nodes must be integers of at least ${COPIES}, such as 3,6`)
  return sizes
}

/** Starts a cluster that was created with the emulation's `serverEnvironment`. Each node sees an idle machine of its own. */
function startEmulatedNodes(system: QuorateSystem, emulation: Emulation): Promise<void> {
  // Nodes that compete for the real cores would miss heartbeats on a real clock. A slow clock does not slow their work.
  emulation.unthrottle(system.machines.length / COPIES)
  return system.startNodes({ nodeArguments: ['--import', idleMachine.href], hasOwnHosts: true })
}

export class EmulatedCluster {
  readonly spec: ClusterSpec
  readonly #cluster: QuorateCluster
  readonly #operator: Cache
  readonly #clients: BenchChild<SteadyCommand, OperationCounts>
  #knownToClients: Placement = []

  private constructor(spec: ClusterSpec, cluster: QuorateCluster, operator: Cache) {
    this.spec = spec
    this.#cluster = cluster
    this.#operator = operator
    this.#clients = new BenchChild('steady', spec.emulation.clientEnvironment)
  }

  /** Resolves with a warm and idle cluster. After a failure, its processes end with this process. */
  static async start(spec: ClusterSpec): Promise<EmulatedCluster> {
    const { emulation, build, directory, nodes, shards, clientsPerNode } = spec
    const environment = emulation.serverEnvironment
    const cluster = await QuorateSystem.create({ build, directory, nodes, shards, environment })
    await startEmulatedNodes(cluster, emulation)
    const { endpoints, destination } = cluster
    const started = new EmulatedCluster(spec, cluster, await connect(endpoints, { timeout: TIMEOUT_MS }))
    await started.#clients.request({ do: 'connect', destination, clients: clientsPerNode * nodes })
    await started.#warmUp()
    return started
  }

  get nodeNames(): string[] {
    return this.#cluster.machines.map(({ name }) => name)
  }

  get nodePids(): number[] {
    return this.#cluster.machines.flatMap(({ pids }) => pids)
  }

  get clientsPid(): number {
    const { pid } = this.#clients
    if (pid === null) throw new Error('the load generator did not start')
    return pid
  }

  /** A node that has recently stalled transfers no leaders. */
  get isAnyStarved(): boolean {
    return this.#cluster.machines.some(({ logFile }) => {
      const log = readFileSync(logFile, 'utf8')
      return log.lastIndexOf('starvation_began') > log.lastIndexOf('starvation_ended')
    })
  }

  async setLoad(load: Load | null): Promise<void> {
    await this.#clients.request({ do: 'load', load })
  }

  /** Lets the clients learn where the leaders are, unless they know this placement already. */
  async findLeaders(placement: Placement): Promise<void> {
    if (movedShards(this.#knownToClients, placement).length === 0) return
    await this.#clients.request({ do: 'findLeaders', shards: this.spec.shards })
    this.#knownToClients = placement
  }

  countOperations(): Promise<OperationCounts> {
    return this.#clients.request({ do: 'count' })
  }

  async setPolicy(leaders: LeaderPolicy): Promise<void> {
    await this.#operator.admin.apply({ leaders })
  }

  async placement(): Promise<Placement> {
    return (await this.#leaders()).map(({ node }) => node)
  }

  /** Transfers the leaders at once. The nodes may move them again, unless the placement suits their policy. */
  async place(wanted: Placement): Promise<void> {
    const isPlaced = await waitFor(async () => {
      const shards = movedShards(await this.placement(), wanted)
      // A transfer can time out, or the nodes can make one of their own meanwhile. The next attempt corrects both.
      await Promise.allSettled(
        shards.map((shard) => this.#operator.admin.transferLeader(shard, wanted[shard - 1])),
      )
      return shards.length === 0 ? true : null
    }, TIMEOUT_MS)
    if (isPlaced === null) throw new Error(`the leaders did not move to ${wanted.join(', ')}`)
  }

  countLeaders(placement: Placement): number[] {
    return this.nodeNames.map((name) => placement.filter((node) => node === name).length)
  }

  async stop(): Promise<void> {
    await Promise.all([this.#clients.kill(), this.#operator.close()])
    await this.#cluster.kill()
  }

  /** Every replica leads for a while, so that no placement meets code that V8 has not compiled, or clients that have no connection. */
  async #warmUp(): Promise<void> {
    const stepCpuMs = (this.spec.warmSeconds * 1_000 * this.spec.nodes) / COPIES / LOADS.length
    await this.setPolicy('even')
    const leaders = await this.#leaders()
    for (let turn = 1; turn <= COPIES; turn++) {
      await this.place(
        leaders.map(({ node, voters }) => voters[(voters.indexOf(node) + turn) % COPIES] ?? node),
      )
      for (const load of LOADS) {
        const endCpuMs = cpuMsOf(this.nodePids) + stepCpuMs
        await this.setLoad(load)
        while (cpuMsOf(this.nodePids) < endCpuMs) await sleep(WARM_POLL_MS)
      }
      await this.setLoad(null)
    }
  }

  /** Waits until each shard has exactly one leader, and returns the leaders in the order of their shards. */
  async #leaders(): Promise<{ node: string; voters: readonly string[] }[]> {
    const leaders = await waitFor(async () => {
      const found = (await this.#cluster.statuses())
        .flatMap(({ id, shards }) =>
          shards.map(({ group, role, voters }) => ({ node: id, group, role, voters })),
        )
        .filter(({ group, role }) => group !== META_GROUP && role === 'leader')
        .toSorted((one, other) => one.group - other.group)
      return found.length === this.spec.shards && found.every(({ group }, at) => group === at + 1)
        ? found
        : null
    }, TIMEOUT_MS)
    if (leaders === null) throw new Error('a shard has no leader')
    return leaders
  }
}
