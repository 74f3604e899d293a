// Lets the simulator compare what programs have read with the state at their place in the log. Nodes in production have no observer.
import type { Effect, GroupId, LoggedProgram, ProgramEntry } from '@quorate/protocol'
import type { AppliedEntry } from '@quorate/state-machine'

/** The arguments are valid only during a call. @internal */
export interface ProgramObserver {
  /** Called when a leader queues the `effects` section of a batch. */
  proposed(batch: ObservedBatch): void
  /** Called before a replica of any group applies a log entry, or a part of one. */
  applying(group: GroupId, entry: AppliedEntry, state: { stateHash(): string }): void
}

/** @internal */
export interface ObservedBatch {
  readonly group: GroupId
  readonly term: number
  /** The leader's applied index when the batch began. */
  readonly appliedAtStart: number
  readonly section: Uint8Array
  readonly runs: readonly ObservedRun[]
  /** The body of each run's request, or null for a program of the leader itself. */
  readonly bodies: readonly (Uint8Array | null)[]
}

/** One program or bundle. @internal */
export interface ObservedRun {
  /** A string if the program was refused. */
  readonly logged: readonly ObservedProgram[] | string
  readonly views: readonly ObservedView[]
}

interface ObservedProgram {
  readonly logged: LoggedProgram
  readonly changes: readonly { readonly effect: Effect }[]
  /** The view from which the changes were computed. */
  readonly view?: ObservedView
}

interface ObservedView {
  readonly now: number
  readonly entries: ReadonlyMap<string, ProgramEntry | null>
}
