// A replica's dependencies, and the hooks that specialize it for a shard or the meta group.
import type { Configuration, Raft } from '@quorate/raft'
import type { ReplicatedState } from '@quorate/state-machine'
import type { LogEntry } from '@quorate/storage'

/** The behaviour that depends on the kind of group: a shard answers reads and claims its slots, while the meta group publishes the map. */
export interface ReplicaBehaviour {
  /** Called when the role, term or leader changes. */
  roleChanged(): void
  /** Calls `transfer` once the group is ready for a leadership transfer. If this method is absent, the transfer starts immediately. */
  prepareTransfer?(transfer: () => void): void
  readsConfirmed(tag: number, index: number): void
  readsDropped(tag: number): void
  /** Called when everything up to `index` is applied, so that reads waiting for that index can be answered. */
  appliedUpTo(index: number): void
  /** Whether apply must collect the next log entry's changes for the `applied` hook. */
  readonly wantsChanges?: boolean
  /** While this is true, queued sections wait for `Replica.proposeAll`. */
  readonly holdsProposals?: boolean
  /** Called in place of proposing while proposals are held, and so also when the pacer may allow the next entry. */
  proposalsHeld?(): void
  /** Called after a committed entry is applied. */
  applied(entry: LogEntry): void
  /** Called when the replica stops serving. All pending requests must be refused. */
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
