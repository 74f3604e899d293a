// Converts the value that a script returns to a reply, by Redis's rules. No metamethod runs.
import { formatShortest, toInt64 } from './c-numbers.ts'
import { ScriptLimitError, scriptLimits } from './limits.ts'
import type { ScriptRespVersion } from './push-reply.ts'
import type { LuaReply } from './script-call.ts'
import { STATIC_DATA_END, type Thread, luaType, tableLayout } from './wasm/c-api.ts'
import type { LuaInstance } from './wasm/instance.ts'

const VALUE_FUEL = 100
const LINE_BYTE_FUEL = 4
/** The fields that give a table a special meaning, with their types, in the order in which Redis looks for them. */
const TAGS = [
  ['err', luaType.string],
  ['ok', luaType.string],
  ['double', luaType.number],
  ['big_number', luaType.string],
  ['verbatim_string', luaType.table],
  ['map', luaType.table],
  ['set', luaType.table],
] as const

const isLineBreak = (code: number | undefined): boolean => code === 0x0a || code === 0x0d

/** Replaces line breaks with spaces, as they would end a status or an error early. */
function oneLine(text: string): string {
  if (!text.includes('\n') && !text.includes('\r')) return text
  const bytes = Buffer.from(text, 'latin1')
  for (let i = 0; i < bytes.length; i++) if (isLineBreak(bytes[i])) bytes[i] = 0x20
  return bytes.toString('latin1')
}

export function trimLineBreaksAtEnd(text: string): string {
  let end = text.length
  while (end > 0 && isLineBreak(text.charCodeAt(end - 1))) end--
  return text.slice(0, end)
}

export function errorLine(lua: LuaInstance, text: string): string {
  lua.charge(text.length * LINE_BYTE_FUEL)
  return oneLine(trimLineBreaksAtEnd(text))
}

export class ResultReader {
  readonly #lua: LuaInstance
  readonly #thread: Thread
  readonly #resp: ScriptRespVersion
  readonly #valuesMax: number
  #values = 0
  #bytes = 0

  constructor(lua: LuaInstance, thread: Thread, resp: ScriptRespVersion, valuesMax: number) {
    this.#valuesMax = valuesMax
    this.#lua = lua
    this.#thread = thread
    this.#resp = resp
  }

  /** Pops the value on top, and returns its reply. */
  pop(depth = 0): LuaReply {
    if (this.#values++ > this.#valuesMax)
      throw new ScriptLimitError('reply_bytes', `its reply has more than ${this.#valuesMax} values`, {
        isBlockingLimit: true,
      })
    this.#lua.charge(VALUE_FUEL)
    const reply = this.#read(depth)
    this.#lua.pop(this.#thread)
    return reply
  }

  #read(depth: number): LuaReply {
    const { api } = this.#lua
    const L = this.#thread
    switch (api.lua_type(L, -1)) {
      case luaType.string:
        this.#countString()
        return this.#lua.bytes(L, -1)
      case luaType.number: {
        // Adding zero turns -0 into 0.
        const integer = Math.trunc(api.lua_tonumber(L, -1)) + 0
        return Number.isSafeInteger(integer) ? integer : toInt64(integer)
      }
      case luaType.boolean: {
        const isTrue = api.lua_toboolean(L, -1) !== 0
        if (this.#resp === 3) return isTrue
        return isTrue ? 1 : null
      }
      case luaType.table:
        return this.#readTable(depth + 1)
      default:
        return null
    }
  }

  #readTable(depth: number): LuaReply {
    const lua = this.#lua
    const L = this.#thread
    if (depth > scriptLimits.replyDepth || lua.api.lua_checkstack(L, 6) === 0)
      throw new ScriptLimitError(
        'reply_bytes',
        `its reply is more than ${scriptLimits.replyDepth} tables deep`,
      )
    if (this.#hasHashPart()) {
      for (const [tag, type] of TAGS) {
        const reply = lua.getField(L, tag) === type ? this.#readTagged(tag, depth) : undefined
        lua.pop(L)
        if (reply !== undefined) return reply
      }
    }
    const items: LuaReply[] = []
    for (;;) {
      lua.api.lua_rawgeti(L, -1, items.length + 1)
      if (lua.isAbsent(L, -1)) break
      items.push(this.pop(depth))
    }
    lua.pop(L)
    return items
  }

  /** Most replies are plain arrays, and this test saves them the search for seven tags. */
  #hasHashPart(): boolean {
    const lua = this.#lua
    const table = lua.api.lua_topointer(this.#thread, -1)
    return lua.int32At(table + tableLayout.node) > STATIC_DATA_END
  }

  #readTagged(tag: (typeof TAGS)[number][0], depth: number): LuaReply | undefined {
    const lua = this.#lua
    const L = this.#thread
    if (tag === 'double') return { double: formatShortest(lua.api.lua_tonumber(L, -1)) }
    if (tag === 'verbatim_string') return this.#readVerbatim()
    if (tag === 'map') return { map: this.#readEntries(depth, true) }
    if (tag === 'set') return { set: this.#readEntries(depth, false) }
    this.#countString()
    if (tag === 'err') return { error: errorLine(lua, lua.cText(L, -1)) }
    return tag === 'ok' ? { status: oneLine(lua.cText(L, -1)) } : { bigNumber: oneLine(lua.text(L, -1)) }
  }

  #readVerbatim(): LuaReply | undefined {
    const lua = this.#lua
    const L = this.#thread
    const [format, verbatim] = ['format', 'string'].map((field) => {
      const value = lua.getField(L, field) === luaType.string ? this.#read(0) : null
      lua.pop(L)
      return value
    })
    if (!Buffer.isBuffer(format) || !Buffer.isBuffer(verbatim)) return undefined
    return { verbatim, format: format.toString('latin1', 0, 3).replace(/\0.*/s, '').padEnd(3) }
  }

  #readEntries(depth: number, hasValues: boolean): LuaReply[] {
    const { api } = this.#lua
    const L = this.#thread
    const items: LuaReply[] = []
    for (api.lua_pushnil(L); api.lua_next(L, -2) !== 0;) {
      api.lua_pushvalue(L, -2)
      items.push(this.pop(depth))
      if (hasValues) items.push(this.pop(depth))
      else this.#lua.pop(L)
    }
    return items
  }

  #countString(): void {
    this.#bytes += this.#lua.api.lua_objlen(this.#thread, -1)
    if (this.#bytes > scriptLimits.replyBytes)
      throw new ScriptLimitError('reply_bytes', `its reply has more than ${scriptLimits.replyBytes} bytes`)
  }
}
