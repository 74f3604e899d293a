// The nodes of Quorate on the machines of a lab, and what an observer outside can ask of them.
import type { ConnectOptions } from '@quorate/client'
import type { NodeStatus } from '@quorate/node'
import { areServed } from '@quorate/protocol'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Machine, machineNamed } from '../lab/machine.ts'
import { openPlainLab } from '../lab/open-lab.ts'
import { StatusReader } from '../process/status-reader.ts'
import { serveCommand, type ServeOptions } from './quorate-serve.ts'

const POLL_MS = 25

export interface ClusterOptions extends ServeOptions {
  /** How many of the machines, from the first on, found the cluster. The others join when they are started. Default: all. */
  readonly bootstrapNodes?: number
  /** Options of the client that reads the statuses: TLS, a token, a longer timeout. */
  readonly observer?: ConnectOptions
}

export interface PlainClusterOptions extends ClusterOptions {
  /** The number of machines, with those that join later. */
  readonly nodes: number
  /** Gets the log and the disk of each machine. */
  readonly directory: string
  /** Names of ports that each machine has beside `client` and `peer`. */
  readonly extraPorts?: readonly string[]
}

export class QuorateCluster {
  readonly machines: readonly Machine[]
  readonly bootstrapNodes: readonly Machine[]
  readonly #options: ClusterOptions
  readonly #reader: StatusReader

  constructor(machines: readonly Machine[], options: ClusterOptions) {
    this.machines = machines
    this.bootstrapNodes = machines.slice(0, options.bootstrapNodes)
    this.#options = options
    this.#reader = new StatusReader(this.endpoints, options.observer)
  }

  /** Makes machines on plain loopback ports and installs a node on each. Nothing runs yet. */
  static async open(options: PlainClusterOptions): Promise<QuorateCluster> {
    const { nodes, directory, extraPorts = [] } = options
    const { machines } = await openPlainLab({ nodes, directory, ports: ['client', 'peer', ...extraPorts] })
    const cluster = new QuorateCluster(machines, options)
    for (const machine of machines) cluster.install(machine)
    return cluster
  }

  get shards(): number {
    return this.#options.shards
  }

  get endpoints(): string[] {
    return this.machines.map((machine) => machine.address('client').listen)
  }

  machine(name: string): Machine {
    return machineNamed(this.machines, name)
  }

  /** Sets what the next start of a machine runs: a node with the options of the cluster, but for `changes`, such as another launcher. */
  install(machine: Machine, changes: Partial<ServeOptions> = {}): void {
    machine.install(serveCommand(machine, this.bootstrapNodes, { ...this.#options, ...changes }))
  }

  /** Starts the founders that do not run, and waits until the cluster is served. Throws at once if one of them ends meanwhile. */
  async start(timeoutMs: number): Promise<void> {
    for (const machine of this.bootstrapNodes) if (!machine.running) machine.start()
    await this.waitFor('every node answers and every shard is served', timeoutMs, (statuses) => {
      const ended = this.#ended()
      if (ended.length > 0) throw new Error(ended.join('\n'))
      return this.#isServed(statuses)
    })
  }

  async kill(): Promise<void> {
    await this.close()
    await Promise.all(this.machines.map((machine) => machine.kill()))
  }

  /** Stops every node in order. */
  async stop(): Promise<void> {
    await this.close()
    await Promise.all(this.machines.map((machine) => machine.stop()))
  }

  /** Closes the client that reads the statuses. The nodes go on. */
  close(): Promise<void> {
    return this.#reader.close()
  }

  /** Returns the statuses of the nodes that answer. */
  statuses(): Promise<NodeStatus[]> {
    return this.#reader.read()
  }

  /** Waits until as many nodes answer as there are founders, and every shard and the meta group have a leader that serves. */
  async waitUntilServed(timeoutMs: number): Promise<void> {
    await this.waitFor('every node answers and every shard is served', timeoutMs, (statuses) =>
      this.#isServed(statuses),
    )
  }

  /** Reads the statuses until they are as wanted, and returns them. Throws if that takes longer, with what each node says. */
  async waitFor(
    what: string,
    timeoutMs: number,
    isMet: (statuses: readonly NodeStatus[]) => boolean,
    pollMs: number = POLL_MS,
  ): Promise<readonly NodeStatus[]> {
    const deadlineMs = performance.now() + timeoutMs
    for (;;) {
      const statuses = await this.statuses()
      if (isMet(statuses)) return statuses
      if (performance.now() > deadlineMs) {
        const lines = [
          `timed out after ${timeoutMs} ms waiting until ${what}`,
          ...statuses.map(describeStatus),
          ...this.#ended(),
        ]
        throw new Error(lines.join('\n'))
      }
      await sleep(pollMs)
    }
  }

  #isServed(statuses: readonly NodeStatus[]): boolean {
    const groups = Array.from({ length: this.shards + 1 }, (_, group) => group)
    return statuses.length >= this.bootstrapNodes.length && areServed(statuses, groups)
  }

  /** Describes each founder that does not run. */
  #ended(): string[] {
    return this.bootstrapNodes
      .filter(({ running }) => !running)
      .map((machine) => `${machine.name} is not running; its log ends with:\n${machine.logTail()}`)
  }
}

/** Returns the node and the place of each of its replicas in one line, for the message of a wait that was in vain. */
function describeStatus({ id, state, shards }: NodeStatus): string {
  const replicas = shards.map(
    ({ group, role, term, appliedIndex, commitIndex }) =>
      `${group}:${role}@${term} ${appliedIndex}/${commitIndex}`,
  )
  return `${id} ${state} ${replicas.join(', ')}`
}
