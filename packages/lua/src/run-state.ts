// Everything that a script can set outside Lua's memory. Each run begins with a new state, so no setting reaches the next script.
import type { JsonSettings } from './json-settings.ts'
import type { ScriptRespVersion } from './push-reply.ts'
import type { ScriptCall } from './script-call.ts'

export interface RunState {
  readonly script: ScriptCall
  readonly seed: number
  resp: ScriptRespVersion
  /** The 48 bits of `math.random`, or `null` before its first use. */
  random: bigint | null
  /** The settings of `cjson` and of each table from `cjson.new`, or `null` before their first use. */
  readonly json: (JsonSettings | null)[]
  /** Invariant: set exactly while the innermost thread is suspended in `redis.call` or `redis.pcall`. */
  waiting: ScriptCommand | null
}

export interface ScriptCommand {
  readonly argv: readonly Buffer[]
  /** True for `redis.call`, which raises an error reply instead of returning it. */
  readonly raises: boolean
}

/** Carries an exception from `ScriptCall.call` through Lua. It is thrown at a function boundary, so the instance stays consistent. */
export class CallerException extends Error {}
