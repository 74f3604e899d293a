// The limits of a script. Work is in estimated microseconds; `WorkBudget` limits its total.

export const scriptLimits = {
  /** The default limit of a `WorkBudget`. */
  work: 1_000_000,
  /** A script yields at its next instruction after this much work. */
  sliceWork: 5_000,
  /**
   * The maximum work between two yields. A script cannot yield inside a library function or a metamethod, and the whole node waits
   * meanwhile.
   */
  workWithoutYield: 50_000,
  /** The memory that all running scripts of an engine may add. Joining a string of `replyBytes` takes over three times its size. */
  memoryBytes: 268_435_456,
  replyBytes: 67_108_864,
  /** The maximum number of values in a reply. It is limited because a reply is converted without yielding. */
  replyValues: 100_000,
  replyDepth: 1_000,
  /** The maximum total size of a command's arguments. Each is copied out of Lua's memory, even if they all share one string there. */
  commandBytes: 134_217_728,
} as const

/** The limits that only keep the event loop responsive. A caller with a thread of its own may raise them. */
export interface BlockingLimits {
  readonly workWithoutYield: number
  readonly replyValues: number
}

/** The names under which users and metrics see these limits. */
export type ScriptLimit =
  | 'script_work'
  | 'script_operation_work'
  | 'script_memory'
  | 'argument_bytes'
  | 'reply_bytes'

/** Ends a run at any point. Lua cannot catch it and may be left inconsistent, so the engine discards the instance. */
export class ScriptLimitError extends Error {
  readonly limit: ScriptLimit
  /** True for one of the `BlockingLimits`. */
  readonly isBlockingLimit: boolean

  constructor(
    limit: ScriptLimit,
    message: string,
    { isBlockingLimit = false }: { isBlockingLimit?: boolean } = {},
  ) {
    super(message)
    this.isBlockingLimit = isBlockingLimit
    this.limit = limit
  }
}
