// What the harness has to know of a store to test it. A file of about 50 lines in this folder is enough for another one.
import type { ConnectOptions } from '@quorate/client'
import type { NodeStatus } from '@quorate/node'
import type { Violation } from '../check/violation.ts'
import type { Command, Machine } from '../lab/machine.ts'
import type { WorkloadClient } from '../workload/worker.ts'
import type { StoreClient } from './client.ts'

/** What clients can do beyond get, set and del. A workload says what it needs. */
export type Feature =
  /** `cas`: a conditional set by the version that a read has shown. */
  | 'versions'
  /** `incr`: adds to a number, once, though the client repeats a lost request. */
  | 'counters'
  /** The client's own interface (`QuorateWorkload`): deadlines, scans, fill leases, operators. */
  | 'quorate'

/** A machine tells by this who leads what. */
export interface GroupLeader {
  readonly machine: string
  readonly group: string
  readonly term: number
}

export interface Store {
  readonly name: string
  readonly about: string
  readonly features: readonly Feature[]
  /** Debian packages that have its programs, with a program of each by which it is found. */
  readonly packages?: Readonly<Record<string, string>>
  /** Names of the ports that a node listens on. The first is for clients. */
  readonly ports: readonly string[]
  /** Makes what the commands need, before the first of them. */
  prepare?(): Promise<void>
  /** Returns the command that runs a node until it is killed. It is the same at each start. */
  command(machine: Machine, machines: readonly Machine[]): Command
  /**
   * Resolves with a client that may use any of the machines; may reject while there is no store yet. A `WorkloadClient` is for stores
   * that tell more of an answer than a `StoreClient` can. Only a store with the feature `quorate` gets `options`.
   */
  connect(machines: readonly Machine[], options?: ConnectOptions): Promise<StoreClient | WorkloadClient>
  /** Returns the status of each node of Quorate that answers. */
  statuses?(machines: readonly Machine[]): Promise<readonly NodeStatus[]>
  /** Returns who leads which group, for the page; missing = the page does not show it. */
  leaders?(machines: readonly Machine[]): Promise<readonly GroupLeader[]>
  /** Waits, while clients write, until each machine has all that was written before; rejects if that takes longer. */
  whole?(machines: readonly Machine[], timeoutMs: number): Promise<void>
  /** Waits, when nobody writes any more, until all copies are the same, and returns where they differ. */
  settle?(machines: readonly Machine[], timeoutMs: number): Promise<readonly Violation[]>
}
