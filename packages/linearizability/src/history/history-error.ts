// The error for a history that cannot be read: what is wrong with it, and where.

export class HistoryError extends Error {
  override readonly name = 'HistoryError'
  readonly code = 'BAD_HISTORY'
  /** Counts from 1. */
  readonly line: number
  /** The member of the line's object that is wrong; null if the line is no such object. */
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
