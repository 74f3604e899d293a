// A run with its own name and flags. The harness lists its runs in real/named-runs/named-runs.ts, and the benchmarks in their runs.ts.
import type { FlagTable, Values } from './flags.ts'

export interface NamedRun<Table extends FlagTable = FlagTable> {
  readonly name: string
  /** A one-line description for `list` and the help text. */
  readonly about: string
  readonly flags: Table
  /** The name and description of a positional argument, for the help text: `['<dir>', 'the source of Redis']`. */
  readonly operand?: readonly [name: string, about: string]
  /** Resolves with the exit code. Throws a `HarnessUsageError` or an `UnsupportedEnvironmentError` if the run cannot start. */
  run(values: Values<Table>, operands: readonly string[]): Promise<number>
}
