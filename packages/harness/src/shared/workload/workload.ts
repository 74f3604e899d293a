// A workload defines the operations that clients run against a store, and how the results are checked. The same workload runs on real
// processes and in the simulator, so it must take time and randomness from its context (packages/harness/README.md, "A workload for both
// worlds").
import type { PlanChange } from '@quorate/protocol'
import type { AppliedChanges } from '../check/applied-changes.ts'
import type { CommandLog } from '../check/command-log.ts'
import type { LinearizableOptions } from '../check/linearizable.ts'
import type { ClusterSample } from '../check/resends.ts'
import type { Pause } from '../check/tracking.ts'
import type { Violation, Finding } from '../check/violation.ts'
import type { SeededRandom } from '../seeded-random.ts'
import type { Feature, PlainPorts, PortHandlers, PortSocket } from '../store/store.ts'
import type { GroupLeader, RunEvents } from '../history/run-events.ts'
import type { Clients, ClientsOptions } from './clients.ts'
import type { Operation } from '../history/history.ts'
import type { RedisPortKind, Tenant } from './tenant.ts'
import type { Step, WorkerClock } from './worker.ts'
import type { WorkloadClient } from '../store/client.ts'

export interface Workload {
  readonly name: string
  readonly about: string
  /** The store features that the workload requires. Default: none beyond get, set and del. */
  readonly needs?: readonly Feature[]
  /** Set if the load is so high that operations time out even without a fault. */
  readonly overloads?: true
  /** The reason why the workload needs real processes. Absent if the simulator can run it. */
  readonly whyNotSimulated?: string
  /**
   * Set if operations time out faster than an election completes, so that outcomes may be unknown even though a majority is always
   * available.
   */
  readonly hasShortTimeouts?: true
  readonly simulated?: SimulatedLoad
  start(context: WorkloadContext): Promise<Load>
}

/** How the simulator uses a workload. */
export interface SimulatedLoad {
  /** The fraction of seeds that run this workload. Default 0.1. */
  readonly share?: number
  /** The number of clients. Default 2. */
  readonly clients?: number
  /** True if `judge` takes `context.evictions` into account. Otherwise the workload never runs with eviction enabled. */
  readonly judgesEvictions?: boolean
  /** A run that requests this workload draws no others besides a small `combined`, so that it is cheaper. Default false. */
  readonly isExclusive?: boolean
  /** If true, all nodes of a run that requests this workload stand in regions of their own. Default false. */
  readonly needsDistance?: boolean
  /** If true, a run that requests this workload has `context.applied`, the newest level unless it upgrades, and no `combined`. */
  readonly readsChanges?: boolean
  /** If set, a run that requests this workload has `context.commandLog`. Most such runs have this size limit for each shard. */
  readonly commandLog?: { readonly shardBytes: number }
  /** If set, a run that requests this workload has a size limit that a few values of this size fill, and omits `combined`. */
  readonly valueBytesMax?: number
  /** If set, a run that requests this workload has large programs, and each shard has at least this limit, whatever slots it owns. */
  readonly shardBytesForReplies?: number
  /** If true, a run that requests this workload always has a size limit. Default false. */
  readonly needsLimit?: boolean
  /** Raises the size limit of each shard in a run that requests this workload. Default 0. */
  readonly extraShardBytes?: number
  /** Raises the cluster's size limit, if it has one and the run uses a database from 16 to 31, which evicts nothing. Default 0. */
  readonly extraPinnedBytes?: number
  /**
   * The slots in which the workload runs programs; none by default. A run that requests such a workload moves these slots often, uses tiny
   * pages and little memory, and omits `combined`.
   */
  readonly programSlots?: readonly number[]
  /** The prefixes of all its keys, in any database. If the run draws a prefix token, its clients get only these. Default: all keys. */
  readonly keyPrefixes?: readonly string[]
  /** A change that the operator makes before the workload starts. Simulated clients may not administer the cluster. Default: none. */
  readonly planChange?: PlanChange
  /** Identifies its keys that may be evicted although they appear in no recorded operation. Default: none. */
  readonly toleratesEviction?: (key: string) => boolean
}

/** The environment that a run provides to one workload. */
export interface WorkloadContext extends RunContext {
  /**
   * Checks that one order of the operations explains all answers, and returns the violations. `history` must have every write to its keys.
   * Default: all that the workload's clients have recorded, without `checksPositions`.
   */
  readonly checkLinearizable: (history?: readonly Operation[], options?: LinearizableOptions) => Violation[]
}

/** The part of a workload's environment that real processes or the simulator provide. */
export interface RunContext {
  /** The number of clients configured for the run. */
  readonly clients: number
  readonly clock: WorkerClock
  readonly random: SeededRandom
  /** The factor by which the workload's pauses between steps are stretched. It is 1 on real processes. */
  readonly slowdown: number
  /** Whether keys must expire on time according to `clock`. False in the simulator, whose faults change the rate of many clocks at once. */
  readonly keepsTime: boolean
  /** The store's evictions so far, across all workloads. Absent if the store has no size limit. */
  readonly evictions?: readonly Operation[] | undefined
  /** The changes that the shards have applied so far. Present only in the simulator, and only with `readsChanges`. */
  readonly applied?: Pick<AppliedChanges, 'of' | 'followList'> | undefined
  /** The Redis commands that the shards have committed. Present only in the simulator, and only with `commandLog`. */
  readonly commandLog?: CommandLog | undefined
  /** The cluster's size limit, or 0 for none. Present only in the simulator. */
  readonly maxBytes?: number
  /** True in a simulated run in which most programs are large. Default false. */
  readonly hasLargePrograms?: boolean
  /** True in a simulated run whose cluster may lack the newest level, because some nodes run an older release. Default false. */
  readonly hasOlderNodes?: boolean
  /** How Redis workloads connect. Only the simulator varies it. */
  readonly tenant: Tenant
  /** Connects clients, and lets each of them repeat `step` until they are stopped. */
  repeat(name: string, step: Step, options?: ClientsOptions): Promise<Clients>
  /** Connects a client whose operations are not recorded. The caller must close it. */
  connect(): Promise<WorkloadClient>
  /** Resolves with the leader of each group. Absent in the simulator and for stores that do not report leaders. */
  readonly leaders?: (() => Promise<readonly GroupLeader[]>) | undefined
  /** Present in the simulator, and for a store with the feature `plain-port`. */
  readonly plainPorts?: PlainPorts | undefined
  /** Present only in the simulator. */
  readonly redisPorts?: RedisPorts
}

/** Both Redis ports of each simulated node. */
export interface RedisPorts extends PlainPorts {
  /** The default port is the plain one. */
  connect(node: string, handlers: PortHandlers, port?: RedisPortKind): PortSocket
  /** The pauses so far of nodes whose port is open. */
  readonly pauses: readonly Pause[]
  /** The number of batches so far that have waited for the clients of the previous one. */
  readonly gatheredBatches: number
  /** Calls `observe` with the bytes of each write that a port sends to a shard. Call it before the first connection. */
  observeWrites(observe: (bytes: Buffer) => void): void
  /** Returns the shard to which the node's port sends this slot, or null until the port has reached the cluster. */
  shardOf(node: string, slot: number, port: RedisPortKind): number | null
  sample(): ClusterSample
}

/** A workload that has been started. */
export interface Load {
  /** Finishes the operations in flight and closes the clients. */
  stop(): Promise<void>
  /** Makes the calls that must succeed as soon as all faults are healed. Only the simulator calls it, before it lets stored replies expire. */
  recover?(): Promise<void>
  /** Reads the store's final state and checks the whole history. Called after all faults are healed. Default: `checkLinearizable`. */
  judge?(): Promise<readonly Violation[]>
  /**
   * Returns the coverage requirements that the run missed. If there are any, the run proves nothing. Called after `judge`. Default: none.
   */
  lacks?(during: RunEvents): readonly Finding[]
  /** Returns coverage counters for the run's summary. Called after `judge`. */
  tally?(): Tally
}

export type Tally = Readonly<Record<string, number>>

/** Merges the counters of all loads, so each counter's name must identify its workload. */
export const tallyOf = (loads: Iterable<Load>): Tally =>
  Object.fromEntries([...loads].flatMap((load) => Object.entries(load.tally?.() ?? {})))

/** Returns a finding for `lacks` if `isShown` is false, meaning that the run did not cover a required case. */
export const requireCoverage = (isShown: boolean, by: string, message: string): Finding[] =>
  isShown ? [] : [{ by, message, operations: [] }]

/** Returns the history, followed by the evictions of its keys. */
export function withEvictions(
  history: readonly Operation[],
  { evictions = [] }: Pick<WorkloadContext, 'evictions'>,
): Operation[] {
  const keys = new Set(history.map(({ key }) => key))
  return [...history, ...evictions.filter(({ key }) => keys.has(key))]
}
