// The `bit` library: the functions of Lua BitOp 1.0, on signed 32-bit integers.
import type { CFunction, Thread } from '../wasm/c-api.ts'
import type { LuaInstance } from '../wasm/instance.ts'

/** Adding this number rounds to an integer, and leaves the integer in the low bits of the sum. BitOp converts in this way. */
const ROUNDER = 2 ** 52 + 2 ** 51
const OPERAND_FUEL = 20
const sum = new DataView(new ArrayBuffer(8))

/** Adds the library's functions to the table on top of the stack. */
export function openBit({ lua }: { readonly lua: LuaInstance }, main: Thread): void {
  const { api } = lua
  const operand = (L: Thread, argument: number): number => {
    lua.charge(OPERAND_FUEL)
    sum.setFloat64(0, api.luaL_checknumber(L, argument) + ROUNDER)
    return sum.getInt32(4)
  }
  const unary =
    (operation: (value: number, L: Thread) => number): CFunction =>
    (L) => {
      api.lua_pushnumber(L, operation(operand(L, 1), L) | 0)
      return 1
    }
  const shift = (operation: (value: number, bits: number) => number): CFunction =>
    unary((value, L) => operation(value, operand(L, 2)))
  const fold = (operation: (left: number, right: number) => number): CFunction =>
    unary((first, L) => {
      let result = first
      for (let argument = api.lua_gettop(L); argument > 1; argument--)
        result = operation(result, operand(L, argument))
      return result
    })
  lua.setFields(main, {
    tobit: unary((value) => value),
    bnot: unary((value) => ~value),
    band: fold((left, right) => left & right),
    bor: fold((left, right) => left | right),
    bxor: fold((left, right) => left ^ right),
    lshift: shift((value, bits) => value << bits),
    rshift: shift((value, bits) => value >>> bits),
    arshift: shift((value, bits) => value >> bits),
    rol: shift((value, bits) => (value << bits) | (value >>> -bits)),
    ror: shift((value, bits) => (value >>> bits) | (value << -bits)),
    bswap: unary(
      (value) => (value >>> 24) | ((value >>> 8) & 0xff00) | ((value & 0xff00) << 8) | (value << 24),
    ),
    tohex: (L) => {
      const all = (operand(L, 1) >>> 0).toString(16).padStart(8, '0')
      const count = api.lua_gettop(L) < 2 ? 8 : operand(L, 2)
      const digits = all.slice(Math.max(8 - Math.abs(count), 0))
      lua.pushString(L, count < 0 ? digits.toUpperCase() : digits)
      return 1
    },
  })
}
