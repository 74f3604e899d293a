// Wraps `tostring`, `tonumber` and `math.frexp` where the module's C library differs from that of Redis, or is slow.
import { formatDouble, formatFuel, toInt32 } from '../c-numbers.ts'
import { type CFunction, type Thread, luaType } from '../wasm/c-api.ts'
import type { LuaInstance } from '../wasm/instance.ts'

const UINT64_MAX = 2n ** 64n - 1n
const DIGIT_FUEL = 100
/** Matches `0x` without digits, which the module's `strtoul` parses as 0. */
const BARE_HEX_PREFIX = /^\s*[-+]?0x\s*$/i

/** Wraps functions in the table of globals on top. */
export function installConversions(lua: LuaInstance, main: Thread): void {
  const { api } = lua
  lua.wrap(main, 'tonumber', (L, original) => toNumber(lua, L, original))
  lua.wrap(main, 'tostring', (L, original) => {
    const type = api.lua_type(L, 1)
    if (type === luaType.number) {
      const value = api.lua_tonumber(L, 1)
      lua.charge(formatFuel(value))
      lua.pushString(L, formatDouble(value, 14))
    } else if (type === luaType.lightUserdata) lua.pushString(L, 'userdata: (nil)')
    else original(L)
    return 1
  })
  lua.getField(main, 'math')
  lua.wrap(main, 'frexp', (L, original) => {
    const value = api.luaL_checknumber(L, 1)
    if (Number.isFinite(value)) return original(L)
    // The module leaves this exponent uninitialized.
    api.lua_pushnumber(L, value)
    api.lua_pushnumber(L, 0)
    return 2
  })
  lua.pop(main)
}

/** Lets Lua check the arguments and the syntax, and then corrects its result. */
function toNumber(lua: LuaInstance, L: Thread, original: CFunction): number {
  const { api } = lua
  const base = toInt32(api.luaL_optnumber(L, 2, 10))
  original(L)
  if ((base === 10 && api.lua_tonumber(L, -1) !== 0) || lua.isAbsent(L, -1)) return 1
  const text = lua.cText(L, 1)
  lua.charge(text.length * DIGIT_FUEL)
  if (base <= 16 && BARE_HEX_PREFIX.test(text)) api.lua_pushnil(L)
  else if (base !== 10) api.lua_pushnumber(L, Number(parseUint64(text.trim(), base)))
  return 1
}

/** Parses like a `strtoul` of 64 bits. */
function parseUint64(text: string, base: number): bigint {
  let value = 0n
  for (const digit of text.replace(base === 16 ? /^[-+]?(?:0x)?/i : /^[-+]/, '')) {
    value = value * BigInt(base) + BigInt(Number.parseInt(digit, base))
    if (value > UINT64_MAX) return UINT64_MAX
  }
  return BigInt.asUintN(64, text.startsWith('-') ? -value : value)
}
