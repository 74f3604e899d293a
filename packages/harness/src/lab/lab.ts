// What a fault can do to a cluster: to its processes, links, disks and clocks, and through its operator. `RealLab` does it to real
// processes, and `VirtualLab` in the simulator (docs/contributing/harness.md, "A fault for both worlds").
import type { ClusterView, PlanChange } from '@quorate/protocol'
import type { SeededRandom } from '../simulation/seeded-random.ts'
import type { Ability } from './abilities.ts'
import type { FaultHandle, Network } from './network.ts'
import type { Time } from './wait-for.ts'

/** A method that hurts something returns an `FaultHandle`: what has been met by it so far, and how to end it. */
export interface Lab extends Time {
  readonly kind: 'real' | 'virtual'
  readonly machines: readonly { readonly name: string; readonly running: boolean }[]
  readonly network: Pick<Network, 'hasClients' | 'impair'>
  readonly disks: Disks
  /** Returns why this lab does not have the ability; null if it has. */
  lacks(ability: Ability): string | null
  /** Starts the node, unless it runs or has refused its directory for good. */
  start(node: string): void
  /**
   * Kills the node at once; with `power` its machine also loses what was not synced. `end` starts the node again. A virtual node may be
   * down already, and the result is null. A real one has then ended by itself: that is a finding, and rejects.
   */
  kill(node: string, how?: { readonly power: boolean }): Promise<FaultHandle | null>
  /** Lets the node stand still. After `end` it gets at once what has come meanwhile. Null if it does not run. */
  pause(node: string): Promise<FaultHandle | null>
  /** Null if the node does not run. */
  skewClock(node: string, skew: ClockSkew): FaultHandle | null
}

export interface ClockSkew {
  /** 1 = right. It changes a virtual node's monotonic clock and timers, and a real node's wall clock. */
  readonly rate: number
  readonly wallOffsetMs: number
}

export interface Disks {
  /** Lets each sync take up to so long. */
  slow(node: string, msMax: number): Promise<FaultHandle>
  /** Lets the disk fail with EIO, and fails the run if the node goes on. `end` brings the node back. Null if it does not run. */
  fail(node: string, failure: DiskFailure): Promise<FaultHandle | null>
  /** Leaves only so much room. A node that ends because of that comes back after `end` at the latest. */
  fill(node: string, freeBytes: number): Promise<FaultHandle>
  /** The machine whose directory a fault has damaged for the rest of the run; a real one is always replaced. */
  readonly damaged: string | null
  /** Returns whether each group keeps a whole majority without the data of this node. Ask before `wipe` and `flipBits`. */
  bearsLossOf(node: string): boolean
  /** Deletes the directory of a node that is down. Returns what is gone; null if there was nothing. */
  wipe(node: string): string | null
  /** Flips bits in the files of a node that is down. The fault is met once the node, started again, has found the damage. */
  flipBits(node: string, rot: BitRot): FaultHandle
}

/** Which operation of a virtual disk fails. On a real disk every sync fails, from the next one on. */
export interface DiskFailure {
  readonly operation: 'write' | 'sync' | 'syncDirectory'
  /** Lets a write of the state store fail instead, whatever `operation` says. */
  readonly store: boolean
  readonly nth: number
}

/** `store` and `flips` are for a virtual disk. On a real one bits flip in all older files, so that the node has to meet one. */
export interface BitRot {
  /** In the state store, and not in the log. */
  readonly store: boolean
  readonly flips: number
  readonly random: SeededRandom
}

/** Looks at the cluster and changes its plan, while other faults go on. Only `leaders` works with other stores than Quorate. */
export interface Operator {
  /** Resolves with the leader of each group that has one. Takes no virtual time. */
  leaders(): Promise<readonly string[]>
  /** Resolves with the shard of each slot; 0 where it is not known. Takes no virtual time. */
  slotOwners(): Promise<readonly number[]>
  /** Null if no node answers. */
  view(): Promise<ClusterView | null>
  /** Asks once. */
  change(change: PlanChange): Promise<'done' | 'not-done' | 'unknown'>
}
