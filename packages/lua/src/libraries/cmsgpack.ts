// The `cmsgpack` library. Like Redis's, it knows neither the binary nor the extension types of MessagePack.
import { toInt32 } from '../c-numbers.ts'
import { type Thread, luaType } from '../wasm/c-api.ts'
import type { LuaInstance } from '../wasm/instance.ts'
import { arrayShape } from './array-shape.ts'
import { LibraryOutput } from './output.ts'

/** A deeper table is packed as nil, which also ends a cycle. */
const DEPTH_MAX = 16
const VALUE_FUEL = 50

/** The first byte of each format. Its wider forms follow it: after `uint8` come `uint16`, `uint32` and `uint64`. */
const format = {
  fixMap: 0x80,
  fixArray: 0x90,
  fixString: 0xa0,
  nil: 0xc0,
  false: 0xc2,
  true: 0xc3,
  float32: 0xca,
  float64: 0xcb,
  uint8: 0xcc,
  int8: 0xd0,
  fixExtension: 0xd4,
  string8: 0xd9,
  array16: 0xdc,
  map16: 0xde,
  negativeFixInt: 0xe0,
}

/** Adds the library's functions to the table on top of the stack. */
export function openCmsgpack({ lua }: { readonly lua: LuaInstance }, main: Thread): void {
  const { api } = lua
  const offsetAt = (L: Thread, argument: number): number => toInt32(api.luaL_optnumber(L, argument, 0))
  lua.setFields(main, {
    pack: (L) => {
      const count = api.lua_gettop(L)
      if (count === 0) lua.raiseBadArgument(L, 0, 'MessagePack pack needs input.')
      const output = new LibraryOutput(lua)
      for (let argument = 1; argument <= count; argument++) {
        api.lua_pushvalue(L, argument)
        packValue(lua, L, output, 0)
      }
      return output.push(L)
    },
    unpack: (L) => unpack(lua, L, 0, 0),
    unpack_one: (L) => unpack(lua, L, 1, offsetAt(L, 2)),
    unpack_limit: (L) => unpack(lua, L, toInt32(api.luaL_checknumber(L, 2)), offsetAt(L, 3)),
    _NAME: 'cmsgpack',
    _VERSION: 'lua-cmsgpack 0.4.0',
  })
}

/** Pops the value on top of the stack, and writes its encoding to `output`. */
function packValue(lua: LuaInstance, L: Thread, output: LibraryOutput, depth: number): void {
  const { api } = lua
  lua.charge(VALUE_FUEL)
  const type = api.lua_type(L, -1)
  if (type === luaType.string) {
    const bytes = lua.bytes(L, -1)
    if (bytes.length < 32) output.byte(format.fixString + bytes.length)
    else packInteger(output, format.string8, 1, bytes.length)
    output.bytes(bytes)
  } else if (type === luaType.number) packNumber(output, api.lua_tonumber(L, -1))
  else if (type === luaType.boolean) output.byte(format.false + api.lua_toboolean(L, -1))
  else if (type === luaType.table && depth < DEPTH_MAX) packTable(lua, L, output, depth + 1)
  else output.byte(format.nil)
  lua.pop(L)
}

function packNumber(output: LibraryOutput, value: number): void {
  if (!Number.isInteger(value) || value >= 2 ** 63 || value < -(2 ** 63)) {
    const isSingle = Math.fround(value) === value
    output.byte(isSingle ? format.float32 : format.float64)
    output.float(value, isSingle ? 4 : 8, false)
  } else if (value >= -32 && value < 128) output.byte(value)
  else packInteger(output, value < 0 ? format.int8 : format.uint8, 1, value)
}

/** Uses the narrowest form that holds `value`, starting with the format `first` of `size` bytes. */
function packInteger(output: LibraryOutput, first: number, size: number, value: number): void {
  const range = 256 ** size
  if (value >= range || value < -range / 2) return packInteger(output, first + 1, 2 * size, value)
  output.byte(first)
  output.integer(value, size, false)
}

function packTable(lua: LuaInstance, L: Thread, output: LibraryOutput, depth: number): void {
  const { api } = lua
  lua.reserve(L, 4, 'too many arguments')
  const shape = arrayShape(lua, L)
  if (shape !== null && shape.count === shape.highest) {
    if (shape.count < 16) output.byte(format.fixArray + shape.count)
    else packInteger(output, format.array16, 2, shape.count)
    for (let index = 1; index <= shape.count; index++) {
      api.lua_rawgeti(L, -1, index)
      packValue(lua, L, output, depth)
    }
    return
  }
  let count = 0
  for (api.lua_pushnil(L); api.lua_next(L, -2) !== 0; lua.pop(L)) count++
  if (count < 16) output.byte(format.fixMap + count)
  else packInteger(output, format.map16, 2, count)
  for (api.lua_pushnil(L); api.lua_next(L, -2) !== 0;) {
    api.lua_pushvalue(L, -2)
    packValue(lua, L, output, depth)
    packValue(lua, L, output, depth)
  }
}

/** With a limit or an offset, the first result is the next offset, or -1 at the end. */
function unpack(lua: LuaInstance, L: Thread, limit: number, offset: number): number {
  const { api } = lua
  const data = lua.view(L, 1)
  const { length } = data()
  // Redis prints the length in place of the limit.
  if (offset < 0 || limit < 0)
    lua.raise(L, `Invalid request to unpack with offset of ${offset} and limit of ${length}.`)
  if (offset > length) lua.raise(L, `Start offset ${offset} greater than input length ${length}.`)
  api.lua_settop(L, 1)
  const isWhole = limit === 0 && offset === 0
  const countMax = isWhole ? Infinity : limit
  const reader = new MessagePackReader(lua, L, data, offset)
  for (let count = 0; reader.offset < length && count < countMax; count++) reader.pushValue()
  if (!isWhole) {
    api.lua_pushnumber(L, reader.offset === length ? -1 : reader.offset)
    api.lua_insert(L, 2)
  }
  return api.lua_gettop(L) - 1
}

class MessagePackReader {
  offset: number
  readonly #lua: LuaInstance
  readonly #thread: Thread
  readonly #data: () => Buffer

  constructor(lua: LuaInstance, thread: Thread, data: () => Buffer, offset: number) {
    this.#lua = lua
    this.#thread = thread
    this.#data = data
    this.offset = offset
  }

  pushValue(): void {
    const { api } = this.#lua
    const L = this.#thread
    this.#lua.charge(VALUE_FUEL)
    this.#lua.reserve(L, 2, 'too many return values at once; use unpack_one or unpack_limit instead.')
    const first = this.#unsigned(1)
    if (first < format.fixMap) api.lua_pushnumber(L, first)
    else if (first < format.fixArray) this.#pushTable(first - format.fixMap, true)
    else if (first < format.fixString) this.#pushTable(first - format.fixArray, false)
    else if (first < format.nil) this.#pushString(first - format.fixString)
    else if (first >= format.negativeFixInt) api.lua_pushnumber(L, first - 256)
    else if (first >= format.map16) this.#pushTable(this.#unsigned(2 << (first - format.map16)), true)
    else if (first >= format.array16) this.#pushTable(this.#unsigned(2 << (first - format.array16)), false)
    else if (first >= format.string8) this.#pushString(this.#unsigned(1 << (first - format.string8)))
    else if (first >= format.float32 && first < format.fixExtension)
      api.lua_pushnumber(L, this.#number(first))
    else if (first === format.nil) api.lua_pushnil(L)
    else if (first === format.false || first === format.true) api.lua_pushboolean(L, first - format.false)
    else this.#lua.raise(L, 'Bad data format in input.')
  }

  #number(first: number): number {
    const data = this.#data()
    if (first === format.float32) return data.readFloatBE(this.#take(4))
    if (first === format.float64) return data.readDoubleBE(this.#take(8))
    const size = 1 << ((first - format.uint8) % 4)
    // Redis reads a `uint64` as signed too.
    if (size === 8) return Number(data.readBigInt64BE(this.#take(8)))
    return first < format.int8 ? this.#unsigned(size) : data.readIntBE(this.#take(size), size)
  }

  #pushString(length: number): void {
    this.#lua.api.lua_pushlstring(this.#thread, this.#data().byteOffset + this.#take(length), length)
  }

  #pushTable(count: number, hasKeys: boolean): void {
    const { api } = this.#lua
    api.lua_createtable(this.#thread, 0, 0)
    for (let index = 1; index <= count; index++) {
      if (hasKeys) this.pushValue()
      else api.lua_pushnumber(this.#thread, index)
      this.pushValue()
      api.lua_rawset(this.#thread, -3)
    }
  }

  #unsigned(size: number): number {
    return this.#data().readUIntBE(this.#take(size), size)
  }

  /** Moves past `size` bytes, and returns their offset. */
  #take(size: number): number {
    if (this.offset + size > this.#data().length) this.#lua.raise(this.#thread, 'Missing bytes in input.')
    this.offset += size
    return this.offset - size
  }
}
