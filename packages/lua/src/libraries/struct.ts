// The `struct` library, with the sizes and the byte order of x86-64.
import { toInt64, toUint64 } from '../c-numbers.ts'
import type { Thread } from '../wasm/c-api.ts'
import type { LuaInstance } from '../wasm/instance.ts'
import { LibraryOutput } from './output.ts'

const SIZES: Readonly<Record<string, number>> = {
  b: 1,
  B: 1,
  h: 2,
  H: 2,
  i: 4,
  I: 4,
  l: 8,
  L: 8,
  T: 8,
  f: 4,
  d: 8,
  x: 1,
  c: 1,
  s: 0,
}
const INTEGER_BYTES_MAX = 32
const NATIVE_ALIGNMENT = 8
const OPTION_FUEL = 400

interface Field {
  readonly option: string
  /** 0 for a string of variable length. */
  readonly size: number
  readonly alignment: number
  readonly isLittleEndian: boolean
}

/** Adds the library's functions to the table on top of the stack. */
export function openStruct({ lua }: { readonly lua: LuaInstance }, main: Thread): void {
  lua.setFields(main, {
    pack: (L) => pack(lua, L),
    unpack: (L) => unpack(lua, L),
    size: (L) => measure(lua, L),
  })
}

/** Parses lazily, so that a bad argument is reported before a later mistake in the format. */
function* fieldsOf(lua: LuaInstance, L: Thread, format: string, ignored = /^ /): Generator<Field> {
  let isLittleEndian = true
  let alignmentMax = 1
  for (const [token] of format.matchAll(/[ciI!]\d*|./gs)) {
    lua.charge(OPTION_FUEL + token.length)
    const option = token.charAt(0)
    const count = token.length > 1 ? Number(token.slice(1)) : undefined
    if (count !== undefined && count >= 2 ** 31) lua.raise(L, 'integral size overflow')
    const size = count ?? SIZES[option]
    if (option === '<' || option === '>') isLittleEndian = option === '<'
    else if (option === '!') {
      alignmentMax = count ?? NATIVE_ALIGNMENT
      if (!Number.isInteger(Math.log2(alignmentMax)))
        lua.raise(L, `alignment ${alignmentMax} is not a power of 2`)
    } else if (size !== undefined) {
      if (option !== 'c' && size > INTEGER_BYTES_MAX)
        lua.raise(L, `integral size ${size} is larger than limit of ${INTEGER_BYTES_MAX}`)
      yield {
        option,
        size,
        isLittleEndian,
        alignment: option === 'c' || size === 0 ? 1 : Math.min(size, alignmentMax),
      }
    } else if (!ignored.test(option)) lua.raiseBadArgument(L, 1, `invalid format option '${option}'`)
  }
}

const paddingAt = (offset: number, { alignment }: Field): number =>
  (alignment - (offset & (alignment - 1))) & (alignment - 1)

function pack(lua: LuaInstance, L: Thread): number {
  const format = lua.cText(L, 1)
  const output = new LibraryOutput(lua)
  // Push nil, because Redis's error message reports the first missing argument as nil.
  lua.api.lua_pushnil(L)
  let argument = 2
  for (const field of fieldsOf(lua, L, format)) {
    const { option, size, isLittleEndian } = field
    output.zeros(paddingAt(output.length, field))
    if (option === 'x') output.byte(0)
    else if (option === 'c' || option === 's') {
      const bytes = lua.bytes(L, argument++)
      if (bytes.length < size) lua.raiseBadArgument(L, argument, 'string too short')
      output.bytes(size === 0 ? bytes : bytes.subarray(0, size))
      if (option === 's') output.byte(0)
    } else {
      const value = lua.api.luaL_checknumber(L, argument++)
      if (option === 'f' || option === 'd') output.float(value, size, isLittleEndian)
      else output.integer(Number(value < 0 ? toInt64(value) : toUint64(value)), size, isLittleEndian)
    }
  }
  return output.push(L)
}

function unpack(lua: LuaInstance, L: Thread): number {
  const { api } = lua
  const format = lua.cText(L, 1)
  const data = lua.view(L, 2)
  let offset = Number(toUint64(api.luaL_optnumber(L, 3, 1))) - 1
  if (offset < 0) lua.raiseBadArgument(L, 3, 'offset must be 1 or greater')
  const args = api.lua_gettop(L)
  const peek = (size: number): Buffer =>
    offset + size > data().length
      ? lua.raiseBadArgument(L, 2, 'data string too short')
      : data().subarray(offset, offset + size)
  // In Redis, an option of any kind checks the offset.
  if (/^[^ciI]/.test(format)) peek(0)
  for (const field of fieldsOf(lua, L, format)) {
    lua.reserve(L, 2, 'too many results')
    offset += paddingAt(offset, field)
    let bytes = peek(field.size)
    if (field.option === 's') {
      const end = data().indexOf(0, offset)
      lua.charge((end < 0 ? data().length : end) - offset)
      if (end < 0) lua.raise(L, 'unfinished string in data')
      bytes = peek(end - offset)
      offset++
    } else if (field.option === 'c' && field.size === 0) {
      if (api.lua_gettop(L) === args || api.lua_isnumber(L, -1) === 0)
        lua.raise(L, "format 'c0' needs a previous size")
      bytes = peek(Number(toUint64(api.lua_tonumber(L, -1))))
      lua.pop(L)
    }
    offset += bytes.length
    if (field.option === 'c' || field.option === 's') api.lua_pushlstring(L, bytes.byteOffset, bytes.length)
    else if (field.option !== 'x') api.lua_pushnumber(L, readNumber(bytes, field))
  }
  api.lua_pushnumber(L, offset + 1)
  return api.lua_gettop(L) - args
}

function readNumber(bytes: Buffer, { option, size, isLittleEndian }: Field): number {
  if (option === 'f') return isLittleEndian ? bytes.readFloatLE() : bytes.readFloatBE()
  if (option === 'd') return isLittleEndian ? bytes.readDoubleLE() : bytes.readDoubleBE()
  const used = Math.min(size, 8)
  let value = 0n
  for (let i = used - 1; i >= 0; i--)
    value = (value << 8n) | BigInt(bytes.readUInt8(isLittleEndian ? i : size - 1 - i))
  return Number(option === option.toLowerCase() ? BigInt.asIntN(8 * used, value) : value)
}

function measure(lua: LuaInstance, L: Thread): number {
  let total = 0
  // Here Redis skips unknown letters and digits.
  for (const field of fieldsOf(lua, L, lua.cText(L, 1), /^[ \da-z]/i)) {
    if (field.option === 's') lua.raiseBadArgument(L, 1, "option 's' has no fixed size")
    if (field.option === 'c' && field.size === 0) lua.raiseBadArgument(L, 1, "option 'c0' has no fixed size")
    total += paddingAt(total, field) + field.size
  }
  lua.api.lua_pushnumber(L, total)
  return 1
}
