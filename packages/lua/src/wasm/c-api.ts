// The exports of the module: Lua's C interface (Lua 5.1 Reference Manual, sections 3 and 4) and Emscripten's runtime.

/** The address of a `lua_State`. Variables of this type are called `L`, as in the manual. */
export type Thread = number
/** Takes its arguments from the stack, and returns the number of results that it has pushed. */
export type CFunction = (L: Thread) => number

export const luaType = {
  none: -1,
  nil: 0,
  boolean: 1,
  lightUserdata: 2,
  number: 3,
  string: 4,
  table: 5,
  function: 6,
} as const
export const luaStatus = { ok: 0, yielded: 1, runtimeError: 2 } as const
export const REGISTRY_INDEX = -10_000
export const GLOBALS_INDEX = -10_002
export const FIRST_UPVALUE_INDEX = -10_003
export const ALL_RESULTS = -1
export const COUNT_HOOK = 8

/** Offsets in `lua_State`. The C interface of Lua 5.1 does not tell whether a thread can yield. `base` points to a function's first argument. */
export const stateLayout = { base: 12, nCcalls: 52, baseCcalls: 54 } as const
/** Offsets in `TValue`, and its size. The value of a string is the address of its `TString`. */
export const valueLayout = { type: 8, bytes: 16 } as const
/** Offsets in `TString`. */
export const stringLayout = { length: 12, text: 16 } as const
/** Offsets in `Table`. In a table without a hash part, `node` points to a constant in the static data. */
export const tableLayout = { node: 16 } as const
export const STATIC_DATA_END = 30_272
/** Offsets in `lua_Debug`, and its size. */
export const debugLayout = { what: 12, source: 16, currentline: 20, bytes: 100 } as const

export interface LuaApi {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number }
  readonly __indirect_function_table: {
    get(pointer: number): (...values: number[]) => number
    grow(count: number, value: unknown): number
  }
  __wasm_call_ctors(): void
  malloc(bytes: number): number
  free(pointer: number): void
  setThrew(threw: number, value: number): void
  stackSave(): number
  stackRestore(pointer: number): void

  luaL_newstate(): Thread
  luaL_argerror(L: Thread, argument: number, message: number): never
  luaL_checkany(L: Thread, argument: number): void
  luaL_checklstring(L: Thread, argument: number, lengthPointer: number): number
  luaL_checknumber(L: Thread, argument: number): number
  luaL_checktype(L: Thread, argument: number, type: number): void
  luaL_loadbuffer(L: Thread, pointer: number, length: number, name: number): number
  luaL_optnumber(L: Thread, argument: number, fallback: number): number
  luaL_ref(L: Thread, index: number): number
  luaL_where(L: Thread, level: number): void
  lua_call(L: Thread, args: number, results: number): void
  lua_checkstack(L: Thread, slots: number): number
  lua_concat(L: Thread, count: number): void
  lua_createtable(L: Thread, items: number, fields: number): void
  lua_error(L: Thread): never
  lua_getinfo(L: Thread, what: number, record: number): number
  lua_getmetatable(L: Thread, index: number): number
  lua_getstack(L: Thread, level: number, record: number): number
  lua_gettop(L: Thread): number
  lua_getupvalue(L: Thread, index: number, upvalue: number): number
  lua_insert(L: Thread, index: number): void
  lua_iscfunction(L: Thread, index: number): number
  lua_isnumber(L: Thread, index: number): number
  lua_isstring(L: Thread, index: number): number
  lua_newthread(L: Thread): Thread
  lua_next(L: Thread, index: number): number
  lua_objlen(L: Thread, index: number): number
  lua_pcall(L: Thread, args: number, results: number, handler: number): number
  lua_pushboolean(L: Thread, value: number): void
  lua_pushcclosure(L: Thread, pointer: number, upvalues: number): void
  lua_pushlightuserdata(L: Thread, pointer: number): void
  lua_pushlstring(L: Thread, pointer: number, length: number): void
  lua_pushnil(L: Thread): void
  lua_pushnumber(L: Thread, value: number): void
  lua_pushvalue(L: Thread, index: number): void
  lua_rawget(L: Thread, index: number): void
  lua_rawgeti(L: Thread, index: number, key: number): void
  lua_rawset(L: Thread, index: number): void
  lua_rawseti(L: Thread, index: number, key: number): void
  lua_remove(L: Thread, index: number): void
  lua_replace(L: Thread, index: number): void
  lua_resume(L: Thread, args: number): number
  lua_setfenv(L: Thread, index: number): number
  lua_sethook(L: Thread, hook: number, mask: number, count: number): number
  lua_setmetatable(L: Thread, index: number): number
  lua_settop(L: Thread, index: number): void
  lua_toboolean(L: Thread, index: number): number
  lua_tocfunction(L: Thread, index: number): number
  lua_tolstring(L: Thread, index: number, lengthPointer: number): number
  lua_tonumber(L: Thread, index: number): number
  lua_topointer(L: Thread, index: number): number
  lua_type(L: Thread, index: number): number
  lua_typename(L: Thread, type: number): number
  lua_xmove(L: Thread, to: number, count: number): void
  lua_yield(L: Thread, results: number): number
  luaopen_base(L: Thread): number
  luaopen_math(L: Thread): number
  luaopen_string(L: Thread): number
  luaopen_table(L: Thread): number
}
