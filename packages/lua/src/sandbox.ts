// Makes the globals and the libraries read-only, so that a script leaves nothing behind for the next one.
//
// Scripts see empty proxy tables, whose metatables read from the real tables and refuse writes. The functions that bypass metatables
// are wrapped. No function may return a real table or a proxy's metatable.
import { GLOBALS_INDEX, REGISTRY_INDEX, type Thread, luaType } from './wasm/c-api.ts'
import type { LuaInstance } from './wasm/instance.ts'

const READ_ONLY = 'Attempt to modify a readonly table'
/** `newproxy` makes finalizers, which would run during later scripts. */
const REMOVED = ['dofile', 'loadfile', 'print', 'newproxy']
/** The options of `collectgarbage` that would outlast a script. They do nothing, and return what they return in a new state. */
const COLLECTOR_SETTINGS = new Map([
  ['stop', 0],
  ['setpause', 200],
  ['setstepmul', 200],
])

/** Pops the real table of globals, and gives the main thread its proxy instead. */
export function sealGlobals(lua: LuaInstance, main: Thread): void {
  new Sandbox(lua).seal(main)
}

class Sandbox {
  readonly #lua: LuaInstance
  /** The registry's reference to each real table, by the address of its proxy. Proxies are never collected. */
  readonly #targets = new Map<number, number>()
  readonly #refuseWrite: number

  constructor(lua: LuaInstance) {
    this.#lua = lua
    this.#refuseWrite = lua.addFunction((L) => lua.raise(L, READ_ONLY))
  }

  seal(main: Thread): void {
    const lua = this.#lua
    const { api } = lua
    for (const name of [...REMOVED, '_G']) {
      api.lua_pushnil(main)
      lua.setField(main, name)
    }
    this.#wrapRawAccess(main)
    lua.wrap(main, 'collectgarbage', (L, original) => {
      const result = lua.isAbsent(L, 1) ? undefined : COLLECTOR_SETTINGS.get(lua.cText(L, 1))
      if (result === undefined) return original(L)
      api.lua_pushnumber(L, result)
      return 1
    })
    this.#sealLibraries(main)
    // Valkey calls the table `server`. The alias is made after the proxy, so that both names have the same value.
    lua.getField(main, 'redis')
    lua.setField(main, 'server')
    this.#sealStringMetatable(main)

    api.lua_createtable(main, 0, 2)
    lua.setFields(main, { __index: (L) => this.#refuseUnknownGlobal(L) })
    api.lua_createtable(main, 0, 1)
    lua.setFields(main, { __index: (L) => this.#refuseUnknownGlobal(L) })
    this.#replaceWithProxy(main)
    lua.setField(main, '__metatable')
    api.lua_setmetatable(main, -2)

    api.lua_pushvalue(main, -1)
    this.#replaceWithProxy(main)
    api.lua_pushvalue(main, -1)
    api.lua_replace(main, GLOBALS_INDEX)
    lua.setField(main, '_G')
    lua.pop(main)
  }

  #refuseUnknownGlobal(L: Thread): never {
    const lua = this.#lua
    if (lua.api.lua_isstring(L, 2) === 0)
      lua.raise(L, 'Second argument to luaProtectedTableError must be a string or number')
    return lua.raise(L, `Script attempted to access nonexistent global variable '${lua.cText(L, 2)}'`)
  }

  #sealLibraries(L: Thread): void {
    const { api } = this.#lua
    for (api.lua_pushnil(L); api.lua_next(L, -2) !== 0;) {
      if (api.lua_type(L, -1) === luaType.table) this.#replaceWithProxy(L)
      api.lua_pushvalue(L, -2)
      api.lua_insert(L, -2)
      api.lua_rawset(L, -4)
    }
  }

  #sealStringMetatable(L: Thread): void {
    const lua = this.#lua
    lua.getField(L, 'string')
    lua.pushString(L, '')
    lua.api.lua_getmetatable(L, -1)
    lua.api.lua_createtable(L, 0, 1)
    lua.api.lua_pushvalue(L, -4)
    lua.setField(L, '__index')
    this.#replaceWithProxy(L)
    lua.setField(L, '__metatable')
    lua.pop(L, 3)
  }

  #wrapRawAccess(main: Thread): void {
    const lua = this.#lua
    const { api } = lua
    for (const name of ['rawget', 'next', 'getmetatable']) this.#wrapReader(main, name)
    for (const name of ['rawset', 'setmetatable']) this.#wrapWriter(main, name)
    lua.getField(main, 'table')
    this.#wrapReader(main, 'foreach')
    this.#wrapWriter(main, 'insert')
    lua.pop(main)

    lua.getField(main, 'next')
    const wrappedNext = api.luaL_ref(main, REGISTRY_INDEX)
    lua.wrap(main, 'pairs', (L, original) => {
      if (this.#targetOfArgument(L) === undefined) return original(L)
      api.lua_rawgeti(L, REGISTRY_INDEX, wrappedNext)
      api.lua_pushvalue(L, 1)
      api.lua_pushnil(L)
      return 3
    })
  }

  #wrapReader(main: Thread, name: string): void {
    const { api } = this.#lua
    this.#lua.wrap(main, name, (L, original) => {
      const target = this.#targetOfArgument(L)
      if (target !== undefined) {
        api.lua_rawgeti(L, REGISTRY_INDEX, target)
        api.lua_replace(L, 1)
      }
      return original(L)
    })
  }

  #wrapWriter(main: Thread, name: string): void {
    this.#lua.wrap(main, name, (L, original) =>
      this.#targetOfArgument(L) === undefined ? original(L) : this.#lua.raiseWithoutPosition(L, READ_ONLY),
    )
  }

  #targetOfArgument(L: Thread): number | undefined {
    return this.#targets.get(this.#lua.api.lua_topointer(L, 1))
  }

  #replaceWithProxy(L: Thread): void {
    const lua = this.#lua
    const { api } = lua
    const target = api.luaL_ref(L, REGISTRY_INDEX)
    api.lua_createtable(L, 0, 0)
    api.lua_createtable(L, 0, 2)
    api.lua_rawgeti(L, REGISTRY_INDEX, target)
    lua.setField(L, '__index')
    api.lua_pushcclosure(L, this.#refuseWrite, 0)
    lua.setField(L, '__newindex')
    api.lua_setmetatable(L, -2)
    this.#targets.set(api.lua_topointer(L, -1), target)
  }
}
