// The initial state that a host passes to the core.
import type { Configuration } from './configuration.ts'
import type { HardState } from './effects.ts'

/** The state that the host recovered from disk. All of it is durable. */
export interface Recovered {
  readonly hardState: HardState
  /** The index and term of the last compacted entry; (0, 0) for a new log. */
  readonly compacted: { readonly index: number; readonly term: number }
  /** Runs of equal term that cover compacted.index + 1 .. lastIndex, ascending. */
  readonly terms: readonly { readonly firstIndex: number; readonly term: number }[]
  readonly lastIndex: number
  /** The configuration in force at `compacted.index` (or the initial one), then each later one in the log, ascending. */
  readonly configurations: readonly { readonly index: number; readonly configuration: Configuration }[]
  /** An index known to be committed. It is at least the applied index of the last checkpoint. */
  readonly commitIndex: number
  readonly appliedIndex: number
}
