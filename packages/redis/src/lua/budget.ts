// Counts the work and the memory of one run of a script, and ends the run at a limit (docs/operations/limits.md, "Sizes and counts").
import { CommandError } from '../commands/arguments.ts'

/** Statements and turns of loops. A transaction has up to 1,000 keys. */
const STEPS_MAX = 10_000
/** Operators and operands that are evaluated. One statement may have thousands. */
const OPERATIONS_MAX = 500_000
/** 128 MiB of tables, and of strings that a run compares, converts, exchanges with commands or returns: twice the longest reply. */
const SCRIPT_DATA_BYTES_MAX = 134_217_728

export const fail = (reason: string): never => {
  throw new CommandError(`ERR the script failed and nothing was done: ${reason}`)
}

/** A run needs more than its allowance, which was less than the limit. It has changed nothing, and may begin again with more. */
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

  /** Call it before the bytes are read or allocated. */
  use(bytes: number): void {
    this.#bytes += bytes
    if (this.#bytes > SCRIPT_DATA_BYTES_MAX) fail(`it handles more than ${SCRIPT_DATA_BYTES_MAX} bytes`)
    if (this.#bytes > this.#allowanceBytes) throw new AllowanceExceeded()
  }
}
