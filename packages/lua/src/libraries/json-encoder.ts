// `cjson.encode`. Bytes above 127 pass unchanged, whether or not they are UTF-8.
import { formatDouble, formatFuel } from '../c-numbers.ts'
import { type Thread, luaType } from '../wasm/c-api.ts'
import type { LuaInstance } from '../wasm/instance.ts'
import { arrayShape } from './array-shape.ts'
import { type JsonSettings, jsonSwitch } from '../json-settings.ts'
import { LibraryOutput } from './output.ts'

const VALUE_FUEL = 50
const BYTE_FUEL = 5

/** The escape sequence of each byte that needs one. */
const ESCAPES = Array.from({ length: 256 }, (_, byte) => {
  const character = String.fromCharCode(byte)
  if (character === '/') return '\\/'
  const escaped = byte === 0x7f ? '\\u007f' : JSON.stringify(character).slice(1, -1)
  return escaped === character ? undefined : escaped
})

export class JsonEncoder {
  readonly #lua: LuaInstance
  readonly #thread: Thread
  readonly #settings: JsonSettings
  readonly #output: LibraryOutput

  constructor(lua: LuaInstance, thread: Thread, settings: JsonSettings) {
    this.#lua = lua
    this.#thread = thread
    this.#settings = settings
    this.#output = new LibraryOutput(lua)
  }

  /** Replaces the value on top with its JSON, and returns 1. */
  encode(): number {
    this.#popValue(0)
    return this.#output.push(this.#thread)
  }

  #popValue(depth: number): void {
    const { api } = this.#lua
    const L = this.#thread
    this.#lua.charge(VALUE_FUEL)
    const type = api.lua_type(L, -1)
    if (type === luaType.string) this.#string(-1)
    else if (type === luaType.number) this.#output.text(this.#number(-1))
    else if (type === luaType.boolean) this.#output.text(api.lua_toboolean(L, -1) === 0 ? 'false' : 'true')
    else if (type === luaType.table) this.#table(depth + 1)
    else if (type === luaType.nil || type === luaType.lightUserdata) this.#output.text('null')
    else this.#refuse(type, 'type not supported')
    this.#lua.pop(L)
  }

  #string(index: number): void {
    const output = this.#output
    const text = this.#lua.text(this.#thread, index)
    this.#lua.charge(text.length * BYTE_FUEL)
    output.text('"')
    for (let i = 0; i < text.length; i++) {
      const byte = text.charCodeAt(i)
      const escaped = ESCAPES[byte]
      if (escaped === undefined) output.byte(byte)
      else output.text(escaped)
    }
    output.text('"')
  }

  #number(index: number): string {
    const value = this.#lua.api.lua_tonumber(this.#thread, index)
    if (!Number.isFinite(value)) {
      const { encodeInvalidNumbers } = this.#settings
      if (encodeInvalidNumbers === jsonSwitch.off) this.#refuse(luaType.number, 'must not be NaN or Inf')
      if (encodeInvalidNumbers === jsonSwitch.null) return 'null'
      if (Number.isNaN(value)) return 'nan'
    }
    this.#lua.charge(formatFuel(value))
    return formatDouble(value, this.#settings.precision)
  }

  #table(depth: number): void {
    const { api } = this.#lua
    const L = this.#thread
    if (depth > this.#settings.encodeDepth || api.lua_checkstack(L, 3) === 0)
      this.#lua.raise(L, `Cannot serialise, excessive nesting (${depth})`)
    const length = this.#arrayLength()
    if (length === 0) return this.#object(depth)
    for (let index = 1; index <= length; index++) {
      this.#output.text(index === 1 ? '[' : ',')
      api.lua_rawgeti(L, -1, index)
      this.#popValue(depth)
    }
    this.#output.text(']')
  }

  /** Returns 0 for a table that becomes an object. */
  #arrayLength(): number {
    const shape = arrayShape(this.#lua, this.#thread)
    if (shape === null) return 0
    const { sparseConvert, sparseRatio, sparseSafe } = this.#settings
    if (sparseRatio === 0 || shape.highest <= Math.max(shape.count * sparseRatio, sparseSafe))
      return shape.highest
    return sparseConvert === jsonSwitch.on ? 0 : this.#refuse(luaType.table, 'excessively sparse array')
  }

  #object(depth: number): void {
    const { api } = this.#lua
    const L = this.#thread
    const output = this.#output
    output.text('{')
    api.lua_pushnil(L)
    for (let separator = ''; api.lua_next(L, -2) !== 0; separator = ',') {
      output.text(separator)
      const type = api.lua_type(L, -2)
      if (type === luaType.string) this.#string(-2)
      else if (type === luaType.number) output.text(`"${this.#number(-2)}"`)
      else this.#refuse(type, 'table key must be a number or string')
      output.text(':')
      this.#popValue(depth)
    }
    output.text('}')
  }

  #refuse(type: number, reason: string): never {
    const lua = this.#lua
    return lua.raise(
      this.#thread,
      `Cannot serialise ${lua.cStringAt(lua.api.lua_typename(this.#thread, type))}: ${reason}`,
    )
  }
}
