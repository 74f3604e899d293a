// `cjson.decode`. Unlike `JSON.parse`, it keeps bytes that are not UTF-8, and by default takes every number that C's `strtod` takes.
import type { Thread } from '../wasm/c-api.ts'
import type { LuaInstance } from '../wasm/instance.ts'
import { type JsonSettings, jsonSwitch } from '../json-settings.ts'

const TOKEN_FUEL = 25
const NUMBER_FUEL = 50
const ESCAPE_FUEL = 60
const BYTE_FUEL = 3
const QUOTE = 0x22
const BACKSLASH = 0x5c

/** Error messages show these names. Any other token is the description of a mistake. */
const PUNCTUATION = new Map([
  ['{', 'T_OBJ_BEGIN'],
  ['}', 'T_OBJ_END'],
  ['[', 'T_ARR_BEGIN'],
  [']', 'T_ARR_END'],
  [':', 'T_COLON'],
  [',', 'T_COMMA'],
  ['\0', 'T_END'],
])
const SCALARS = new Set(['T_STRING', 'T_NUMBER', 'T_BOOLEAN', 'T_NULL'])
const ESCAPED: Readonly<Record<string, string>> = {
  '"': '"',
  '\\': '\\',
  '/': '/',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
}
const UNICODE_ESCAPE =
  /\\u(?:[dD][89abAB][\da-fA-F]{2}\\u[dD][c-fC-F][\da-fA-F]{2}|(?![dD][89a-fA-F])[\da-fA-F]{4})/y
const C_NUMBER =
  /[-+]?(?:0x(?:[\da-f]+\.?[\da-f]*|\.[\da-f]+)(?:p[-+]?\d+)?|(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?|inf(?:inity)?|nan(?:\(\w*\))?)/iy
const NOT_A_JSON_NUMBER = /^(?:\+|-?(?:0[\dx]|inf|nan))/i

const isSpace = (code: number): boolean => code === 0x20 || code === 0x0a || code === 0x0d || code === 0x09

export class JsonDecoder {
  readonly #lua: LuaInstance
  readonly #thread: Thread
  readonly #settings: JsonSettings
  /** Ends with a zero byte, at which every loop stops. */
  readonly #text: string
  /** The address of the same bytes in Lua's memory. */
  readonly #pointer: number
  #offset = 0
  /** The offset of the last token, or of the mistake in it. */
  #tokenOffset = 0

  constructor(lua: LuaInstance, thread: Thread, settings: JsonSettings) {
    this.#lua = lua
    this.#thread = thread
    this.#settings = settings
    const { byteOffset, length } = lua.view(thread, 1)()
    lua.charge(length * BYTE_FUEL)
    this.#pointer = byteOffset
    this.#text = lua.heap.toString('latin1', byteOffset, byteOffset + length + 1)
  }

  /** Pushes the value of the first argument, and returns 1. */
  decode(): number {
    if (this.#text.length > 2 && this.#text.slice(0, 2).includes('\0'))
      this.#lua.raise(this.#thread, 'JSON parser does not support UTF-16 or UTF-32')
    this.#value(this.#next(), 0)
    this.#expect(this.#next(), 'T_END', 'the end')
    return 1
  }

  #value(first: string, depth: number): void {
    if (SCALARS.has(first)) return
    const { api } = this.#lua
    const L = this.#thread
    const isObject = first === 'T_OBJ_BEGIN'
    if (!isObject) this.#expect(first, 'T_ARR_BEGIN', 'value')
    if (depth >= this.#settings.decodeDepth || api.lua_checkstack(L, 4) === 0)
      this.#lua.raise(L, `Found too many nested data structures (${depth + 1}) at character ${this.#offset}`)
    api.lua_createtable(L, 0, 0)
    const end = isObject ? 'T_OBJ_END' : 'T_ARR_END'
    for (let index = 1, token = this.#next(); token !== end; index++, token = this.#next()) {
      if (index > 1) {
        this.#expect(token, 'T_COMMA', isObject ? 'comma or object end' : 'comma or array end')
        token = this.#next()
      }
      if (isObject) {
        this.#expect(token, 'T_STRING', 'object key string')
        this.#expect(this.#next(), 'T_COLON', 'colon')
        this.#value(this.#next(), depth + 1)
        api.lua_rawset(L, -3)
      } else {
        this.#value(token, depth + 1)
        api.lua_rawseti(L, -2, index)
      }
    }
  }

  #expect(token: string, expected: string, description: string): void {
    if (token !== expected)
      this.#lua.raise(
        this.#thread,
        `Expected ${description} but found ${token} at character ${this.#tokenOffset + 1}`,
      )
  }

  /** Reads a token and returns its name. If the token is a scalar, it also pushes the value. */
  #next(): string {
    const { api } = this.#lua
    this.#lua.charge(TOKEN_FUEL)
    while (isSpace(this.#text.charCodeAt(this.#offset))) this.#offset++
    this.#tokenOffset = this.#offset
    const first = this.#text.charAt(this.#offset)
    if (first === '"') return this.#string()
    const punctuation = PUNCTUATION.get(first)
    if (punctuation !== undefined) {
      this.#offset++
      return punctuation
    }
    if (first === 'n' && this.#skip('null')) {
      api.lua_pushlightuserdata(this.#thread, 0)
      return 'T_NULL'
    }
    if ((first === 't' && this.#skip('true')) || (first === 'f' && this.#skip('false'))) {
      api.lua_pushboolean(this.#thread, Number(first === 't'))
      return 'T_BOOLEAN'
    }
    return this.#number(first)
  }

  #skip(word: string): boolean {
    const isThere = this.#text.startsWith(word, this.#offset)
    if (isThere) this.#offset += word.length
    return isThere
  }

  #number(first: string): string {
    const { api } = this.#lua
    const L = this.#thread
    const start = this.#offset
    const isStrict = this.#settings.decodeInvalidNumbers === jsonSwitch.off
    const isExtension = (): boolean => NOT_A_JSON_NUMBER.test(this.#text.slice(start, start + 4))
    if (first !== '-' && (first < '0' || first > '9') && (isStrict || !isExtension())) return 'invalid token'
    C_NUMBER.lastIndex = start
    if ((isStrict && isExtension()) || !C_NUMBER.test(this.#text)) return 'invalid number'
    this.#lua.charge(NUMBER_FUEL)
    this.#offset = C_NUMBER.lastIndex
    const digits = this.#text.slice(start, this.#offset)
    let value = Number(digits)
    if (Number.isNaN(value)) {
      // Lua's own conversion is slower, but knows the forms that JavaScript lacks.
      this.#lua.pushString(L, digits)
      value = api.lua_tonumber(L, -1)
      this.#lua.pop(L)
    }
    api.lua_pushnumber(L, value)
    return 'T_NUMBER'
  }

  #string(): string {
    const text = this.#text
    let decoded = ''
    let start = ++this.#offset
    for (let code = text.charCodeAt(start); code !== QUOTE; code = text.charCodeAt(this.#offset)) {
      if (code === 0) return this.#mistake('unexpected end of string')
      if (code !== BACKSLASH) {
        this.#offset++
        continue
      }
      decoded += text.slice(start, this.#offset)
      const isUnicode = text[this.#offset + 1] === 'u'
      const bytes = isUnicode ? this.#unicodeEscape() : this.#simpleEscape()
      if (bytes === undefined)
        return this.#mistake(isUnicode ? 'invalid unicode escape code' : 'invalid escape code')
      this.#lua.charge(ESCAPE_FUEL * bytes.length)
      decoded += bytes
      start = this.#offset
    }
    const end = this.#offset++
    if (decoded === '') this.#lua.api.lua_pushlstring(this.#thread, this.#pointer + start, end - start)
    else this.#lua.pushString(this.#thread, decoded + text.slice(start, end))
    return 'T_STRING'
  }

  #simpleEscape(): string | undefined {
    const byte = ESCAPED[this.#text.charAt(this.#offset + 1)]
    if (byte !== undefined) this.#offset += 2
    return byte
  }

  /** Returns the UTF-8 of one escape, or of a surrogate pair. */
  #unicodeEscape(): string | undefined {
    UNICODE_ESCAPE.lastIndex = this.#offset
    const escape = UNICODE_ESCAPE.exec(this.#text)?.[0]
    if (escape === undefined) return undefined
    this.#offset += escape.length
    this.#lua.charge(3 * ESCAPE_FUEL)
    return Buffer.from(JSON.parse(`"${escape}"`) as string).toString('latin1')
  }

  #mistake(description: string): string {
    this.#tokenOffset = this.#offset
    return description
  }
}
