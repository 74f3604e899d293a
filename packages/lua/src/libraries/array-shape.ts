import { type Thread, luaType } from '../wasm/c-api.ts'
import type { LuaInstance } from '../wasm/instance.ts'

const KEY_FUEL = 30

/** Counts the keys of the table on top and finds the highest. Returns `null` unless all keys are positive integers. */
export function arrayShape(lua: LuaInstance, L: Thread): { count: number; highest: number } | null {
  const { api } = lua
  const shape = { count: 0, highest: 0 }
  for (api.lua_pushnil(L); api.lua_next(L, -2) !== 0; lua.pop(L)) {
    lua.charge(KEY_FUEL)
    const key = api.lua_type(L, -2) === luaType.number ? api.lua_tonumber(L, -2) : 0
    if (key < 1 || (key | 0) !== key) {
      lua.pop(L, 2)
      return null
    }
    shape.count++
    shape.highest = Math.max(shape.highest, key)
  }
  return shape
}
