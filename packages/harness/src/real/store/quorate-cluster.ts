// A Quorate cluster on the machines of a lab, with queries for an outside observer.
import type { ConnectOptions } from '@quorate/client'
import type { NodeStatus } from '@quorate/node'
import { areServed } from '@quorate/protocol'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Machine, machineNamed } from '../../shared/lab/machine.ts'
import { openPlainLab } from '../lab/open-lab.ts'
import { waitingUntil } from '../../shared/os/waits.ts'
import type { SteadyDelays } from '../lab/steady-delays.ts'
import { StartError } from '../../shared/os/errors.ts'
import { StatusReader } from './status-reader.ts'
import { serveCommand, type ServeOptions } from './quorate-serve.ts'

const POLL_MS = 25

export interface ClusterOptions extends ServeOptions {
  /** The number of machines, counted from the first, that bootstrap the cluster. The others join when they are started. Default: all. */
  readonly bootstrapNodes?: number
  /** Options for the client that reads the statuses, such as TLS, a token or a longer timeout. */
  readonly observer?: ConnectOptions
}

export interface PlainClusterOptions extends ClusterOptions {
  /** The number of machines, including machines that join later. */
  readonly nodes: number
  /** The directory for each machine's log file and disk. */
  readonly directory: string
  /** The names of each machine's ports in addition to `client` and `peer`. */
  readonly extraPorts?: readonly string[]
  readonly delays?: SteadyDelays | undefined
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

  /** Creates machines on plain loopback ports and installs a node on each, without starting them. */
  static async open(options: PlainClusterOptions): Promise<QuorateCluster> {
    const { nodes, directory, delays, extraPorts = [] } = options
    const { machines } = await openPlainLab({
      nodes,
      directory,
      delays,
      ports: ['client', 'peer', ...extraPorts],
    })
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

  /** Configures the machine's next start, using the cluster's options overridden by `changes`, such as a different launcher. */
  install(machine: Machine, changes: Partial<ServeOptions> = {}): void {
    machine.install(serveCommand(machine, this.bootstrapNodes, { ...this.#options, ...changes }))
  }

  /**
   * Starts any bootstrap nodes that are not running, and waits until all shards are served. Throws immediately if one of these nodes exits.
   */
  async start(timeoutMs: number): Promise<void> {
    for (const machine of this.bootstrapNodes) if (!machine.running) machine.start()
    await this.waitFor('every node answers and every shard is served', timeoutMs, (statuses) => {
      const ended = this.#ended()
      if (ended.length > 0) throw new StartError(ended.join('\n'))
      return this.#isServed(statuses)
    })
  }

  async kill(): Promise<void> {
    await this.close()
    await Promise.all(this.machines.map((machine) => machine.kill()))
  }

  /** Stops every node gracefully. */
  async stop(): Promise<void> {
    await this.close()
    await Promise.all(this.machines.map((machine) => machine.stop()))
  }

  /** Closes the client that reads the statuses. The nodes keep running. */
  close(): Promise<void> {
    return this.#reader.close()
  }

  /** Returns the statuses of the nodes that answer. */
  statuses(): Promise<NodeStatus[]> {
    return this.#reader.read()
  }

  /** Adds up the highest terms of all groups. Every election and leadership transfer raises the sum. */
  async sumOfTerms(): Promise<number> {
    const terms: number[] = []
    for (const { shards } of await this.statuses())
      for (const { group, term } of shards) terms[group] = Math.max(terms[group] ?? 0, term)
    return terms.reduce((sum, term) => sum + term, 0)
  }

  /** Waits until at least as many nodes respond as there are bootstrap nodes, and every shard and the meta group have a serving leader. */
  async waitUntilServed(timeoutMs: number): Promise<void> {
    await this.waitFor('every node answers and every shard is served', timeoutMs, (statuses) =>
      this.#isServed(statuses),
    )
  }

  /** Polls the statuses until `isMet` returns true, and returns them. On timeout, throws an error that includes each node's status. */
  waitFor(
    what: string,
    timeoutMs: number,
    isMet: (statuses: readonly NodeStatus[]) => boolean,
    pollMs: number = POLL_MS,
  ): Promise<readonly NodeStatus[]> {
    return waitingUntil(what, this.#poll(what, timeoutMs, isMet, pollMs))
  }

  async #poll(
    what: string,
    timeoutMs: number,
    isMet: (statuses: readonly NodeStatus[]) => boolean,
    pollMs: number,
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

  /** Describes each bootstrap node that is not running. */
  #ended(): string[] {
    return this.bootstrapNodes
      .filter(({ running }) => !running)
      .map((machine) => `${machine.name} is not running; ${machine.describeLog()}`)
  }
}

/** Summarizes a node and the progress of each of its replicas in one line, for timeout messages. */
function describeStatus({ id, state, shards }: NodeStatus): string {
  const replicas = shards.map(
    ({ group, role, term, appliedIndex, commitIndex }) =>
      `${group}:${role}@${term} ${appliedIndex}/${commitIndex}`,
  )
  return `${id} ${state} ${replicas.join(', ')}`
}
