// The input and output types of a script run.
import type { BlockingLimits, ScriptLimit } from './limits.ts'
import type { WorkBudget } from './work-budget.ts'

/** A reply of Redis. `number` and `bigint` are integers. Each character of a string stands for one byte (latin1). */
export type LuaReply =
  | Buffer
  | number
  | bigint
  | null
  /** A script returns a boolean only after `redis.setresp(3)`. RESP2 shows it as 1 or 0. */
  | boolean
  | readonly LuaReply[]
  | { readonly status: string }
  /** The whole line with its code, without the leading `-`. */
  | { readonly error: string }
  /** The number as Redis prints it, such as `1.5` or `inf`. RESP2 shows it as a string. */
  | { readonly double: string }
  /** RESP2 shows it as a string. */
  | { readonly bigNumber: string }
  /** `format` has three characters. RESP2 shows only the text. */
  | { readonly verbatim: Buffer; readonly format: string }
  /** Alternating keys and values. RESP2 encodes them as an array. */
  | { readonly map: readonly LuaReply[] }
  | { readonly set: readonly LuaReply[] }

/** The answer of a command that cannot run yet. The script yields, and then calls the command again. */
export const WAITS: unique symbol = Symbol('waits')

export interface ScriptCall {
  /** The SHA-1 of `source`, in lower case. The engine trusts it, and finds the compiled script by it. */
  readonly sha: string
  readonly source: Buffer
  readonly keys: readonly Buffer[]
  readonly args: readonly Buffer[]
  readonly budget: WorkBudget
  /** The default is `scriptLimits`. */
  readonly blockingLimits?: BlockingLimits
  /** Seeds `math.random`, so that a repeated run draws the same numbers. The default is the number of the engine's runs. */
  readonly seed?: number
  /** The value of `redis.REDIS_VERSION`, such as `7.4.12`. By default, it stays as the last run had it. */
  readonly redisVersion?: string
  /**
   * Runs a command, and may keep the buffers. An `{ error }` reply is an error that the script can catch. Lua cannot catch an
   * exception: it ends the run and leaves through the generator. `resp` is the version that `redis.setresp` has chosen. `WAITS` is
   * allowed only with `mayWait`, which is false where the script cannot yield.
   */
  call(argv: readonly Buffer[], resp: 2 | 3, mayWait: boolean): LuaReply | typeof WAITS
  /** Answers `redis.acl_check_cmd`, with an error for an unknown or malformed command. Without this method, every command is allowed. */
  mayCall?(argv: readonly Buffer[]): boolean | { readonly error: string }
}

export interface ScriptResult {
  readonly reply: LuaReply
  /** The script did not compile, did not catch an error, or reached a limit. The caller undoes its writes. */
  readonly failed: boolean
  readonly limit?: ScriptLimit
  /** Set if higher `blockingLimits` would have let the script go on. */
  readonly isBlockingLimit?: true
}
