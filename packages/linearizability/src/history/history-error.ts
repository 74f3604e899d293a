// The error for a malformed history, with the problem and its location.

/** A line of a history is invalid. */
export class HistoryError extends Error {
  /** The name of the class. */
  override readonly name = 'HistoryError'
  /** The same for every invalid line. */
  readonly code = 'BAD_HISTORY'
  /** The 1-based line number. */
  readonly line: number
  /** The invalid field, or null if the whole line is invalid. */
  readonly field: string | null

  constructor(line: number, field: string | null, problem: string) {
    super(`line ${line}${field === null ? '' : `, field "${field}"`}: ${problem}`)
    this.line = line
    this.field = field
  }
}

/** Thrown for a field that a model cannot understand. A caller that knows the line turns it into a `HistoryError`. */
export class HistoryFieldError extends Error {
  override readonly name = 'FieldProblem'
  readonly field: string

  constructor(field: string, problem: string) {
    super(problem)
    this.field = field
  }
}
