// A run with a name and flags of its own: `quorate-harness run NAME`. The table of all of them is runs/runs.ts.
import type { FlagTable, Values } from './flags.ts'

export interface NamedRun<Table extends FlagTable = FlagTable> {
  readonly name: string
  /** One line, for `list` and the help. */
  readonly about: string
  readonly flags: Table
  /** An argument beside the flags, as the help shows it, and what it means: `['<dir>', 'the source of Redis']`. */
  readonly operand?: readonly [name: string, about: string]
  /** Resolves with the exit code. Throws a `UsageError` or a `UnsupportedEnvironmentError` if the run cannot begin. */
  run(values: Values<Table>, operands: readonly string[]): Promise<number>
}
