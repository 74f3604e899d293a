// The interface through which the harness tests a store. Adding a store takes a file of about 50 lines in real/store/.
import type { ConnectOptions } from '@quorate/client'
import type { NodeStatus } from '@quorate/node'
import type { Violation } from '../check/violation.ts'
import type { Command, Machine } from '../lab/machine.ts'
import type { WorkloadClient, StoreClient } from './client.ts'
import type { GroupLeader } from '../history/run-events.ts'

/** A client capability beyond get, set and del. Each workload declares the features it needs. */
export type Feature =
  /** `cas`: a set that is conditional on the version returned by an earlier read. */
  | 'versions'
  /** `incr`: increments a number exactly once, even if the client retries a lost request. */
  | 'counters'
  /** The full Quorate client API (`QuorateWorkload`): deadlines, scans, fill leases and operator commands. */
  | 'quorate'
  /** `context.plainPorts`: sockets to the plain Redis port of each node. */
  | 'plain-port'
  /** `context.redisPorts`, which only the simulator has. */
  | 'simulated-ports'

export interface Store {
  readonly name: string
  readonly about: string
  readonly features: readonly Feature[]
  /** The Debian packages that the store needs, each with a program whose presence shows that the package is installed. */
  readonly packages?: Readonly<Record<string, string>>
  /** Names of the ports that a node listens on. The first is for clients. */
  readonly ports: readonly string[]
  /** Builds any files that the commands need. Called before the first `command`. */
  prepare?(): Promise<void>
  /** Returns the command that runs a node until it is killed. Every restart uses the same command. */
  command(machine: Machine, machines: readonly Machine[]): Command
  /**
   * Resolves with a client that may use any of the machines. May reject while the store is still starting.
   *
   * Return a `WorkloadClient` if the store's responses carry more detail than a `StoreClient` can express.
   *
   * `options` is only passed to a store with the feature `quorate`.
   */
  connect(machines: readonly Machine[], options?: ConnectOptions): Promise<StoreClient | WorkloadClient>
  /** Required for the feature `plain-port`. */
  plainPorts?(machines: readonly Machine[]): PlainPorts
  /** Returns the status of each Quorate node that responds. */
  statuses?(machines: readonly Machine[]): Promise<readonly NodeStatus[]>
  /** Returns the leader of each group, for the report page. Without this method, the page shows no leaders. */
  leaders?(machines: readonly Machine[]): Promise<readonly GroupLeader[]>
  /** Waits until every machine has all data written before this call, while clients keep writing. Rejects on timeout. */
  whole?(machines: readonly Machine[], timeoutMs: number): Promise<void>
  /** Called after all writes have stopped. Waits for the replicas to converge and returns any differences between them. */
  settle?(machines: readonly Machine[], timeoutMs: number): Promise<readonly Violation[]>
}

/** The plain Redis ports of a cluster's nodes. */
export interface PlainPorts {
  /** Returns the nodes that accept a connection now. */
  nodes(): string[]
  connect(node: string, handlers: PortHandlers): PortSocket
}

export interface PortHandlers {
  data(chunk: Buffer): void
  /** Called if the port closes the connection, or its node dies. */
  closed(): void
}

export interface PortSocket {
  write(chunk: Buffer): void
  /** Closes the sending side. Replies still arrive. */
  end(): void
  close(): void
}
