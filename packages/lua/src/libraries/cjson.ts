// The `cjson` library: the functions of Lua CJSON 2.1.
import type { RunState } from '../run-state.ts'
import { type CFunction, FIRST_UPVALUE_INDEX, type Thread } from '../wasm/c-api.ts'
import type { LuaInstance } from '../wasm/instance.ts'
import { JsonDecoder } from './json-decoder.ts'
import { JsonEncoder } from './json-encoder.ts'
import { type JsonSettings, configureJson, jsonDefaults, jsonSetters } from '../json-settings.ts'

/** Adds the library to the table on top of the stack. Each function's upvalue is the index of its settings in the run's state. */
export function openCjson(deps: { readonly lua: LuaInstance; readonly state: RunState }, main: Thread): void {
  const { lua } = deps
  const { api } = lua
  const settingsOf = (L: Thread): JsonSettings =>
    (deps.state.json[api.lua_tonumber(L, FIRST_UPVALUE_INDEX)] ??= { ...jsonDefaults })
  const withOneArgument =
    (convert: CFunction): CFunction =>
    (L) =>
      api.lua_gettop(L) === 1 ? convert(L) : lua.raiseBadArgument(L, 1, 'expected 1 argument')
  const functions: Record<string, CFunction> = {
    encode: withOneArgument((L) => new JsonEncoder(lua, L, settingsOf(L)).encode()),
    decode: withOneArgument((L) => new JsonDecoder(lua, L, settingsOf(L)).decode()),
    new: (L) => {
      api.lua_createtable(L, 0, 0)
      fill(L, deps.state.json.push(null) - 1)
      return 1
    },
  }
  for (const [name, parameters] of Object.entries(jsonSetters))
    functions[name] = (L) => configureJson(lua, L, settingsOf(L), parameters)
  const pointers = Object.entries(functions).map(([name, callback]) => ({
    name,
    pointer: lua.addFunction(callback),
  }))
  fill(main, 0)

  function fill(L: Thread, settingsIndex: number): void {
    for (const { name, pointer } of pointers) {
      api.lua_pushnumber(L, settingsIndex)
      api.lua_pushcclosure(L, pointer, 1)
      lua.setField(L, name)
    }
    api.lua_pushlightuserdata(L, 0)
    lua.setField(L, 'null')
    lua.setFields(L, { _NAME: 'cjson', _VERSION: '2.1.0' })
  }
}
