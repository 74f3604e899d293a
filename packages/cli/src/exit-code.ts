// The exit codes of all commands. They are stable. `npm run fix` copies their comments to docs/reference/commands.md.
import { type ErrorCode, QuorateError } from '@quorate/protocol'
import { CommanderError } from 'commander'

export const exitCodes = {
  /** Success. `dev` and `serve` stopped cleanly. */
  done: 0,
  /** Failure. A single write certainly had no effect; `import`, `restore`, `del --prefix` and a change with `--wait` may be partly done. */
  failed: 1,
  /** The command line is wrong, or contradicts the existing data. */
  usage: 2,
  /** The key is missing, the condition is false, or the plan is stale. */
  notFound: 3,
  /** No serving node is reachable, a required node is unreachable, or access is denied. */
  cannotConnect: 4,
  /** `status`, `health` or `doctor` found a problem. */
  unhealthy: 5,
  /** The write may have happened, or its result could not be printed, for example to a full disk. */
  unknown: 6,
  /** `serve` halted, or can never start with this directory. Investigate before you restart it. */
  needsCare: 7,
  /** `rebalance plan` or `--dry-run` found something to change. */
  changes: 10,
  /** `lock` did not run its command, because another process held the lock. If the command runs, `lock` returns its exit code. */
  lockHeld: 75,
  /** `lock` lost its lock, and has stopped the command. */
  lockLost: 76,
  /** `lock` could not start its command. */
  commandUnusable: 126,
  /** `lock` did not find its command. */
  commandNotFound: 127,
  /** Ctrl-C, or a forced stop. */
  interrupted: 130,
} as const

export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes]

/** An error with a hint on how to fix it. */
export class HintedError extends Error {
  readonly hint: string | undefined
  constructor(message: string, hint?: string) {
    super(message)
    this.hint = hint
  }
}

/** An error in the user's input. */
export class UsageError extends HintedError {
  override readonly name = 'UsageError'
}

/**
 * Wraps the failure of a command that has already changed something. The cause's `not-done` holds only for the last request, so the
 * command reports `unknown`. The code, the message and the exit code are those of the cause.
 */
export class PartlyDoneError extends Error {
  constructor(cause: unknown) {
    super('the command is partly done', { cause })
  }
}

const connectErrorCodes: ReadonlySet<ErrorCode> = new Set([
  'CANNOT_CONNECT',
  'WRONG_CLUSTER',
  'PROTOCOL_VERSION',
  'NOT_ALLOWED',
])
const usageErrorCodes: ReadonlySet<ErrorCode> = new Set([
  'KEY_INVALID',
  'VALUE_INVALID',
  'VALUE_TOO_LARGE',
  'ARGUMENT_INVALID',
  'UNKNOWN_NODE',
  'UNKNOWN_SHARD',
])

/**
 * Converts an error thrown while connecting into a connection failure, because any such error means that the endpoint is not a node of a
 * serving cluster. Usage errors and Ctrl-C are returned unchanged.
 */
export function connectFailure(error: unknown, advice: string | null = null): unknown {
  if (!(error instanceof QuorateError) || usageErrorCodes.has(error.code) || error.code === 'ABORTED')
    return error
  const hints = [error.hint, advice].filter((hint) => typeof hint === 'string')
  return new QuorateError(
    connectErrorCodes.has(error.code) ? error.code : 'CANNOT_CONNECT',
    'not-done',
    error.message,
    { cause: error, ...(hints.length === 0 ? {} : { hint: hints.join('; ') }) },
  )
}

/**
 * Returns the exit code for an error. An unknown outcome takes precedence over its cause, because only the caller can decide how to handle
 * a write that may have happened.
 */
export function exitCodeOf(error: unknown): ExitCode {
  if (error instanceof PartlyDoneError) return exitCodeOf(error.cause)
  if (error instanceof UsageError) return exitCodes.usage
  // Commander throws for `--help` and `--version` too, with exit code 0.
  if (error instanceof CommanderError) return error.exitCode === 0 ? exitCodes.done : exitCodes.usage
  if (!(error instanceof QuorateError)) return exitCodes.failed
  if (error.code === 'LOCK_HELD') return exitCodes.lockHeld
  if (error.code === 'LOCK_LOST') return exitCodes.lockLost
  if (error.outcome === 'unknown') return exitCodes.unknown
  if (connectErrorCodes.has(error.code)) return exitCodes.cannotConnect
  if (error.code === 'STALE') return exitCodes.notFound
  return usageErrorCodes.has(error.code) ? exitCodes.usage : exitCodes.failed
}

export const interrupted = (): QuorateError => new QuorateError('ABORTED', 'not-done', 'interrupted')
