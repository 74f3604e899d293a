// What a replica is made of, and what it does for the kind of its group.
import type { Configuration, Raft } from '@quorate/raft'
import type { ReplicatedState } from '@quorate/state-machine'
import type { LogEntry } from '@quorate/storage'

/**
 * The part of a replica that depends on the kind of its group: a shard answers reads and claims its slots, the meta group publishes the
 * map.
 */
export interface ReplicaBehaviour {
  /** Role, term or leader changed. */
  roleChanged(): void
  /** Calls `transfer` when the group is ready to be handed to another leader. Without this method it always is. */
  prepareTransfer?(transfer: () => void): void
  readsConfirmed(tag: number, index: number): void
  readsDropped(tag: number): void
  /** Everything up to `index` is applied: reads that waited for it can be answered. */
  appliedUpTo(index: number): void
  /** Whether apply has to list the changes of the next log entry for `applied`. */
  readonly wantsChanges?: boolean
  /** A committed entry was applied. */
  applied(entry: LogEntry): void
  /** The replica no longer serves: whatever waits in it has to be refused. */
  ended(): void
}

export interface ReplicaDeps<State extends ReplicatedState> {
  readonly group: number
  readonly incarnation: number
  readonly raft: Raft
  readonly state: State
  readonly generation: number
  readonly lastStamp: number
  readonly firstIndex: number
  readonly configuration: Configuration
  readonly configurationIndex: number
}
