// The interface through which faults act on a cluster's processes, links, disks and clocks, or issue operator commands. `RealLab`
// implements it for real processes, and `VirtualLab` for the simulator (packages/harness/README.md, "A fault for both worlds").
import type { ClusterView, PlanChange } from '@quorate/protocol'
import type { SeededRandom } from '../seeded-random.ts'
import type { Ability } from './abilities.ts'
import type { FaultHandle, Network } from './network.ts'
import type { Time } from './wait-for.ts'

/** Each method that injects a fault returns a `FaultHandle`, which reports the fault's effect so far and can end the fault. */
export interface Lab extends Time {
  readonly kind: 'real' | 'virtual'
  readonly machines: readonly { readonly name: string; readonly running: boolean }[]
  readonly network: Pick<Network, 'hasClients' | 'impair'>
  readonly disks: Disks
  /** Returns the reason why this lab lacks the ability, or null if it is supported. */
  lacks(ability: Ability): string | null
  /** Starts the node, unless it is already running or has permanently rejected its data directory. */
  start(node: string): void
  /**
   * Kills the node immediately. With `power`, its machine also loses unsynced data. The handle's `end` restarts the node.
   *
   * If the node is already down, the virtual lab returns null. The real lab rejects instead, because the process must have exited
   * unexpectedly.
   */
  kill(node: string, how?: { readonly power: boolean }): Promise<FaultHandle | null>
  /** Pauses the node. After `end`, it receives everything that arrived in the meantime. Returns null if the node is not running. */
  pause(node: string): Promise<FaultHandle | null>
  /** Returns null if the node is not running. */
  skewClock(node: string, skew: ClockSkew): FaultHandle | null
}

export interface ClockSkew {
  /**
   * The clock speed, where 1 is normal. On a virtual node it applies to the monotonic clock and timers. On a real node it applies to the
   * wall clock.
   */
  readonly rate: number
  readonly wallOffsetMs: number
}

export interface Disks {
  /** Delays each sync by up to `msMax`. */
  slow(node: string, msMax: number): Promise<FaultHandle>
  /**
   * Makes the disk fail with EIO. The test run fails unless the node then stops. The handle's `end` restarts the node. Returns null if the
   * node is not running.
   */
  fail(node: string, failure: DiskFailure): Promise<FaultHandle | null>
  /** Fills the disk until only `freeBytes` remain. If the node exits as a result, it is restarted after `end` at the latest. */
  fill(node: string, freeBytes: number): Promise<FaultHandle>
  /**
   * The machine whose data directory stays damaged for the rest of the run. Always null in a real lab, which replaces damaged directories.
   */
  readonly damaged: string | null
  /** Returns whether every group would keep an intact majority without this node's data. Call it before `wipe` and `flipBits`. */
  bearsLossOf(node: string): boolean
  /** Deletes the data directory of a stopped node. Returns a description of the deleted data, or null if there was none. */
  wipe(node: string): string | null
  /** Flips bits in the files of a stopped node. The handle reports evidence once the restarted node has detected the damage. */
  flipBits(node: string, rot: BitRot): FaultHandle
}

/** Selects the operation that fails on a virtual disk. A real disk ignores these options and fails every subsequent sync. */
export interface DiskFailure {
  readonly operation: 'write' | 'sync' | 'syncDirectory'
  /** If true, a write to the state store fails instead, regardless of `operation`. */
  readonly store: boolean
  readonly nth: number
}

/**
 * `store` and `flips` only apply to a virtual disk. On a real disk, all data files except the newest are damaged, so that the node is sure
 * to read a flipped bit.
 */
export interface BitRot {
  /** If true, bits are flipped in the state store instead of the log. */
  readonly store: boolean
  readonly flips: number
  readonly random: SeededRandom
}

/** Inspects the cluster and changes its plan while other faults are active. Stores other than Quorate only support `leaders`. */
export interface Operator {
  /** Resolves with the leader of each group that has one. Takes no virtual time. */
  leaders(): Promise<readonly string[]>
  /** Resolves with the shard that owns each slot, or 0 if the owner is unknown. Takes no virtual time. */
  slotOwners(): Promise<readonly number[]>
  /** Resolves with null if no node responds. */
  view(): Promise<ClusterView | null>
  /** Requests the change once, without retrying. */
  change(change: PlanChange): Promise<'done' | 'not-done' | 'unknown'>
}
