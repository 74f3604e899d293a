// One Lua state with its libraries and compiled scripts. It runs one script at a time.
import { compile, installLoaders } from './compile.ts'
import { openBit } from './libraries/bit.ts'
import { openCjson } from './libraries/cjson.ts'
import { openCmsgpack } from './libraries/cmsgpack.ts'
import { installConversions } from './libraries/conversions.ts'
import { openOs } from './libraries/os.ts'
import { installRandom } from './libraries/random.ts'
import { openRedis, resumeCommand, setRedisVersion } from './libraries/redis.ts'
import { openStruct } from './libraries/struct.ts'
import { widenIntegers } from './libraries/wide-integers.ts'
import { type BlockingLimits, scriptLimits } from './limits.ts'
import { pushList } from './push-reply.ts'
import { ResultReader, errorLine } from './result-reader.ts'
import type { RunState } from './run-state.ts'
import { sealGlobals } from './sandbox.ts'
import type { ScriptCall, ScriptResult } from './script-call.ts'
import { parseShebang } from './shebang.ts'
import { ThreadStack } from './thread-stack.ts'
import { GLOBALS_INDEX, REGISTRY_INDEX, type Thread, debugLayout, luaStatus, luaType } from './wasm/c-api.ts'
import { LuaInstance, type MemoryUse } from './wasm/instance.ts'
import type { WorkBudget } from './work-budget.ts'
import { WorkMeter } from './work-meter.ts'

const RUN_FUEL = 1_000
/** The values that stay at the bottom of the main thread's stack. */
const slot = { realGlobals: 1, keysName: 2, argvName: 3, last: 3 }

export class LuaInterpreter {
  readonly lua: LuaInstance
  readonly threads: ThreadStack
  readonly meter: WorkMeter
  readonly #main: Thread
  readonly #debugRecord: number
  /** Lua registry references to the compiled scripts, by SHA-1. When they make the memory grow, the whole interpreter is discarded. */
  readonly #compiled = new Map<string, number>()
  /** The registry's reference to the real table `redis`, and the version that the table holds. */
  #redisTable = 0
  #redisVersion = ''
  #state: RunState | null = null
  /** The thread of the last run if that run returned, or 0. It lies just above `slot.last`. Lua cannot restart a failed or suspended thread. */
  #idleThread: Thread = 0

  constructor(memoryUse: MemoryUse) {
    this.lua = new LuaInstance(memoryUse)
    this.threads = new ThreadStack(this.lua)
    this.meter = new WorkMeter(this.lua, this.threads)
    const { api } = this.lua
    this.#debugRecord = api.malloc(debugLayout.bytes)
    this.#main = api.luaL_newstate()
    this.#openLibraries(this.#main)
    this.lua.pushString(this.#main, 'KEYS')
    this.lua.pushString(this.#main, 'ARGV')
  }

  get state(): RunState {
    if (this.#state === null) throw new Error('no script is running')
    return this.#state
  }

  /** Drops what the last run has left, and compiles a script unless it is known. Returns its reference, or the error. */
  load(
    sha: string,
    source: Buffer,
    budget: WorkBudget,
    limits: BlockingLimits = scriptLimits,
  ): number | string {
    const { lua } = this
    const main = this.#main
    this.meter.beginSlice(budget, limits)
    lua.api.stackRestore(lua.stackBase)
    lua.api.lua_settop(main, this.#idleThread === 0 ? slot.last : slot.last + 1)
    const known = this.#compiled.get(sha)
    if (known !== undefined) return known
    const shebang = parseShebang(source)
    if ('error' in shebang) return shebang.error
    if (!compile(lua, main, shebang.body, '@user_script'))
      return errorLine(lua, `ERR Error compiling script (new function): ${lua.cText(main, -1)}`)
    const reference = lua.api.luaL_ref(main, REGISTRY_INDEX)
    this.#compiled.set(sha, reference)
    return reference
  }

  *run(script: ScriptCall, seed: number): Generator<void, ScriptResult> {
    const { lua, meter, threads } = this
    const { budget, blockingLimits = scriptLimits } = script
    try {
      const loaded = this.load(script.sha, script.source, budget, blockingLimits)
      if (typeof loaded === 'string') return { reply: { error: loaded }, failed: true }
      const state: RunState = { script, seed, resp: 2, random: null, json: [null], waiting: null }
      this.#state = state
      const L = meter.exempt(() => this.#prepareThread(loaded, script))
      threads.reset(L)
      let status: number = luaStatus.yielded
      while (status === luaStatus.yielded) {
        if (state.waiting !== null) status = resumeCommand(this, state.waiting)
        else if (!meter.isYieldDue) status = threads.resume()
        meter.flush()
        if (!meter.isYieldDue && state.waiting === null) continue
        yield
        meter.beginSlice(budget, blockingLimits)
      }
      threads.reset()
      if (status !== luaStatus.ok)
        return { reply: { error: this.#describeError(L, script.sha) }, failed: true }
      lua.api.lua_settop(L, 1)
      const reader = new ResultReader(lua, L, state.resp, blockingLimits.replyValues)
      const reply = meter.exempt(() => reader.pop())
      this.#idleThread = L
      return { reply, failed: false }
    } finally {
      meter.flush()
      threads.reset()
      this.#state = null
    }
  }

  /** Leaves the real table of globals on the stack. */
  #openLibraries(main: Thread): void {
    const { lua } = this
    const { api } = lua
    api.luaopen_base(main)
    api.luaopen_table(main)
    api.luaopen_string(main)
    api.luaopen_math(main)
    installRandom(this, main)
    api.lua_settop(main, 0)
    api.lua_pushvalue(main, GLOBALS_INDEX)
    const libraries = {
      redis: openRedis,
      cjson: openCjson,
      cmsgpack: openCmsgpack,
      struct: openStruct,
      bit: openBit,
      os: openOs,
    }
    for (const [name, open] of Object.entries(libraries)) {
      api.lua_createtable(main, 0, 0)
      open(this, main)
      lua.setField(main, name)
    }
    lua.getField(main, 'redis')
    this.#redisTable = api.luaL_ref(main, REGISTRY_INDEX)
    widenIntegers(lua, main)
    installConversions(lua, main)
    installLoaders(lua, main)
    this.threads.install(main)
    api.lua_pushvalue(main, GLOBALS_INDEX)
    sealGlobals(lua, main)
  }

  #prepareThread(reference: number, { keys, args, redisVersion }: ScriptCall): Thread {
    const { api } = this.lua
    this.lua.charge(RUN_FUEL)
    if (redisVersion !== undefined && redisVersion !== this.#redisVersion) this.#setRedisVersion(redisVersion)
    this.#setGlobalList(slot.keysName, keys)
    this.#setGlobalList(slot.argvName, args)
    const L = this.#idleThread === 0 ? api.lua_newthread(this.#main) : this.#idleThread
    this.#idleThread = 0
    // An earlier run may have changed the environments of the thread and the function with `setfenv`.
    api.lua_pushvalue(this.#main, GLOBALS_INDEX)
    api.lua_setfenv(this.#main, -2)
    api.lua_rawgeti(L, REGISTRY_INDEX, reference)
    api.lua_pushvalue(L, GLOBALS_INDEX)
    api.lua_setfenv(L, -2)
    return L
  }

  #setRedisVersion(version: string): void {
    this.lua.api.lua_rawgeti(this.#main, REGISTRY_INDEX, this.#redisTable)
    setRedisVersion(this.lua, this.#main, version)
    this.lua.pop(this.#main)
    this.#redisVersion = version
  }

  #setGlobalList(nameSlot: number, items: readonly Buffer[]): void {
    this.lua.api.lua_pushvalue(this.#main, nameSlot)
    pushList(this.lua, this.#main, items, 2)
    this.lua.api.lua_rawset(this.#main, slot.realGlobals)
  }

  /** Formats an uncaught error as Redis does. A failed thread keeps its call stack, which provides the line number. */
  #describeError(L: Thread, sha: string): string {
    const { lua } = this
    const record = this.#debugRecord
    let position = ''
    for (let level = 0; level < 2 && lua.api.lua_getstack(L, level, record) !== 0; level++) {
      lua.api.lua_getinfo(L, lua.cString('Sl'), record)
      const source = lua.cStringAt(lua.int32At(record + debugLayout.source))
      position = ` script: ${sha}, on ${source}:${lua.int32At(record + debugLayout.currentline)}.`
      if (lua.cStringAt(lua.int32At(record + debugLayout.what)) !== 'C') break
    }
    lua.api.lua_xmove(L, this.#main, 1)
    return errorLine(lua, this.#errorMessage(this.#main) + position)
  }

  #errorMessage(main: Thread): string {
    const { lua } = this
    if (lua.api.lua_type(main, -1) === luaType.table) {
      lua.getField(main, 'err')
      return lua.api.lua_isstring(main, -1) === 0 ? 'ERR unknown error' : lua.cText(main, -1)
    }
    lua.pushString(main, 'tostring')
    lua.api.lua_rawget(main, slot.realGlobals)
    lua.api.lua_insert(main, -2)
    lua.api.lua_call(main, 1, 1)
    return `ERR ${lua.cText(main, -1)}`
  }
}
