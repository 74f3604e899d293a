// What a seed decides about its run, and what the caller can override.
import type { NodeSettings } from '@quorate/node'
import type { ValueFileSizes } from '@quorate/storage'
import type { Tenant, TenantOverrides } from '../../shared/workload/tenant.ts'
import type { Workload } from '../../shared/workload/workload.ts'
import type { Age } from '../cluster/age.ts'
import type { NetworkProfile } from '../cluster/network-conditions.ts'
import type { Geography } from './geography.ts'

export interface RunPlan {
  readonly nodes: number
  /** The number of spare nodes, which join the cluster but host no shard until a membership change assigns one. */
  readonly spares: number
  readonly shards: number
  /** The number of clients of the `combined` workload. */
  readonly clients: number
  readonly settings: Partial<NodeSettings>
  readonly faults: readonly string[]
  /** The kinds among `faults` that also strike on top of the drawn faults. Absent if nobody has asked for any. */
  readonly requestedFaults?: readonly string[]
  readonly faultPauseMsMean: number
  /** The network from the first fault on. Healing ends its loss, duplication and reordering. */
  readonly climate: NetworkProfile
  /** Absent if the nodes stand side by side and have quick disks, as in half of the runs. */
  readonly geography?: Geography
  /** Absent if the cluster starts new, as in half of the runs. */
  readonly age?: Age
  /**
   * Absent if the cluster has no value files, as in half of the runs without an upgrade. Otherwise values of a few bytes go to files of a
   * few values. Disk faults strike these files too, and bit rot can flip, truncate or remove one. If the node then refuses to start, the
   * simulator accepts the loss.
   */
  readonly valueFiles?: ValueFileSizes
  readonly durationMs: number
  /** The cluster's size limit in bytes, or 0 for no limit. */
  readonly maxBytes: number
  /** Each node's memory for clean entries, in bytes. Absent if all entries fit. */
  readonly memory?: number
  /** The slots in which programs run. Absent if there are none. */
  readonly programSlots?: readonly number[]
  /** Set if a requested workload fills the cache with large values. */
  readonly hasLargeValues?: true
  /** Set if a requested workload is judged by the changes that the shards have applied. */
  readonly recordsChanges?: true
  /** Set if a requested workload is judged by the order of the Redis commands in the log. */
  readonly recordsCommands?: true
  /** The token and database of the Redis workloads. Absent if there are none. */
  readonly tenant?: Tenant
  /** The fraction of programs that are sent as large ones. Absent if there are none. */
  readonly largeProgramShare?: number
  /** The duration of a turn of a node's event loop, in ms. Absent if turns take no time. */
  readonly turnMs?: number
  /** The mean time between operator requests, in ms. Absent if the run has no operators. */
  readonly operatorPauseMsMean?: number
  /** The mean time between changes to shards or slot ownership, in ms. Absent if the run has no slot moves. */
  readonly slotPauseMsMean?: number
  /** The mean time between faults on near cache clients, in ms. Absent if no client has a near cache. */
  readonly clientFaultPauseMsMean?: number
  /** The time after the start of the load from which the level is raised, in ms. Absent if the run has no upgrade. */
  readonly raiseAtMs?: number
}

/** Settings that override the seed's random choices. */
export interface RunOverrides extends TenantOverrides {
  /** How long load and faults last, in simulated seconds. */
  readonly seconds?: number | undefined
  /** Overrides the randomly chosen number of shards. */
  readonly shards?: number | undefined
  /** If true, the cluster evicts entries, and clients load values through `getOrSet`. */
  readonly cache?: boolean | undefined
  /** Whether the network and the disks are slow. By default, they are in half of the runs. */
  readonly isSlow?: boolean | undefined
  /** Whether the cluster starts old. By default, it does in half of the runs. */
  readonly isOld?: boolean | undefined
  /** Whether even tiny values go to value files. By default, they do in half of the runs without an upgrade. */
  readonly hasValueFiles?: boolean | undefined
  /** Kinds of faults to inject in addition to the randomly chosen ones. */
  readonly faults?: readonly string[] | undefined
  /** If true, nodes occasionally restart at different addresses. */
  readonly relocations?: boolean | undefined
  /** If true, operators change the cluster's plan. The cluster then also heals itself, and has spare nodes to move replicas to. */
  readonly plans?: boolean | undefined
  /** If true, the spare nodes join amid the faults, and as many nodes are then drained. */
  readonly grow?: boolean | undefined
  /** If true, slots move back and forth between shards. */
  readonly slotMoves?: boolean | undefined
  /** If true, half of the clients read through a near cache, and the run fails if the caches are barely exercised. */
  readonly near?: boolean | undefined
  /** If true, most programs are large. It has no effect without a workload that runs programs. */
  readonly large?: boolean | undefined
  /** If true, nodes restart as older releases, and the level rises amid the faults. The caller adds the workload `long-keys`. */
  readonly upgrade?: boolean | undefined
  /** Set if some nodes run another build, which may lack the newest level. */
  readonly otherBuild?: object | undefined
  /**
   * Workloads to run in addition to the randomly chosen ones. Eviction is only enabled if all of them can check histories with evictions.
   */
  readonly workloads?: readonly Workload[] | undefined
}
