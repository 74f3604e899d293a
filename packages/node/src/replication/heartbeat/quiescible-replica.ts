// The replica interface used by node-to-node heartbeats, which may defer stepping the replica.
import type { GroupId } from '@quorate/protocol'
import type { Input, Raft } from '@quorate/raft'

type Body<T> = T extends unknown ? Omit<T, 'now' | 'draw'> : never
export type HeartbeatInput = Body<Extract<Input, { readonly type: 'heartbeat' | 'confirmed' | 'leaderLost' }>>

export interface QuiescibleReplica {
  readonly group: GroupId
  readonly incarnation: number
  readonly raft: Raft
  readonly condition: 'live' | 'stopped' | 'condemned' | 'removed'
  readonly installing: boolean
  /** Steps the Raft core with any deferred inputs, and then with `input`. */
  step(input: HeartbeatInput): void
  /** Steps the Raft core with any deferred inputs, each with its original arrival time. */
  catchUp(): void
}

/** A heartbeat or heartbeat answer that was not processed on arrival. It is replayed before the replica's next input. */
export interface DeferredInput {
  readonly input: HeartbeatInput
  /** Monotonic arrival time in ms. */
  readonly at: number
}
