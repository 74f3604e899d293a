// Tracks the work and memory of one script run, and aborts the run when it exceeds a limit (docs/operations/limits.md, "Sizes and counts").
import { CommandError } from '../commands/arguments.ts'

/** The maximum number of statements and loop iterations. For comparison, a transaction has at most 1,000 keys. */
const STEPS_MAX = 10_000
/** The maximum number of operators and operands evaluated. This is limited separately because one statement may have thousands. */
const OPERATIONS_MAX = 500_000
/**
 * The data limit for one script run: 128 MiB, twice the longest reply. Tables count towards it, as does every string that the script
 * compares, converts, returns or exchanges with a command.
 */
const SCRIPT_DATA_BYTES_MAX = 134_217_728

export const fail = (reason: string): never => {
  throw new CommandError(`ERR the script failed and nothing was done: ${reason}`)
}

/**
 * Thrown when a run exceeds a reduced memory allowance, but not the hard limit. The run has changed nothing, and can be retried with a
 * larger allowance.
 */
export class AllowanceExceeded extends Error {}

export class ScriptBudget {
  readonly #allowanceBytes: number
  #steps = 0
  #operations = 0
  #bytes = 0

  constructor(allowanceBytes: number = SCRIPT_DATA_BYTES_MAX) {
    this.#allowanceBytes = allowanceBytes
  }

  step(): void {
    this.#steps += 1
    if (this.#steps > STEPS_MAX) fail(`it takes more than ${STEPS_MAX} steps`)
  }

  /** Returns the number of operations so far. */
  operation(): number {
    this.#operations += 1
    if (this.#operations > OPERATIONS_MAX) fail(`it takes more than ${OPERATIONS_MAX} operations`)
    return this.#operations
  }

  /** Charges bytes to the budget. Call this before reading or allocating them. */
  use(bytes: number): void {
    this.#bytes += bytes
    if (this.#bytes > SCRIPT_DATA_BYTES_MAX) fail(`it handles more than ${SCRIPT_DATA_BYTES_MAX} bytes`)
    if (this.#bytes > this.#allowanceBytes) throw new AllowanceExceeded()
  }
}
