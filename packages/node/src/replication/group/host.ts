// The interface between a replica and its node. Its members are the node's own components, shared by all replicas of the node.
import type { DirId, GroupId, PeerFrame, RedisSettings, ShardMap } from '@quorate/protocol'
import type { AppendRequest, Input, Raft, RaftImage } from '@quorate/raft'
import type { Removal, ReplicatedState } from '@quorate/state-machine'
import type { StateStore } from '@quorate/storage'
import type { BudgetQueue, Timers } from '@quorate/runtime'
import type { NodeEvent } from '../../event.ts'
import type { ProgramObserver } from '../../observer.ts'
import type { NodeSettings } from '../../base/settings.ts'
import type { Notifications } from '../../base/notifications.ts'
import type { Rejection } from '../../base/overloads.ts'
import type { PeerHealth } from '../heartbeat/peer-health.ts'
import type { Quiescence } from '../heartbeat/quiescence.ts'
import type { QuiescibleReplica } from '../heartbeat/quiescible-replica.ts'
import type { ReadRounds } from '../heartbeat/read-rounds.ts'
import type { Journal } from '../../base/journal.ts'
import type { GroupCommit } from './group-commit.ts'
import type { MemoryBudget } from './memory-budget.ts'
import type { Turn } from '../../base/turn.ts'
import type { ReplicaInput } from './complete-input.ts'

/** The most recent inputs to a replica's Raft core, and the core's state before the first of them. */
export interface RecordedInputs {
  readonly image: RaftImage
  /** All inputs since the image, in order. The last one may have broken an invariant. */
  readonly inputs: readonly Input[]
}

export interface InputRecorder {
  /**
   * Records an input. Called before the Raft core is stepped, so that an input that crashes the core is recorded too. The input must not be
   * mutated afterwards.
   */
  record(input: Input): void
  readonly flight: RecordedInputs
}

/** A replica as seen by the other components of its node. */
export interface NodeReplica extends QuiescibleReplica {
  /** The generation of rows in the store that holds this replica's state. */
  readonly generation: number
  readonly state: ReplicatedState
  readonly flight: InputRecorder
  readonly isLeader: boolean
  /** True if the replica's apply backlog is so large that it should not lead. */
  readonly isBehind: boolean
  /** The time in ms that an entry in fragments takes at the slowest assumed rate, if one may still be in transit. Otherwise 0. */
  readonly largeAppendMs: number
  step(input: ReplicaInput): void
  transferTo(voter: number): void
}

/** The view of the shard map that replicas use to locate each other. */
export interface ReplicaLocations {
  /** The newest map that this node knows. */
  readonly map: ShardMap | null
  /** Returns the node that hosts the replica; null if the map has no such replica. */
  nodeOf(group: GroupId, replica: number): DirId | null
  /** Size limit in bytes for the entries of all shards together. 0 means no limit. */
  readonly bytesMax: number
}

/** Checkpoints of the node's groups, written one at a time. */
export interface Checkpoints {
  /** Checkpoints the group now. Resolves with the checkpoint's number once it is durable. */
  now(group: GroupId): Promise<number>
  /** Runs `work` while no checkpoint is in progress. */
  exclusively<T>(work: () => Promise<T>): Promise<T>
  /** Calls `again` once, after the next checkpoint has freed the memory of dirty entries. */
  onRelease(again: () => void): void
}

/** The node components that a replica uses. */
export interface ReplicaHost {
  readonly turn: Turn
  readonly timers: Timers
  readonly store: StateStore
  readonly settings: NodeSettings
  readonly journal: Pick<Journal, 'append' | 'whenSynced' | 'entries' | 'syncedPosition' | 'bytesWritten'>
  readonly groupCommit: GroupCommit
  /** Reads of many keys and searches for keys wait here for the turn's budget. */
  readonly largeReads: BudgetQueue
  readonly map: ReplicaLocations
  /** Sends a frame to a node. The frame is lost if the node is null or cannot be reached. */
  readonly peers: { send(node: DirId | null, frame: PeerFrame): void }
  /** `events` is the bitmask of enabled keyspace notifications. */
  readonly broker: {
    readonly events: number
    notify(notifications: Notifications): void
  }
  readonly peerHealth: Pick<PeerHealth, 'clockOf' | 'eligibilityOf' | 'isActive'>
  readonly rounds: Pick<ReadRounds, 'next' | 'wait' | 'ended'>
  readonly quiet: Pick<
    Quiescence<NodeReplica>,
    'missed' | 'stepped' | 'leaseVoidedAt' | 'hasCaughtUp' | 'staleAge' | 'requestHeartbeats'
  >
  readonly memory: Pick<
    MemoryBudget,
    'admission' | 'isFull' | 'mayStage' | 'setDirtyBytes' | 'cacheOptions' | 'quotas'
  >
  readonly reserve: {
    /** Returns null if a program that counts as a deletion may write this much, and grow the entries by this much, on a full disk. */
    admit(writtenBytes: number, growthBytes: number): 'DISK_FULL' | 'disk_reserve' | null
    /** Called while there is space. */
    reset(): void
  }
  readonly followerSpace: {
    /** Returns true while the disk is nearly full, and the group can commit without this node. */
    declinesEntries(group: GroupId, append?: AppendRequest): boolean
    snapshotRefused(group: GroupId, lastIndex: number): void
    /** Returns true if the replica had no space for entries, or for the snapshot that it needs, at the last tick. */
    isDeclining(group: GroupId): boolean
  }
  readonly checkpoints: Checkpoints
  readonly snapshotThrottle: {
    /** True if an operator has set a rate limit. */
    readonly hasOperatorLimit: boolean
    /** Calls `start` once a permit for another snapshot is free. The returned function releases the permit, or cancels the wait. */
    acquire(start: () => void): () => void
    /** Returns the delay in ms before `bytes` may be sent, and records them as sent. */
    throttle(bytes: number, now: number): number
  }
  readonly flight: {
    ring(raft: Raft): InputRecorder
    /** Called when the most recently recorded input made the Raft core violate an invariant. */
    recordRaftFailure(replica: NodeReplica, error: unknown): void
    /** Called when the state machine threw, or when its state differs from that of other replicas. */
    recordStateMachineFailure(replica: NodeReplica, reason: string): void
  }
  readonly eligibility: {
    /** False while the disk is stuck, because a leader on this node could not write its own log. */
    readonly mayLead: boolean
    /** Returns true if only full disks keep a quorum of the group from accepting more log entries. */
    quorumIsFull(replica: NodeReplica): boolean
    /** Returns `not_ready` if only this node's disk is in the way, because another node is about to lead then. */
    refusalForSpace(replica: NodeReplica): 'DISK_FULL' | 'not_ready'
    /** Transfers leadership to another voter. Called by a leader that has stopped applying entries. */
    resign(replica: NodeReplica): void
  }
  /** Set only in the simulator. */
  readonly observer?: ProgramObserver | undefined
  /** Returns true if the cluster has this feature level. Until then, nothing that requires the level may enter a log. */
  hasLevel(level: number): boolean
  /** Returns null if the cluster has the level. Otherwise returns the refusal for the write that needs it. */
  requireLevel(level: number): Rejection | null
  /** Returns the plan's settings of the Redis port. The object is the same until the plan changes. */
  redisSettings(): RedisSettings
  /** Returns the epoch of that plan, or 0 if this node has none that it can read. */
  planEpoch(): number
  /** Monotonic time in ms. */
  now(): number
  /** The total time for which the event loop has been idle, in ms. */
  readonly idleMs: () => number
  /** Returns a uniform random number in [0, 1). */
  draw(): number
  /**
   * Called when a replica is created or removed, or its role, term, leader, membership or condition changes. Heartbeat answers must then
   * re-evaluate whether they confirm the group.
   */
  leadershipChanged(group: GroupId): void
  event(event: NodeEvent): void
  /** Called with the entries that expired or were evicted during apply. */
  removed(group: GroupId, removals: readonly Removal[]): void
  /** Halts the node immediately, because it can no longer uphold its guarantees. */
  halt(error: Error): void
}
