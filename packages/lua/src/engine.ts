// Gives each run an interpreter, and decides whether that interpreter may be used again.
import { LuaInterpreter } from './interpreter.ts'
import { ScriptLimitError } from './limits.ts'
import { CallerException } from './run-state.ts'
import type { ScriptCall, ScriptResult } from './script-call.ts'
import type { MemoryUse } from './wasm/instance.ts'
import { WorkBudget } from './work-budget.ts'

/** The maximum number of idle interpreters. A suspended run holds its interpreter, so spares avoid creating one for each long script. */
const IDLE_MAX = 4
/** The cost of creating an interpreter. It is charged to the run that made the previous interpreter unusable. */
const REPLACEMENT_WORK = 3_000

/** Runs Redis scripts. It loads nothing before the first script. */
export class LuaEngine {
  readonly #idle: LuaInterpreter[] = []
  readonly #memoryUse: MemoryUse
  #runs = 0

  /** `hasRoom` is asked before a script's memory grows. If it returns false, the script fails. */
  constructor(hasRoom: (bytes: number) => boolean = () => true) {
    this.#memoryUse = { bytes: 0, hasRoom }
  }

  /** Compiles a script. Returns the error as Redis words it, or `null`. */
  check(sha: string, source: Buffer): string | null {
    const interpreter = this.#acquire()
    const budget = new WorkBudget()
    let isConsistent = true
    try {
      const loaded = interpreter.load(sha, source, budget)
      return typeof loaded === 'string' ? loaded : null
    } catch (error) {
      isConsistent = false
      return describeFailure(error)
    } finally {
      this.#release(interpreter, isConsistent, budget)
    }
  }

  /**
   * Runs a script, and yields after about every 5 ms of work and whenever a command waits. Several runs may be suspended at once. To
   * abandon a run, call the generator's `return`: otherwise its memory counts towards the engine's limit for ever.
   */
  *run(script: ScriptCall): Generator<void, ScriptResult> {
    const interpreter = this.#acquire()
    let isConsistent = true
    try {
      return yield* interpreter.run(script, script.seed ?? this.#runs++)
    } catch (error) {
      if (error instanceof CallerException) throw error.cause
      isConsistent = false
      const failure = { reply: { error: describeFailure(error) }, failed: true }
      if (!(error instanceof ScriptLimitError)) return failure
      return { ...failure, limit: error.limit, ...(error.isBlockingLimit && { isBlockingLimit: true }) }
    } finally {
      this.#release(interpreter, isConsistent, script.budget)
    }
  }

  #acquire(): LuaInterpreter {
    return this.#idle.pop() ?? new LuaInterpreter(this.#memoryUse)
  }

  /** Keeps an interpreter for reuse, unless it is inconsistent or has grown. WebAssembly memory never shrinks. */
  #release(interpreter: LuaInterpreter, isConsistent: boolean, budget: WorkBudget): void {
    const { grownBytes } = interpreter.lua
    this.#memoryUse.bytes -= grownBytes
    if (!isConsistent || grownBytes > 0) budget.charge(REPLACEMENT_WORK)
    else if (this.#idle.length < IDLE_MAX) this.#idle.push(interpreter)
  }
}

/** Describes why a run was aborted: a limit, a WebAssembly trap or a native stack overflow. None of these may stop the node. */
function describeFailure(error: unknown): string {
  const reason = error instanceof ScriptLimitError ? error.message : `Lua stopped with ${String(error)}`
  return `ERR the script failed and nothing was done: ${reason}`
}
