// Runs a script as a coroutine, so that it can yield to the node.
//
// Lua 5.1 cannot yield across `pcall`, so each `pcall` and `xpcall` runs its function in a further coroutine. When the innermost
// coroutine yields, each `pcall` yields its own thread too. `resume` continues the innermost, and hands its results outwards.
import { ALL_RESULTS, COUNT_HOOK, type Thread, luaStatus, luaType, stateLayout } from './wasm/c-api.ts'
import type { LuaInstance } from './wasm/instance.ts'

/** The maximum nesting of coroutines. Deeper calls use `lua_pcall`, and so run into Lua's own limit of nested C calls. */
const THREADS_MAX = 16
const HOOK_FUEL = 15
const THREAD_FUEL = 300

type CallKind = 'pcall' | 'xpcall'

/** How a library function ends. Unless it waits, its result or its error is on top of the stack. */
export type CallOutcome = 'returns' | 'raises' | 'waits'

export class ThreadStack {
  readonly #lua: LuaInstance
  readonly #hook: number
  /** The innermost thread, or 0 outside a run. Coroutines that the script makes itself do not count, and never yield to the node. */
  #current: Thread = 0
  /** The threads that wait in a protected call. Each can yield, and keeps its callee on its stack, safe from the collector. */
  #callers: { readonly thread: Thread; readonly kind: CallKind }[] = []
  #isYieldRequested = false

  constructor(lua: LuaInstance) {
    this.#lua = lua
    this.#hook = lua.addHook((L) => this.#beforeInstruction(L))
  }

  /** Replaces the functions that must know about these threads, in the table of globals on top. */
  install(main: Thread): void {
    const lua = this.#lua
    lua.setFields(main, { pcall: (L) => this.#pcall(L) })
    lua.wrap(main, 'xpcall', (L, original) => {
      if (!this.#canUseThread(L) || lua.api.lua_type(L, 2) !== luaType.function) return original(L)
      lua.api.lua_settop(L, 2)
      lua.api.lua_insert(L, 1)
      return this.#callInThread(L, 'xpcall', 0)
    })
    lua.getField(main, 'coroutine')
    lua.wrap(main, 'yield', (L, original) =>
      L === this.#current
        ? lua.raiseWithoutPosition(L, 'attempt to yield across metamethod/C-call boundary')
        : original(L),
    )
    lua.wrap(main, 'running', (L, original) => {
      if (L !== this.#current) return original(L)
      lua.api.lua_pushnil(L)
      return 1
    })
    lua.pop(main)
  }

  /** Forgets all threads, and makes `thread` the outermost. */
  reset(thread: Thread = 0): void {
    this.#current = thread
    this.#callers = []
  }

  /**
   * Runs until the script yields or ends, and returns Lua's status. If a library function has suspended the script, `finishCall` must do
   * the rest of that function's work.
   */
  resume(finishCall?: (L: Thread) => CallOutcome): number {
    const { api } = this.#lua
    this.#isYieldRequested = false
    const outcome = finishCall?.(this.#current)
    if (outcome === 'waits') return luaStatus.yielded
    // Lua 5.1 cannot raise an error in a suspended thread. A thread that could yield has no protected call of its own, so the error would
    // end it anyway.
    let status: number =
      outcome === 'raises'
        ? luaStatus.runtimeError
        : api.lua_resume(this.#current, outcome === 'returns' ? 1 : 0)
    while (status !== luaStatus.yielded && this.#callers.length > 0) {
      const results = this.#returnToCaller(status)
      status = api.lua_resume(this.#current, results)
    }
    return status
  }

  /** Makes the script yield before the next instruction at which it can. Until this call, the script runs without a hook. */
  requestYield(): void {
    this.#isYieldRequested = true
    if (this.#current !== 0) this.#lua.api.lua_sethook(this.#current, this.#hook, COUNT_HOOK, 1)
  }

  canYield(L: Thread): boolean {
    // Lua keeps both counters below 256, so their low bytes suffice.
    const { heap } = this.#lua
    return L === this.#current && heap[L + stateLayout.nCcalls] === heap[L + stateLayout.baseCcalls]
  }

  #beforeInstruction(L: Thread): void {
    const lua = this.#lua
    const isWanted = this.#isYieldRequested && L === this.#current
    if (isWanted && !this.canYield(L)) return lua.charge(HOOK_FUEL)
    lua.api.lua_sethook(L, 0, 0, 0)
    if (isWanted) lua.api.lua_yield(L, 0)
  }

  /** Lua cannot resume a coroutine whose body is a C function. */
  #canUseThread(L: Thread): boolean {
    const { api } = this.#lua
    const isLuaFunction = api.lua_type(L, 1) === luaType.function && api.lua_iscfunction(L, 1) === 0
    return isLuaFunction && this.canYield(L) && this.#callers.length < THREADS_MAX
  }

  #pcall(L: Thread): number {
    const { api } = this.#lua
    api.luaL_checkany(L, 1)
    const args = api.lua_gettop(L) - 1
    if (this.#canUseThread(L)) return this.#callInThread(L, 'pcall', args)
    const status = api.lua_pcall(L, args, ALL_RESULTS, 0)
    if (status !== luaStatus.ok) this.#unwrapError(L)
    return this.#prependSuccess(L, status === luaStatus.ok)
  }

  #callInThread(L: Thread, kind: CallKind, args: number): number {
    const { api } = this.#lua
    this.#lua.charge(THREAD_FUEL)
    const callee = api.lua_newthread(L)
    api.lua_insert(L, 1)
    if (api.lua_checkstack(callee, args + 1) === 0) this.#lua.raise(L, 'too many arguments')
    api.lua_xmove(L, callee, args + 1)
    this.#callers.push({ thread: L, kind })
    this.#switchTo(callee)
    const status = api.lua_resume(callee, args)
    return status === luaStatus.yielded ? api.lua_yield(L, api.lua_gettop(L)) : this.#returnToCaller(status)
  }

  /** Replaces the caller's stack (the callee, and the handler of an `xpcall`) with the results of its call. Returns their number. */
  #returnToCaller(status: number): number {
    const lua = this.#lua
    const { api } = lua
    const callee = this.#current
    const caller = this.#callers.pop()
    if (caller === undefined) throw new Error('the outermost thread has no caller')
    const { thread: L, kind } = caller
    this.#switchTo(L)
    const count = status === luaStatus.ok ? api.lua_gettop(callee) : 1
    const fits = api.lua_checkstack(L, count + 1) !== 0
    if (fits) api.lua_xmove(callee, L, count)
    else lua.pushString(L, 'too many results')
    api.lua_remove(L, 1)
    const isSuccess = fits && status === luaStatus.ok
    if (kind === 'pcall') {
      if (!isSuccess) this.#unwrapError(L)
    } else if (isSuccess) api.lua_remove(L, 1)
    else this.#callHandler(L)
    return this.#prependSuccess(L, isSuccess)
  }

  /** Replaces a handler and an error with the handler's result. `L` may be suspended, so the handler needs another thread. */
  #callHandler(L: Thread): void {
    const { api } = this.#lua
    const thread = api.lua_newthread(L)
    api.lua_insert(L, 1)
    api.lua_xmove(L, thread, 2)
    // As in Lua, the handler also handles its own errors.
    api.lua_pushvalue(thread, 1)
    api.lua_insert(thread, 1)
    this.#switchTo(thread)
    api.lua_pcall(thread, 1, 1, 1)
    this.#switchTo(L)
    api.lua_xmove(thread, L, 1)
    api.lua_remove(L, 1)
  }

  /** Redis's `pcall` returns the text of an `{ err = text }`. After any other table, it returns that field as a further result. */
  #unwrapError(L: Thread): void {
    const { api } = this.#lua
    if (api.lua_type(L, -1) !== luaType.table) return
    this.#lua.getField(L, 'err')
    if (api.lua_isstring(L, -1) !== 0) api.lua_remove(L, -2)
  }

  #prependSuccess(L: Thread, isSuccess: boolean): number {
    const { api } = this.#lua
    api.lua_pushboolean(L, Number(isSuccess))
    api.lua_insert(L, 1)
    return api.lua_gettop(L)
  }

  #switchTo(thread: Thread): void {
    this.#current = thread
    if (this.#isYieldRequested) this.requestYield()
  }
}
