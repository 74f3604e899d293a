// The settings of a `cjson` table, and the functions that read and change them.
import { toInt32 } from './c-numbers.ts'
import { type Thread, luaType } from './wasm/c-api.ts'
import type { LuaInstance } from './wasm/instance.ts'

/** The values of an on/off setting. A setting is stored as an index into this list. */
const WORDS = ['off', 'on', 'null']
export const jsonSwitch = { off: 0, on: 1, null: 2 } as const

export const jsonDefaults = {
  sparseConvert: 0,
  sparseRatio: 2,
  sparseSafe: 10,
  encodeDepth: 1_000,
  decodeDepth: 1_000,
  precision: 14,
  keepBuffer: 1,
  encodeInvalidNumbers: 0,
  decodeInvalidNumbers: 1,
} as const
export type JsonSettings = Record<keyof typeof jsonDefaults, number>

type Parameter = { readonly name: keyof JsonSettings } & (
  | { readonly words: number }
  | { readonly min: number; readonly max?: number }
)

export const jsonSetters: Readonly<Record<string, readonly Parameter[]>> = {
  encode_sparse_array: [
    { name: 'sparseConvert', words: 2 },
    { name: 'sparseRatio', min: 0 },
    { name: 'sparseSafe', min: 0 },
  ],
  encode_max_depth: [{ name: 'encodeDepth', min: 1 }],
  decode_max_depth: [{ name: 'decodeDepth', min: 1 }],
  encode_number_precision: [{ name: 'precision', min: 1, max: 14 }],
  encode_keep_buffer: [{ name: 'keepBuffer', words: 2 }],
  encode_invalid_numbers: [{ name: 'encodeInvalidNumbers', words: 3 }],
  decode_invalid_numbers: [{ name: 'decodeInvalidNumbers', words: 2 }],
}

/** Stores the arguments that are not nil, and pushes the value of each parameter. */
export function configureJson(
  lua: LuaInstance,
  L: Thread,
  settings: JsonSettings,
  parameters: readonly Parameter[],
): number {
  const { api } = lua
  if (api.lua_gettop(L) > parameters.length)
    lua.raiseBadArgument(L, parameters.length + 1, 'found too many arguments')
  api.lua_settop(L, parameters.length)
  for (const [index, parameter] of parameters.entries()) {
    if (!lua.isAbsent(L, index + 1)) settings[parameter.name] = readArgument(lua, L, index + 1, parameter)
    const value = settings[parameter.name]
    if ('min' in parameter) api.lua_pushnumber(L, value)
    else if (value === jsonSwitch.null) lua.pushString(L, 'null')
    else api.lua_pushboolean(L, value)
  }
  return parameters.length
}

function readArgument(lua: LuaInstance, L: Thread, argument: number, parameter: Parameter): number {
  if ('min' in parameter) {
    const { min, max = 0x7fff_ffff } = parameter
    const value = toInt32(lua.api.luaL_checknumber(L, argument))
    return value >= min && value <= max
      ? value
      : lua.raiseBadArgument(L, 1, `expected integer between ${min} and ${max}`)
  }
  if (lua.api.lua_type(L, argument) === luaType.boolean) return lua.api.lua_toboolean(L, argument)
  const word = lua.cText(L, argument)
  const index = WORDS.slice(0, parameter.words).indexOf(word)
  return index >= 0 ? index : lua.raiseBadArgument(L, argument, `invalid option '${word}'`)
}
