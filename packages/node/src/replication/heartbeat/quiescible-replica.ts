// The part of a replica that the heartbeats between nodes use. They do not step the replica each time.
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
  /** Steps the core with the input, after everything that it missed. */
  step(input: HeartbeatInput): void
  /** Steps the core with what it missed, if anything, each at the time it came. */
  catchUp(): void
}

/** A heartbeat or an answer that did not step the replica when it came. It does so before anything else. */
export interface DeferredInput {
  readonly input: HeartbeatInput
  /** Monotonic ms at which it came. */
  readonly at: number
}
