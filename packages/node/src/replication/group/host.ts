// The interface between a replica and its node. Each member is the part that does the work; all replicas of the node share it.
import type { ChannelMessage, DirId, GroupId, PeerFrame, ShardMap } from '@quorate/protocol'
import type { Input, Raft, RaftImage } from '@quorate/raft'
import type { Removal, ReplicatedState } from '@quorate/state-machine'
import type { StateStore } from '@quorate/storage'
import type { Timers } from '@quorate/runtime'
import type { NodeEvent } from '../../event.ts'
import type { NodeSettings } from '../../base/settings.ts'
import type { PeerHealth } from '../heartbeat/peer-health.ts'
import type { Quiescence } from '../heartbeat/quiescence.ts'
import type { QuiescibleReplica } from '../heartbeat/quiescible-replica.ts'
import type { ReadRounds } from '../heartbeat/read-rounds.ts'
import type { Journal } from '../../base/journal.ts'
import type { MemoryBudget } from './memory-budget.ts'
import type { Turn } from '../../base/turn.ts'
import type { ReplicaInput } from './complete-input.ts'

/** The last inputs of a replica's core, and the state in which the first of them found it. */
export interface RecordedInputs {
  readonly image: RaftImage
  /** All inputs since the image, in order. The last one may have broken an invariant. */
  readonly inputs: readonly Input[]
}

export interface InputRecorder {
  /**
   * Records an input. Called before the core is stepped with it, so that an input that breaks the core is recorded too; nobody may change
   * the input afterwards.
   */
  record(input: Input): void
  readonly flight: RecordedInputs
}

/** A replica as the other parts of its node see it. */
export interface NodeReplica extends QuiescibleReplica {
  /** The generation of rows in the store that is this replica's state. */
  readonly generation: number
  readonly state: ReplicatedState
  readonly flight: InputRecorder
  readonly isLeader: boolean
  /** True if the replica has so much to apply that it should not lead. */
  readonly isBehind: boolean
  step(input: ReplicaInput): void
  transferTo(voter: number): void
}

/** The part of the shard map that says where replicas are. */
export interface ReplicaLocations {
  /** The newest map that this node knows. */
  readonly map: ShardMap | null
  /** Returns the node that hosts the replica; null if the map has no such replica. */
  nodeOf(group: GroupId, replica: number): DirId | null
  /** Bytes that the entries of one shard may take while slots never move; 0 = no limit. */
  readonly shardBytesMax: number
  /** Bytes that the entries of all shards may take; 0 = no limit. */
  readonly bytesMax: number
}

/** Checkpoints of the node's groups, written one at a time. */
export interface Checkpoints {
  /** Makes a checkpoint of the group now. Resolves with its number when it is durable. */
  now(group: GroupId): Promise<number>
  /** Runs `work` while no checkpoint is under way. */
  exclusively<T>(work: () => Promise<T>): Promise<T>
  /** Calls `again` once, after a checkpoint has released changed entries. */
  onRelease(again: () => void): void
}

/** The parts of its node that a replica uses. */
export interface ReplicaHost {
  readonly turn: Turn
  readonly timers: Timers
  readonly store: StateStore
  readonly settings: NodeSettings
  readonly journal: Pick<Journal, 'append' | 'whenSynced' | 'entries' | 'syncedPosition' | 'bytesWritten'>
  readonly map: ReplicaLocations
  /** Sends a frame to a node. The frame is lost if the node is null or cannot be reached. */
  readonly peers: { send(node: DirId | null, frame: PeerFrame): void }
  /** `events` are the bits of the keyspace notifications that are switched on. */
  readonly broker: { readonly events: number; notify(message: ChannelMessage): void }
  readonly peerHealth: Pick<PeerHealth, 'clockOf'>
  readonly rounds: Pick<ReadRounds, 'next' | 'wait' | 'ended'>
  readonly quiet: Pick<
    Quiescence<NodeReplica>,
    'missed' | 'stepped' | 'leaseVoidedAt' | 'hasCaughtUp' | 'staleAge'
  >
  readonly memory: Pick<
    MemoryBudget,
    'admission' | 'isFull' | 'mayStage' | 'setDirtyBytes' | 'shardEntryBytes' | 'divideAmong'
  >
  readonly checkpoints: Checkpoints
  readonly snapshotThrottle: {
    /** Calls `start` once there is room for another snapshot. The function returned gives the place back, or stops waiting for one. */
    acquire(start: () => void): () => void
    /** Returns the ms until so many bytes may leave, and counts them as sent. */
    throttle(bytes: number, now: number): number
  }
  readonly flight: {
    ring(raft: Raft): InputRecorder
    /** Called when the core broke an invariant, at the input recorded last. */
    recordRaftFailure(replica: NodeReplica, error: unknown): void
    /** Called when the state machine threw, or when its state differs from that of other replicas. */
    recordStateMachineFailure(replica: NodeReplica, reason: string): void
  }
  readonly eligibility: {
    /** False while the disk is stuck: a leader here could not write its own log. */
    readonly mayLead: boolean
    /** Returns true if a quorum of the group would take more log entries, were it not for full disks. */
    quorumIsFull(replica: NodeReplica): boolean
    /** Called by a leader that no longer applies: hands the group to another voter. */
    resign(replica: NodeReplica): void
  }
  /** True once every node knows moves of slots. Before that nothing of them may get into a log, as older replicas could not read it. */
  slotsMayMove(): boolean
  /** The same for locks. */
  mayLock(): boolean
  /** Monotonic ms. */
  now(): number
  /** Uniform in [0, 1). */
  draw(): number
  /**
   * Called when role, term, leader, membership, condition or existence of the replica changed: answers to heartbeats may no longer confirm
   * it.
   */
  leadershipChanged(group: GroupId): void
  event(event: NodeEvent): void
  /** Called with the entries that apply removed without a command of a client: expired or evicted. */
  removed(group: GroupId, removals: readonly Removal[]): void
  /** Halts the node at once, as it can no longer keep a promise. */
  halt(error: Error): void
}
