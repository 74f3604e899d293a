// Compiles Lua source, for the engine and for `load` and `loadstring`. Bytecode is never loaded: it can reach all of Lua's memory.
import { type Thread, luaStatus, luaType } from './wasm/c-api.ts'
import type { LuaInstance } from './wasm/instance.ts'

const BYTECODE_MARK = 0x1b

/** Pushes the compiled function and returns true, or pushes the error message and returns false. */
export function compile(lua: LuaInstance, L: Thread, source: Buffer, name: string): boolean {
  const { api } = lua
  // Prefix bytecode with a space, so that Lua parses it as source and reports an ordinary syntax error, as Redis does.
  const text = source[0] === BYTECODE_MARK ? Buffer.concat([Buffer.from(' '), source]) : source
  // The parser does not protect the name from the collector, so the name stays on the stack.
  lua.pushString(L, name)
  lua.pushString(L, text)
  const status = api.luaL_loadbuffer(L, api.lua_tolstring(L, -1, 0), text.length, api.lua_tolstring(L, -2, 0))
  api.lua_replace(L, -3)
  lua.pop(L)
  return status === luaStatus.ok
}

/** Replaces `load` and `loadstring` in the table of globals on top. */
export function installLoaders(lua: LuaInstance, main: Thread): void {
  const { api } = lua
  const failure = (L: Thread): number => {
    api.lua_pushnil(L)
    api.lua_insert(L, -2)
    return 2
  }
  lua.setFields(main, {
    loadstring: (L) =>
      compile(lua, L, lua.bytes(L, 1), lua.cText(L, lua.isAbsent(L, 2) ? 1 : 2)) ? 1 : failure(L),
    load: (L) => {
      const name = lua.isAbsent(L, 2) ? '=(load)' : lua.cText(L, 2)
      api.luaL_checktype(L, 1, luaType.function)
      for (lua.pushString(L, ''); ; api.lua_concat(L, 2)) {
        api.lua_pushvalue(L, 1)
        if (api.lua_pcall(L, 0, 1, 0) !== luaStatus.ok) return failure(L)
        if (lua.isAbsent(L, -1)) break
        if (api.lua_isstring(L, -1) === 0) {
          lua.pushString(L, 'reader function must return a string')
          return failure(L)
        }
        if (api.lua_objlen(L, -1) === 0) break
      }
      return compile(lua, L, lua.bytes(L, -2), name) ? 1 : failure(L)
    },
  })
}
