// C's `long` has 32 bits in WebAssembly and 64 in Redis. These wrappers give Lua's functions the results that they have in Redis.
// For example, `string.format('%d', time)` would garble a time in milliseconds.
import { toInt32, toInt64, toUint64 } from '../c-numbers.ts'
import { type Thread, luaType } from '../wasm/c-api.ts'
import type { LuaInstance } from '../wasm/instance.ts'

const INT32_MAX = 0x7fff_ffff
/** The arguments that are positions in a string. */
const POSITIONS = { sub: [2, 3], byte: [2, 3], find: [3], match: [3] }
const DIRECTIVE = /%([-+ #0]{0,5})(\d{0,2})(?:\.(\d{0,2}))?(.)/gs
const RADIXES: Readonly<Record<string, number>> = { d: 10, i: 10, u: 10, o: 8, x: 16, X: 16 }
const DIRECTIVE_FUEL = 300

/** Wraps functions in the table of globals on top. */
export function widenIntegers(lua: LuaInstance, main: Thread): void {
  const { api } = lua
  lua.wrap(main, 'unpack', (L, original) => {
    if (api.lua_gettop(L) > 1) checkUnpackRange(lua, L)
    return original(L)
  })
  lua.getField(main, 'string')
  lua.wrap(main, 'format', (L, original) => {
    formatWideIntegers(lua, L)
    return original(L)
  })
  for (const [name, positions] of Object.entries(POSITIONS)) {
    lua.wrap(main, name, (L, original) => {
      for (const argument of positions) {
        const position = api.lua_tonumber(L, argument)
        if (position > INT32_MAX && position < 2 ** 63) replaceNumber(lua, L, argument, INT32_MAX)
      }
      return original(L)
    })
  }
  lua.pop(main)
}

function replaceNumber(lua: LuaInstance, L: Thread, argument: number, value: number): void {
  lua.api.lua_pushnumber(L, value)
  lua.api.lua_replace(L, argument)
}

/** Validates the range passed to `unpack`. Lua's own check can overflow, and `unpack` then writes past the stack. */
function checkUnpackRange(lua: LuaInstance, L: Thread): void {
  const { api } = lua
  api.luaL_checktype(L, 1, luaType.table)
  api.lua_settop(L, 3)
  const first = toInt32(api.luaL_optnumber(L, 2, 1))
  const last = toInt32(api.luaL_optnumber(L, 3, api.lua_objlen(L, 1)))
  if (last - first >= INT32_MAX) lua.raise(L, 'too many results to unpack')
  replaceNumber(lua, L, 2, first)
  replaceNumber(lua, L, 3, last)
}

/** Replaces each integer argument that Lua would garble with its text, and its directive with `%s`. */
function formatWideIntegers(lua: LuaInstance, L: Thread): void {
  const { api } = lua
  const format = lua.text(L, 1)
  const count = api.lua_gettop(L)
  let rewritten = ''
  let copied = 0
  DIRECTIVE.lastIndex = 0
  for (let argument = 1; argument < count;) {
    lua.charge(DIRECTIVE_FUEL)
    const directive = DIRECTIVE.exec(format)
    if (directive === null) break
    if (directive[0] === '%%') continue
    argument++
    const value = Object.hasOwn(RADIXES, directive[4] ?? '') ? api.lua_tonumber(L, argument) : 0
    if (value >= 0 && value <= INT32_MAX) continue
    lua.pushString(L, formatInteger(value, directive))
    api.lua_replace(L, argument)
    rewritten += `${format.slice(copied, directive.index)}%s`
    copied = DIRECTIVE.lastIndex
  }
  if (copied === 0) return
  lua.pushString(L, rewritten + format.slice(copied))
  api.lua_replace(L, 1)
}

function formatInteger(
  value: number,
  [, flags = '', width, precision, conversion = '']: RegExpExecArray,
): string {
  const isSigned = conversion === 'd' || conversion === 'i'
  const integer = isSigned ? toInt64(value) : toUint64(value)
  const magnitude = integer === 0n ? '' : (integer < 0n ? -integer : integer).toString(RADIXES[conversion])
  let digits = magnitude.padStart(Number(precision ?? 1), '0')
  let prefix = ''
  if (integer < 0n) prefix = '-'
  else if (isSigned) prefix = ['+', ' '].find((flag) => flags.includes(flag)) ?? ''
  else if (flags.includes('#') && conversion === 'o' && !digits.startsWith('0')) prefix = '0'
  else if (flags.includes('#') && RADIXES[conversion] === 16 && integer !== 0n) prefix = `0${conversion}`
  if (conversion === 'X') digits = digits.toUpperCase()
  if (flags.includes('-')) return (prefix + digits).padEnd(Number(width))
  if (flags.includes('0') && precision === undefined)
    return prefix + digits.padStart(Number(width) - prefix.length, '0')
  return (prefix + digits).padStart(Number(width))
}
